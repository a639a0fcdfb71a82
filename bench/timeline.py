#!/usr/bin/env python3
"""One client's write in microseconds: each step and each hand-off between threads, on the leader and its followers.

Starts three nodes and reads their system calls through the kernel's trace points (perf), so that the nodes need no
tracing of their own. A step is shown with the median of all writes that had it. Needs root and linux-perf."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import bisect
import json
import os
import re
import shutil
import subprocess
import time
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Iterator, Optional

from interruption import BenchError, Interrupted, catch_signals, ignore_signals, say
from patronus import ROOT, Patronus, find_binary
from systems import end_with_parent

CALLS = ("read", "recvmsg", "write", "writev", "sendmsg", "sendto", "pwrite64", "fdatasync", "futex", "epoll_wait",
         "epoll_pwait")
RECEIVES = {"read", "recvmsg"}
SENDS = {"write", "writev", "sendmsg", "sendto"}
FUTEX_WAKE = 1
FUTEX_COMMAND = 0x7F
LINE = re.compile(r"\s*(\d+)/(\d+)\s+([\d.]+):\s+\S*sys_(enter|exit)_(\w+):\s*(.*)")


@dataclass(frozen=True)
class Call:
    """A finished system call. Times are in microseconds."""

    pid: int
    thread: int
    name: str
    fd: int
    operation: int  # of futex()
    result: int
    began: float
    ended: float


@dataclass(frozen=True)
class Step:
    """What a call means for a write."""

    node: str
    thread: str
    action: str


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=2, help="traced time for each way in (2)")
    return parser.parse_args()


# Reading the trace.


def number(fields: str, name: str) -> int:
    # Where perf does not know the format of a newer kernel, it prints "fd=5" instead of "fd: 0x00000005".
    found = re.search(rf"\b{name}(?:: |=)(0x[0-9a-f]+|\d+)", fields)
    return int(found[1], 0) if found else -1


def signed(text: str) -> int:
    value = int(text, 16) if text.startswith("0x") else int(text or 0)
    return value - (1 << 64) if value >= 1 << 63 else value


def read_calls(text: str) -> list[Call]:
    """Pairs each call's begin with its end."""
    begun: dict[int, tuple[str, str, float]] = {}
    calls = []
    for line in text.splitlines():
        found = LINE.match(line)
        if not found:
            continue
        pid, thread, at = int(found[1]), int(found[2]), float(found[3]) * 1e6
        if found[4] == "enter":
            begun[thread] = (found[5], found[6], at)
            continue
        name, fields, began = begun.pop(thread, ("", "", 0.0))
        if name == found[5]:
            calls.append(Call(pid, thread, name, number(fields, "fd"), number(fields, "op"), signed(found[6]), began,
                              at))
    return sorted(calls, key=lambda call: call.ended)


# What the file descriptors are.


def tcp_sockets() -> dict[str, tuple[str, str]]:
    """Local and remote address of each TCP socket by its inode."""
    found = {}
    for table in ("/proc/net/tcp", "/proc/net/tcp6"):
        for line in Path(table).read_text().splitlines()[1:]:
            fields = line.split()
            found[fields[9]] = (fields[1][-13:], fields[2][-13:])
    return found


class Descriptors:
    """Names what each descriptor of the nodes leads to."""

    def __init__(self, nodes: dict[int, str]) -> None:
        sockets = tcp_sockets()
        links = {(pid, int(link.name)): os.readlink(link) for pid in nodes for link in Path(f"/proc/{pid}/fd").iterdir()
                 if link.is_symlink()}
        ends = {key: sockets[target[8:-1]] for key, target in links.items()
                if target.startswith("socket:[") and target[8:-1] in sockets}
        owner = {end: nodes[key[0]] for key, end in ends.items()}
        self.names = {key: owner.get((remote, local), "the client") for key, (local, remote) in ends.items()}
        for key, target in links.items():
            if target == "anon_inode:[eventfd]":
                self.names[key] = "eventfd"
            elif target.startswith("/"):
                self.names[key] = "the log" if Path(target).name.startswith("wal-") else Path(target).name

    def name(self, call: Call) -> Optional[str]:
        return self.names.get((call.pid, call.fd))


