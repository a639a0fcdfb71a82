#!/usr/bin/env python3
"""What many keys cost three real nodes: memory beside Redis's and etcd's, the longest stall, a start, and what stays afterwards."""

from __future__ import annotations

import argparse
import bisect
import json
import os
import shutil
import socket
import statistics
import subprocess
import sys
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

from interruption import BenchError, run_to_end, say
from load_generator import fill
from patronus import JSON_BODY, ROOT, Patronus, find_binary
from redis_clients import SETTING, Redis, find_programs, make_token
from report import text_table
from systems import Cluster, Etcd, Node, end_with_parent

VALUE = b"v" * 120
KEY_COST = 420  # more than such a key counts in the quota
DEFAULT_QUOTA = 372 << 20  # what Redis clients may use of it
REST_SECONDS = 60  # for a checkpoint, and until the allocator has returned what is free
STORE_MARGIN_SECONDS = 0.25  # a request this close to a change of a checkpoint store counts as during a checkpoint
STORE_QUIET_SECONDS = 2  # without a change, after which nothing is left to fold


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=1_000_000, help="of 120 bytes with a time to live (%(default)s)")
    parser.add_argument("--writes", type=int, default=200_000, help="of new keys beside etcd; 0: none (%(default)s)")
    parser.add_argument("--quick", action="store_true", help="don't rest for a minute, delete the keys, or run etcd")
    parser.add_argument("--starts", type=int, default=3, help="of each system; the median counts (%(default)s)")
    parser.add_argument("--patronus-env", action="append", default=[], metavar="KEY=VALUE", help="a setting of the nodes")
    parser.add_argument("-o", "--output", choices=("text", "json"), default="text")
    return parser.parse_args()


