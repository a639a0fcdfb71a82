#!/usr/bin/env python3
"""Where the processor time of a write and of a read goes, on the leader and on the followers: three nodes with mutual TLS
between them, 64 clients, sampled with perf. Exit code: 0, or 1 if it could not be measured."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import collections
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import report
from interruption import BenchError, Interrupted, catch_signals, ignore_signals, say
from patronus import ROOT, Authority, Patronus, find_binary
from systems import end_with_parent

KEYS = 10_000
# A thread's work is one purpose, whatever it calls. The pattern is searched in all functions on the stack.
THREADS = [
    ("checkpoints (a thread)", r"CheckpointWriter|CheckpointStore"),
    ("the dashboard's database (a thread)", r"DatabaseWriter|DashboardDatabase"),
    ("history (a thread)", r"HistoryWorker|HistoryFile"),
    ("the log's thread: writes and syncs", r"LogWriter::"),
]
# Of the event loop, the innermost function that matches one of these decides.
SYSTEM_CALLS = [
    ("system calls: sends", r"sys_(sendto|sendmsg|write|writev)$"),
    ("system calls: receives", r"sys_(recvfrom|recvmsg|read|readv)$"),
    ("system calls: waits for events", r"sys_(epoll_\w+|poll)$"),
    ("system calls: others", r"(do_syscall_64|entry_SYSCALL\w*)$"),
    ("page faults", r"(asm_exc_page_fault|exc_page_fault)$"),
]
LIBRARY = [
    ("allocation", r"^(_?_?(libc_)?(malloc|free|calloc|realloc|cfree)\w*|_int_(malloc|free|realloc)|malloc_consolidate"
                   r"|unlink_chunk\S*|tcache_\w+|operator (new|delete)\S*|sysmalloc|systrim\S*|checked_request2size)"),
    ("copying and comparing bytes", r"^_*(mem(cpy|move|set|cmp|chr|pcpy)\w*|str(len|cmp|ncmp)\w*)"),
    ("map lookups", r"_Hashtable|_Rb_tree|_Hash_bytes|std::(unordered_)?(multi)?map<"),
    ("checksums and hashes", r"patronus::(crc32c|hash64|hash)|crc32"),
]
PARTS = [
    ("TLS between nodes", r"patronus::(tls|uv::Tls)|^(SSL|BIO|EVP|CRYPTO|OPENSSL|aes|gcm|ossl|ssl3?|tls)_|libssl|libcrypto"),
    ("HTTP", r"patronus::http::|llhttp"),
    ("API, permissions and requests under way", r"patronus::(api|auth|json|redis|web|HttpServer|ClientRoom|Shares|Streams"
     r"|Dispatcher|ConnectionTable"
                                                r"|Gateway|Identifier|Watches|Requests|Pending|Sessions?\b|SessionKeeper)"),
    ("metrics", r"patronus::(Metrics|\w*Histogram|history::)"),
    ("messages between nodes", r"patronus::(peer::|PeerLinks|(de|en)code_message|.*Message)"),
    ("the log's format", r"patronus::(wal::|SegmentIndex)"),
    ("consensus", r"patronus::(Raft|Log\b|Log::|Progress|Replication|Quorum|Election|ReadRounds|Invariants|LeaderClock)"),
    ("the state", r"patronus::(Store|Keys|KeyedWrites|Accounts|Members|Deduplication|Tables|Change|Histor|RowFeed|Checkpointer"
                  r"|Transaction|Projector|Leases|Component|RowTable|Audit|by_instruction|decode_command|Command|InputArchive)"),
    ("the driver", r"patronus::(Driver|Gate|uv::)"),
    ("the node's duties", r"patronus::"),
]
OURS = re.compile(r"patronus::|llhttp")


def purpose_of(stack: list[str]) -> str:
    """The stack begins with the innermost function."""
    for purpose, pattern in THREADS:
        if any(re.search(pattern, function) for function in stack):
            return purpose
    for purpose, pattern in SYSTEM_CALLS:
        if any(re.search(pattern, function) for function in stack):
            return purpose
    for function in stack:
        for purpose, pattern in LIBRARY:
            if re.search(pattern, function):
                return purpose
        for purpose, pattern in PARTS:
            if re.search(pattern, function):
                return purpose
    return "libuv, the C library and others"


def own_function(stack: list[str]) -> str:
    """The innermost function of this project, without arguments and template parameters."""
    found = next((function for function in stack if OURS.search(function)), "elsewhere")
    name = re.sub(r"\[abi:\w+\]|\(anonymous namespace\)::|^(void|bool|auto) ", "", found)
    while name != (shorter := re.sub(r"<[^<>]*>|\([^()]*\)", "", name)):
        name = shorter
    return name.strip()


def samples(data: Path) -> list[tuple[int, list[str]]]:
    """The sampled stacks with their processes."""
    command = ["perf", "script", "--no-inline", "-i", str(data), "-F", "pid,ip,sym,dso"]
    script = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    stacks = []
    for block in script.split("\n\n"):
        lines = block.strip("\n").splitlines()
        if len(lines) < 2:
            continue
        frames = [re.sub(r"^\s*[0-9a-f]+ ", "", line) for line in lines[1:]]
        # A library's function without a name still has the name of its library.
        stacks.append((int(lines[0].split()[0]), [re.sub(r"^\[unknown\] \((?:.*/)?([^/)]*)\)$", r"\1", frame).rsplit(" (", 1)[0]
                                                  for frame in frames]))
    return stacks


class Profile:
    def __init__(self, options: argparse.Namespace) -> None:
        self.seconds = options.seconds
        self.clients = options.clients
        self.load = find_binary("patronus-load", "PATRONUS_LOAD", "run `make bench-profile`")
        self.directory = ROOT / "build" / f"profile-run-{os.getpid()}"
        self.directory.mkdir(parents=True)
        authority = Authority(self.directory / "tls", find_binary("patronusctl", "PATRONUSCTL"))
        # The load generator speaks no TLS, so clients use a plain listener.
        self.cluster = Patronus(find_binary("patronusd", "PATRONUSD"), self.directory,
                                ["PATRONUS_LISTEN_PLAIN=127.0.0.1:{port}"], authority=authority)

    def start(self) -> None:
        self.cluster.start()
        self.run_load("write", ["--each-key-once"])
        self.run_load("write", ["--seconds", "1"])

    def run_load(self, op: str, extra: list[str]) -> dict[str, Any]:
        targets = ",".join(node.environment["PATRONUS_LISTEN_PLAIN"] for node in self.cluster.nodes)
        headers = [text for header in self.cluster.headers for text in ("--header", header)]
        command = [self.load, "--workload", f"patronus-{op}", "--targets", targets, "--clients", str(self.clients),
                   "--keys", str(KEYS), "--warmup", "0", *extra, *headers]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, preexec_fn=end_with_parent)
        if done.returncode != 0:
            raise BenchError(f"patronus-load: {done.stderr.strip() or done.stdout}")
        return json.loads(done.stdout)

    def measure(self, op: str) -> dict[str, Any]:
        """Microseconds of each purpose for a request, on the leader and on both followers together."""
        leader = self.cluster.node_at(self.cluster.leader())
        pids = [node.process.pid for node in self.cluster.nodes]
        data = self.directory / f"{op}.data"
        perf = subprocess.Popen(["perf", "record", "-q", "-e", "cpu-clock", "-F", "499", "--call-graph", "dwarf,4096", "-o",
                                 str(data), "-p", ",".join(map(str, pids))], stderr=subprocess.PIPE, text=True,
                                preexec_fn=end_with_parent)
        self.cluster.wait_for("perf", lambda: data.exists() or perf.poll() is not None, 10)
        before = self.cluster.cpu_seconds()
        load = self.run_load(op, ["--seconds", str(self.seconds), "--no-verify"])
        used = [after - start for start, after in zip(before, self.cluster.cpu_seconds())]
        perf.terminate()
        errors = perf.communicate()[1]
        if not data.exists():
            raise BenchError(f"perf record: {errors.strip()[-500:]}")
        stacks = samples(data)
        is_leader = {pid: pid == leader.process.pid for pid in pids}
        costs: dict[str, dict[str, float]] = {}
        functions: collections.Counter[str] = collections.Counter()
        # The kernel's account of the time is exact; the samples say how it is divided.
        per_sample = 1e6 * sum(used) / max(1, len(stacks)) / load["total_requests"]
        for pid, stack in stacks:
            cost = costs.setdefault(purpose_of(stack), {"leader": 0.0, "followers": 0.0})
            cost["leader" if is_leader[pid] else "followers"] += per_sample
            functions[own_function(stack)] += 1
        return {"op": op, "requests_per_s": load["requests_per_s"], "samples": len(stacks),
                "cpu_us_per_request": 1e6 * sum(used) / load["total_requests"], "purposes": costs,
                "functions": {name: count * per_sample for name, count in functions.most_common(25)}}

    def stop(self, keep: bool) -> None:
        self.cluster.stop()
        if keep:
            say(f"data and logs are in {self.directory}")
        else:
            shutil.rmtree(self.directory, ignore_errors=True)


def render(result: dict[str, Any]) -> str:
    rows = [["", "leader", "followers", "all"]]
    ordered = sorted(result["purposes"].items(), key=lambda one: -sum(one[1].values()))
    for purpose, cost in ordered:
        rows.append([purpose] + [f"{us:.1f}" for us in (cost["leader"], cost["followers"], sum(cost.values()))])
    sums = [sum(cost[where] for _, cost in ordered) for where in ("leader", "followers")]
    rows.append(["together"] + [f"{us:.1f}" for us in (*sums, sum(sums))])
    lines = [f"A {result['op']}: microseconds of CPU by purpose ({result['requests_per_s']:,.0f} requests/s under perf, "
             f"{result['samples']:,} samples)"] + report.text_table(rows)
    lines += ["  the functions at work, with what libraries and the kernel do for them:"]
    lines += [f"  {us:6.1f}  {name[:110]}" for name, us in result["functions"].items()]
    return "\n".join(lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=5, help="measured for each operation (%(default)s)")
    parser.add_argument("--clients", type=int, default=64, help="with one request each (%(default)s)")
    parser.add_argument("--ops", default="write,read", help="%(default)s")
    parser.add_argument("--keep", action="store_true", help="keep perf's data, and the nodes' data and logs")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    options = parser.parse_args()
    catch_signals()
    profile = None
    try:
        profile = Profile(options)
        profile.start()
        results = [profile.measure(op) for op in options.ops.split(",")]
    except BenchError as error:
        say(f"request_profile: {error}")
        return 1
    except Interrupted as why:
        say(f"request_profile: {why}")
        return 130
    finally:
        ignore_signals()
        if profile is not None:
            profile.stop(options.keep)
    print(json.dumps(results) if options.output == "json" else "\n\n".join(map(render, results)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
