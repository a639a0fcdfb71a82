#!/usr/bin/env python3
"""What many keys cost three real nodes: memory beside Redis's and etcd's, the longest stall, a start, and what stays afterwards."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Callable, Iterator

from interruption import BenchError, run_to_end, say
from load_generator import fill
from patronus import JSON_BODY, ROOT, Patronus, find_binary
from redis_clients import SETTING, Redis, find_programs, make_token
from report import text_table
from systems import Cluster, Etcd, end_with_parent

VALUE = b"v" * 120
KEY_COST = 420  # more than such a key counts in the quota
DEFAULT_QUOTA = 372 << 20  # what Redis clients may use of it
REST_SECONDS = 60  # for a checkpoint, and until the allocator has returned what is free


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=1_000_000, help="of 120 bytes with a time to live (%(default)s)")
    parser.add_argument("--writes", type=int, default=200_000, help="of new keys beside etcd; 0: none (%(default)s)")
    parser.add_argument("-o", "--output", choices=("text", "json"), default="text")
    return parser.parse_args()


def command(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def key(number: int) -> bytes:
    """They are not written in their order."""
    return b"session:%012d" % (number * 2_654_435_761 % 10**12)


def pipe(address: str, password: str, commands: Iterator[bytes]) -> None:
    line = ["redis-cli", "-p", address.rpartition(":")[2], "--pipe", *(["--no-auth-warning", "-a", password] if password else [])]
    with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          preexec_fn=end_with_parent) as client:
        assert client.stdin is not None
        client.stdin.writelines(commands)
        report = client.communicate()[0].decode()
    if "errors: 0," not in report:
        raise BenchError(f"redis-cli --pipe at {address}: {report.strip()}")


def memory_mb(cluster: Cluster, field: str) -> float:
    """Of the node that has most."""
    lines = (line for node in cluster.nodes if node.process for line in Path(f"/proc/{node.process.pid}/status").read_text().splitlines())
    return max(int(line.split()[1]) / 1024 for line in lines if line.startswith(field + ":"))


def longest_waits_ms(address: str, password: str, during: Callable[[], None]) -> list[float]:
    """Of one client's reads and another's writes, a hundred a second each."""
    longest = [0.0, 0.0]
    done = threading.Event()

    def ask_all(which: int, request: bytes) -> None:
        with socket.create_connection(("127.0.0.1", int(address.rpartition(":")[2]))) as connection:
            connection.sendall(command(b"AUTH", password.encode()))
            connection.recv(1_024)
            while not done.wait(0.01):
                began = time.monotonic()
                connection.sendall(request)
                failed = connection.recv(1_024).startswith(b"-")
                longest[which] = max(longest[which], float("inf") if failed else 1e3 * (time.monotonic() - began))

    clients = [threading.Thread(target=ask_all, args=one) for one in enumerate((command(b"GET", b"k"), command(b"SET", b"k", b"v")))]
    for client in clients:
        client.start()
    try:
        during()
    finally:
        done.set()
        for client in clients:
            client.join()
    return longest


class Memory:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"memory-run-{os.getpid()}"
        self.patronusd = find_binary("patronusd", "PATRONUSD")
        self.clusters: list[Cluster] = []
        self.figures: dict[str, dict[str, float]] = {}

    def note(self, what: str, system: str, figure: float) -> None:
        say(f"{what}: {system} {figure:,.1f}")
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
        if self.arguments.writes > 0:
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
        ours = Patronus(self.patronusd, self.directory / "keys", [SETTING])
        redis = Redis(find_programs(), self.directory / "redis")
        self.start(ours, redis)
        self.make_room(ours, keys)
        token = make_token(ours)
        leader = ours.leader()
        address = ours.node_at(leader).environment["PATRONUS_REDIS_ADDR"]
        targets = ((redis, redis.addresses[0], ""), (ours, address, token))
        for cluster, at, password in targets:
            began = time.monotonic()
            pipe(at, password, (command(b"SET", key(i), VALUE, b"EX", b"7200") for i in range(keys)))
            self.note("s to write the keys", cluster.name, time.monotonic() - began)
        self.note_memory("at once", ours, redis)
        waits = longest_waits_ms(address, token, lambda: time.sleep(REST_SECONDS))
        self.note_memory("a minute later", ours, redis)
        for kind, wait in zip(("read", "write"), waits):
            self.note(f"ms of the longest {kind} in that minute, with its checkpoints", ours.name, wait)
        self.restart(ours, next(one for one in ours.addresses if one != leader))
        for cluster, at, password in targets:
            pipe(at, password, (command(b"DEL", key(i)) for i in range(keys)))
        say("all keys are deleted; waiting")
        time.sleep(REST_SECONDS)
        self.note_memory("a minute after deleting them", ours, redis)

    def restart(self, cluster: Patronus, address: str) -> None:
        node = cluster.node_at(address)
        node.kill()
        began = time.monotonic()
        node.start()
        cluster.wait_for("a node to start", lambda: cluster.is_ready(address), 600)
        self.note("s from kill -9 until a node is ready", cluster.name, time.monotonic() - began)

    def beside_etcd(self, writes: int) -> None:
        if not shutil.which("etcd"):
            raise BenchError("etcd is missing: apt-get install etcd-server")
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
            rows.append([what, f"{figures['patronus']:,.1f}",
                         *((f"{peers[0][0]} {peers[0][1]:,.1f}", f"{figures['patronus'] / peers[0][1]:.2f}") if peers else ("", ""))])
        return "\n".join([f"{self.arguments.keys:,} keys of 20 bytes with values of {len(VALUE)} and a time to live; "
                          "memory of the node that has most.", *text_table(rows)])


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("memory", lambda: Memory(arguments))
    print(json.dumps(bench.figures, indent=1) if arguments.output == "json" else bench.render())
    return 0


if __name__ == "__main__":
    sys.exit(main())