def command(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def write_commands(path: Path, keys: int, name: bytes, *rest: bytes) -> None:
    """One for each key, and not in their order. They are made in advance, since Python would set the pace."""
    template = command(name, b"session:" + b"#" * 12, *rest).replace(b"#" * 12, b"%012d")
    with path.open("wb") as file:
        file.writelines(template % (number * 2_654_435_761 % 10**12) for number in range(keys))
        file.flush()
        os.fsync(file.fileno())


def pipe(address: str, password: str, commands: Path) -> None:
    line = ["redis-cli", "-p", address.rpartition(":")[2], "--pipe", *(["--no-auth-warning", "-a", password] if password else [])]
    with commands.open("rb") as file:
        report = subprocess.run(line, stdin=file, capture_output=True, text=True, check=False, preexec_fn=end_with_parent).stdout
    if "errors: 0," not in report:
        raise BenchError(f"redis-cli --pipe at {address}: {report.strip()}")


def connect(address: str) -> socket.socket:
    return socket.create_connection(("127.0.0.1", int(address.rpartition(":")[2])))


def reply(address: str, *words: bytes) -> bytes:
    """Empty if there is no server."""
    try:
        with connect(address) as connection:
            connection.sendall(command(*words))
            return connection.recv(1_024)
    except ConnectionError:
        return b""


def bytes_to_disk(node: Node) -> int:
    assert node.process is not None
    return int(Path(f"/proc/{node.process.pid}/io").read_text().split("write_bytes:")[1].split()[0])


def stores_of(cluster: Patronus) -> list[Path]:
    return [Path(node.environment["PATRONUS_DATA_DIR"]) / "image.mdb" for node in cluster.nodes]


def metric(cluster: Patronus, address: str, name: str) -> float:
    answer = cluster.ask(address, "GET", "/metrics", None, cluster.header_fields(), 30)
    if answer is None or answer.status != 200:
        raise BenchError(f"patronus: no metrics at {address}: {answer}")
    return next(float(line.split()[1]) for line in answer.body.decode().splitlines() if line.startswith(name + " "))


def memory_mb(cluster: Cluster, field: str) -> float:
    """Of the node that has most."""
    lines = (line for node in cluster.nodes if node.process for line in Path(f"/proc/{node.process.pid}/status").read_text().splitlines())
    return max(int(line.split()[1]) / 1024 for line in lines if line.startswith(field + ":"))


@dataclass(frozen=True)
class Wait:
    began: float
    ms: float


class Probe:
    """One client reads and another writes, a hundred times a second each. It also notes when a checkpoint store changes."""

    def __init__(self, address: str, password: str, stores: list[Path]) -> None:
        self.waits: dict[str, list[Wait]] = {"read": [], "write": []}
        self.changes = [float("-inf")]
        self.done = threading.Event()
        requests = {"read": command(b"GET", b"k"), "write": command(b"SET", b"k", b"v")}
        self.threads = [threading.Thread(target=self.ask, args=(address, password, requests[kind], waits))
                        for kind, waits in self.waits.items()] + [threading.Thread(target=self.watch, args=(stores,))]

    def __enter__(self) -> Probe:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.done.set()
        for thread in self.threads:
            thread.join()

    def ask(self, address: str, password: str, request: bytes, waits: list[Wait]) -> None:
        with connect(address) as connection:
            connection.sendall(command(b"AUTH", password.encode()))
            connection.recv(1_024)
            while not self.done.wait(0.01):
                began = time.monotonic()
                connection.sendall(request)
                failed = connection.recv(1_024).startswith(b"-")
                waits.append(Wait(began, float("inf") if failed else 1e3 * (time.monotonic() - began)))

    def watch(self, stores: list[Path]) -> None:
        seen = [store.stat().st_mtime_ns for store in stores]
        while not self.done.wait(0.02):
            before, seen = seen, [store.stat().st_mtime_ns for store in stores]
            if seen != before:
                self.changes.append(time.monotonic())

    def meets_checkpoint(self, wait: Wait) -> bool:
        latest = self.changes[bisect.bisect(self.changes, wait.began + wait.ms / 1e3 + STORE_MARGIN_SECONDS) - 1]
        return latest >= wait.began - STORE_MARGIN_SECONDS

    def longest_ms(self, kind: str) -> tuple[float, float]:
        """During checkpoints, and among at most as many requests without one."""
        during = [wait.ms for wait in self.waits[kind] if self.meets_checkpoint(wait)]
        without = [wait.ms for wait in self.waits[kind] if not self.meets_checkpoint(wait)]
        return max(during, default=float("nan")), max(without[-len(during):], default=float("nan"))


class Memory:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"memory-run-{os.getpid()}"
        self.patronusd = find_binary("patronusd", "PATRONUSD")
        self.clusters: list[Cluster] = []
        self.figures: dict[str, dict[str, float]] = {}

    def note(self, what: str, system: str, figure: float) -> None:
        say(f"{what}: {system} {figure:,.2f}")
        self.figures.setdefault(what, {})[system] = figure

    def note_memory(self, when: str, *clusters: Cluster) -> None:
        for field, kind in (("RssAnon", "anonymous"), ("VmRSS", "resident")):
            for cluster in clusters:
                self.note(f"MB {kind}, {when}", cluster.name, memory_mb(cluster, field))

    def start(self, *clusters: Cluster) -> None:
        for cluster in self.clusters:
            cluster.stop()
        self.clusters = list(clusters)
        for cluster in clusters:
            cluster.start()

    def run(self) -> None:
        self.beside_redis(self.arguments.keys)
        if self.arguments.writes > 0 and not self.arguments.quick:
            self.beside_etcd(self.arguments.writes)

    @staticmethod
    def make_room(cluster: Patronus, keys: int) -> None:
        if keys * KEY_COST <= DEFAULT_QUOTA:
            return
        body = json.dumps({"quota_bytes": keys * KEY_COST * 33 // 31}).encode()

        def is_raised() -> bool:
            answer = cluster.ask(cluster.addresses[0], "PATCH", "/api/v1/cluster/config", body, cluster.header_fields() | JSON_BODY)
            return answer is not None and answer.status == 200

        cluster.wait_for("a higher quota", is_raised)

    def beside_redis(self, keys: int) -> None:
        ours = Patronus(self.patronusd, self.directory / "keys", [SETTING, *self.arguments.patronus_env])
        redis = Redis(find_programs(), self.directory / "redis")
        self.start(ours, redis)
        self.make_room(ours, keys)
        token = make_token(ours)
        leader = ours.leader()
        address = ours.node_at(leader).environment["PATRONUS_REDIS_ADDR"]
        commands = self.directory / "commands"
        write_commands(commands, keys, b"SET", VALUE, b"EX", b"7200")
        self.timed("s to write the keys", redis, lambda: pipe(redis.addresses[0], "", commands))
        self.note_memory("at once", redis)
        ours.wait_for("Redis to rewrite its log",
                      lambda: b"aof_rewrite_in_progress:0" in reply(redis.addresses[0], b"INFO", b"persistence"), 600)
        with Probe(address, token, stores_of(ours)) as probe:
            self.timed("s to write the keys", ours, lambda: pipe(address, token, commands))
        rested = time.monotonic() + REST_SECONDS
        self.note_memory("at once", ours)
        self.note_waits("while the keys are written", probe)
        with Probe(address, token, stores_of(ours)) as probe:
            self.wait_for_checkpoints(ours, probe)
        self.note_waits("afterwards", probe)
        data = keys * (20 + len(VALUE))
        self.note("bytes to the disk for each of the keys and values, with the log", ours.name, max(map(bytes_to_disk, ours.nodes)) / data)
        self.note("bytes of the checkpoint store for each of them", ours.name, max(one.stat().st_size for one in stores_of(ours)) / data)
        if not self.arguments.quick:
            time.sleep(max(0.0, rested - time.monotonic()))
            self.note_memory("a minute later", ours, redis)
        self.compare_starts(ours, next(one for one in ours.addresses if one != leader), redis)
        if self.arguments.quick:
            return
        write_commands(commands, keys, b"DEL")
        pipe(redis.addresses[0], "", commands)
        pipe(address, token, commands)
        say("all keys are deleted; waiting")
        time.sleep(REST_SECONDS)
        self.note_memory("a minute after deleting them", ours, redis)
        self.note("MB of the checkpoint store then", ours.name, max(one.stat().st_size for one in stores_of(ours)) / 2**20)

    def timed(self, what: str, cluster: Cluster, work: Callable[[], None]) -> None:
        began = time.monotonic()
        work()
        self.note(what, cluster.name, time.monotonic() - began)

    def note_waits(self, when: str, probe: Probe) -> None:
        for kind in probe.waits:
            for system, longest in zip(("patronus", "without one"), probe.longest_ms(kind)):
                self.note(f"ms of the longest {kind} during checkpoints, {when}", system, longest)

    @staticmethod
    def wait_for_checkpoints(cluster: Patronus, probe: Probe) -> None:
        """Until each node has all that is written in a checkpoint, and has folded it."""
        cluster.renew_login()
        written = metric(cluster, cluster.leader(), "patronus_applied_index")

        def is_done() -> bool:
            time.sleep(1)
            return time.monotonic() - probe.changes[-1] > STORE_QUIET_SECONDS and all(
                metric(cluster, one, "patronus_checkpoint_applied_index") >= written for one in cluster.addresses)

        cluster.wait_for("the last checkpoints", is_done, 600)

    def compare_starts(self, ours: Patronus, address: str, redis: Redis) -> None:
        if reply(redis.addresses[0], b"SAVE") != b"+OK\r\n":
            raise BenchError("redis does not save its RDB file")
        redis.nodes[0].command += ["--appendonly", "no"]
        for cluster, node, is_ready in ((redis, redis.nodes[0], lambda: reply(redis.addresses[0], b"PING") == b"+PONG\r\n"),
                                        (ours, ours.node_at(address), lambda: ours.is_ready(address))):
            times = [self.restart(node, is_ready) for _ in range(self.arguments.starts)]
            self.note("s from kill -9 until a node is ready; Redis loads its RDB file", cluster.name, statistics.median(times))
        if reply(redis.addresses[0], b"DBSIZE") != b":%d\r\n" % self.arguments.keys:
            raise BenchError("redis has not loaded all keys")

    @staticmethod
    def restart(node: Node, is_ready: Callable[[], bool]) -> float:
        node.kill()
        began = time.monotonic()
        node.start()
        while not is_ready():
            node.check()
            if time.monotonic() - began > 600:
                raise BenchError(f"{node.name} does not become ready:\n{node.log_tail()}")
            time.sleep(0.01)
        return time.monotonic() - began

    def beside_etcd(self, writes: int) -> None:
        if not shutil.which("etcd"):
            raise BenchError("etcd is missing: run `deploy/deps.sh bench`")
        ours = Patronus(self.patronusd, self.directory / "writes")
        etcd = Etcd("etcd", self.directory / "etcd")
        self.start(ours, etcd)
        load = find_binary("patronus-load", "PATRONUS_LOAD")
        for cluster, workload in ((etcd, "etcd-grpc-write"), (ours, "patronus-write")):
            fill(load, workload, cluster, writes, 3_600)
            self.note_memory(f"at once after {writes:,} writes", cluster)

    def stop(self) -> None:
        for cluster in self.clusters:
            cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def render(self) -> str:
        rows = [["", "Patronus", "peer", "ratio"]]
        for what, figures in self.figures.items():
            peers = [(name, figure) for name, figure in figures.items() if name != "patronus"]
            rows.append([what, f"{figures['patronus']:,.2f}",
                         *((f"{peers[0][0]} {peers[0][1]:,.2f}", f"{figures['patronus'] / peers[0][1]:.2f}") if peers else ("", ""))])
        return "\n".join([f"{self.arguments.keys:,} keys of 20 bytes with values of {len(VALUE)} and a time to live; "
                          "memory of the node that has most.", *text_table(rows)])


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("memory", lambda: Memory(arguments))
    print(json.dumps(bench.figures, indent=1) if arguments.output == "json" else bench.render())
    return 0


if __name__ == "__main__":
    sys.exit(main())