class Reader:
    """Turns system calls into steps of a write."""

    def __init__(self, nodes: dict[int, str], descriptors: Descriptors, calls: list[Call]) -> None:
        self.nodes = nodes
        self.descriptors = descriptors
        self.log_writers = {call.thread for call in calls
                            if call.name == "fdatasync" and descriptors.name(call) == "the log"}

    def thread(self, call: Call) -> Optional[str]:
        if call.thread == call.pid:
            return "loop"
        return "log writer" if call.thread in self.log_writers else None

    def action(self, call: Call) -> Optional[str]:
        target = self.descriptors.name(call)
        if call.name in RECEIVES and call.result > 0 and target != "eventfd":
            return f"has read from {target}" if target else None
        if call.name in SENDS and target:
            return "wakes the loop" if target == "eventfd" else f"sends to {target}"
        if call.name == "pwrite64" and target == "the log":
            return "writes to the log"
        if call.name == "fdatasync" and target == "the log":
            return "syncs the log"
        if call.name == "futex":
            if call.operation & FUTEX_COMMAND != FUTEX_WAKE:
                return "is awake"
            return "wakes the log writer" if call.result > 0 else None
        return None

    def step(self, call: Call) -> Optional[Step]:
        thread = self.thread(call)
        action = self.action(call) if thread else None
        return Step(self.nodes[call.pid], thread, action) if thread and action else None


# The timeline.


@dataclass
class Timeline:
    writes: int
    total: float
    rows: list[tuple[float, float, Step]]  # begin after the request was read, duration


def windows(calls: list[Call], reader: Reader, entry: int) -> Iterator[tuple[float, float]]:
    """When each request was read, and when its response was sent."""
    began: Optional[float] = None
    for call in calls:
        if call.pid != entry or reader.descriptors.name(call) != "the client":
            continue
        if call.name in RECEIVES and call.result > 0:
            began = call.ended
        elif call.name in SENDS and began is not None:
            yield began, call.ended
            began = None


def build_timeline(calls: list[Call], reader: Reader, entry: int) -> Timeline:
    spans = list(windows(calls, reader, entry))
    if not spans:
        raise BenchError("the trace has no complete write")
    starts = [began for began, _ in spans]
    seen: dict[tuple[Step, int], list[tuple[float, float]]] = defaultdict(list)
    counts: dict[tuple[int, Step], int] = defaultdict(int)
    for call in calls:
        step = reader.step(call)
        if step is None:
            continue
        waited = step.action.startswith(("has read", "is awake"))
        begin = call.ended if waited else call.began
        # What followers do after the response belongs to the write too, up to the next request.
        at = bisect.bisect_right(starts, begin) - 1
        if at < 0:
            continue
        seen[(step, counts[(at, step)])].append((begin - starts[at], 0 if waited else call.ended - call.began))
        counts[(at, step)] += 1
    rows = [(median(b for b, _ in all_), median(d for _, d in all_), step) for (step, _), all_ in seen.items()
            if len(all_) >= len(spans) / 2]
    return Timeline(len(spans), median(end - begin for begin, end in spans), sorted(rows, key=lambda row: row[0]))


def show(title: str, timeline: Timeline) -> None:
    print(f"\n{title}: {timeline.total:.0f} us from the request to the response (median of {timeline.writes} writes)\n")
    print(f"{'at us':>8} {'takes':>7}  {'node':<12} {'thread':<11} step")
    for begin, duration, step in timeline.rows:
        takes = f"{duration:.0f}" if duration else ""
        print(f"{begin:8.0f} {takes:>7}  {step.node:<12} {step.thread:<11} {step.action}")


# Running it.


class Tracer:
    def __init__(self, cluster: Patronus, load: str, directory: Path, arguments: argparse.Namespace) -> None:
        self.cluster, self.load, self.directory, self.arguments = cluster, load, directory, arguments
        leader = cluster.leader()
        followers = iter(("follower 1", "follower 2"))
        self.names = {node.process.pid: "leader" if address == leader else next(followers)
                      for node, address in zip(cluster.nodes, cluster.addresses)}

    def trace(self, role: str) -> Timeline:
        entry = next(pid for pid, name in self.names.items() if name == role)
        address = next(address for node, address in zip(self.cluster.nodes, self.cluster.addresses)
                       if node.process.pid == entry)
        seconds = self.arguments.seconds
        command = [self.load, "--workload", "patronus-write", "--targets", address, "--clients", "1",
                   "--keys", "1000", "--seconds", str(seconds + 2), "--no-verify"]
        for header in self.cluster.headers:
            command += ["--header", header]
        load = subprocess.Popen(command, stdout=subprocess.DEVNULL, preexec_fn=end_with_parent)
        try:
            time.sleep(1)  # The connections must exist before they are looked up.
            descriptors = Descriptors(self.names)
            calls = self.record(seconds)
        finally:
            load.kill()
            load.wait()
        return build_timeline(calls, Reader(self.names, descriptors, calls), entry)

    def record(self, seconds: float) -> list[Call]:
        data = str(self.directory / "perf.data")
        events = ",".join(f"syscalls:sys_{edge}_{call}" for call in CALLS for edge in ("enter", "exit"))
        recorded = subprocess.run(["perf", "record", "-q", "-k", "CLOCK_MONOTONIC", "-m", "4M", "-e", events, "-o", data,
                                   "-p", ",".join(map(str, self.names)), "--", "sleep", str(seconds)],
                                  capture_output=True, text=True, preexec_fn=end_with_parent)
        if recorded.returncode != 0:
            raise BenchError(f"perf record: {recorded.stderr.strip()}")
        script = subprocess.run(["perf", "script", "--ns", "-F", "pid,tid,time,event,trace", "-i", data],
                                capture_output=True, text=True, preexec_fn=end_with_parent)
        return read_calls(script.stdout)


def sync_times(disk: str, directory: Path, count: int) -> float:
    """The median of a sync in microseconds while `count` processes sync at once."""
    started = [subprocess.Popen([disk, "--dir", str(directory), "--count", "1000"], stdout=subprocess.PIPE, text=True,
                                preexec_fn=end_with_parent) for _ in range(count)]
    return median(json.loads(process.communicate()[0])["p50_us"] for process in started)


def measure(arguments: argparse.Namespace, directory: Path) -> None:
    if not shutil.which("perf"):
        raise BenchError("perf is missing: apt-get install linux-perf")
    directory.mkdir(parents=True)
    disk = find_binary("patronus-disk", "PATRONUS_DISK")
    print(f"a sync alone takes {sync_times(disk, directory, 1):.0f} us, three at once {sync_times(disk, directory, 3):.0f}")
    cluster = Patronus(find_binary("patronusd", "PATRONUSD"), directory)
    try:
        cluster.start()
        tracer = Tracer(cluster, find_binary("patronus-load", "PATRONUS_LOAD"), directory, arguments)
        show("A write sent to the leader", tracer.trace("leader"))
        show("A write sent to a follower", tracer.trace("follower 1"))
    finally:
        cluster.stop()


def main() -> int:
    arguments = parse_arguments()
    catch_signals()
    directory = ROOT / "build" / f"timeline-run-{os.getpid()}"
    try:
        measure(arguments, directory)
    except BenchError as error:
        say(f"timeline: {error}")
        return 1
    except Interrupted as why:
        say(f"timeline: {why}, ending the nodes")
        return 130
    finally:
        ignore_signals()
        shutil.rmtree(directory, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
