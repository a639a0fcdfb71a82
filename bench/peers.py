#!/usr/bin/env python3
"""Durable writes and reads of 256 bytes: Patronus beside etcd, Valkey, Redis, ZooKeeper and NATS, on one machine in one run.
Exit code: 0 if all results can be trusted, 1 if not."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import json
import os
import shutil
import time
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any, Callable

from interruption import BenchError, run_to_end, say
from load_generator import fill, run_load
from machine import describe_machine, disk_line, measure_disk
from nats import Nats
from patronus import ROOT, Patronus, find_binary
from redis_clients import Redis, ReplicatedValkey, find_programs, find_valkey
from report import text_table
from systems import Cluster, Etcd
from zookeeper import ZooKeeper

MAJORITY = "on the disks of a majority"
# ZooKeeper before 3.8.1 can lose a wake-up, and then a lone client waits until another one sends something.
KNOWN_HANG = "ZOOKEEPER-4537"
HANG_ATTEMPTS = 10
FIGURES = ("requests/s", "p50 us", "p99 us")


@dataclass(frozen=True)
class Row:
    system: str
    workload: str
    label: str
    promise: str  # of a write: what is on disk when it is acknowledged; of a read: how new the value is


WRITES = [Row("patronus", "patronus-write", "Patronus, 3 nodes", MAJORITY),
          Row("etcd", "etcd-grpc-write", "etcd, 3 nodes, gRPC", MAJORITY),
          Row("valkey", "valkey-write", "Valkey, 2 replicas, WAITAOF", MAJORITY),
          Row("zookeeper", "zookeeper-write", "ZooKeeper, 3 nodes", MAJORITY),
          Row("nats", "nats-write", "NATS JetStream, 3 replicas", ""),
          Row("redis", "redis-write", "Redis, ONE node", "on the disk of the only node (appendfsync always)")]
READS = [Row("patronus", "patronus-read", "Patronus, 3 nodes", "the latest value (linearizable)"),
         Row("etcd", "etcd-grpc-read", "etcd, 3 nodes, gRPC", "the latest value (linearizable)"),
         Row("zookeeper", "zookeeper-read", "ZooKeeper, sync and getData", "the latest value that the leader knows"),
         Row("zookeeper", "zookeeper-local-read", "ZooKeeper, getData", "may be old"),
         Row("nats", "nats-read", "NATS JetStream, leader", "the latest value that the leader knows"),
         Row("nats", "nats-direct-read", "NATS JetStream, any replica", "may be old"),
         Row("redis", "redis-read", "Redis, ONE node", "the latest value")]
NATS_SYNCS = {True: MAJORITY, False: "NOTHING yet: in the memory of a majority, synced every 2 minutes"}
SYSTEMS = tuple(row.system for row in WRITES)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--systems", default=",".join(SYSTEMS), help="some of %(default)s")
    parser.add_argument("--clients", default="1,64", help="numbers of clients (1,64)")
    parser.add_argument("--seconds", type=float, default=3, help="measured time of a run (3)")
    parser.add_argument("--warmup", type=float, default=0.5, help="before it, not measured (0.5)")
    parser.add_argument("--rounds", type=int, default=3, help="the median of so many is shown (3)")
    parser.add_argument("--keys", type=int, default=10_000, help="all exist before the first run (10000)")
    parser.add_argument("--nats", default="nats-server", help="another nats-server, such as one that can sync each write")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    parser.add_argument("--keep", action="store_true", help="keep data and logs")
    arguments = parser.parse_args()
    arguments.systems = arguments.systems.split(",")
    arguments.clients = [int(text) for text in arguments.clients.split(",")]
    if not set(arguments.systems) <= set(SYSTEMS):
        parser.error(f"--systems knows {', '.join(SYSTEMS)}")
    if arguments.rounds < 1:
        parser.error("--rounds must be at least 1")
    return arguments


def find(name: str) -> str:
    found = shutil.which(name)
    if not found:
        raise BenchError(f"{name} is missing: run `make bench-peers`, or leave it out with --systems")
    return found


class Peers:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.load = find_binary("patronus-load", "PATRONUS_LOAD", "run `make bench-peers`")
        self.disk = find_binary("patronus-disk", "PATRONUS_DISK", "run `make bench-peers`")
        self.directory = ROOT / "build" / f"peers-run-{os.getpid()}"
        make: dict[str, Callable[[Path], Cluster]] = {
            "patronus": lambda path: Patronus(find_binary("patronusd", "PATRONUSD"), path),
            "etcd": lambda path: Etcd(find("etcd"), path),
            "valkey": lambda path: ReplicatedValkey(find_valkey(), path),
            "zookeeper": lambda path: ZooKeeper(find("java"), path),
            "nats": lambda path: Nats(find(arguments.nats), path),
            "redis": lambda path: Redis(find_programs(), path)}
        self.clusters = {name: make[name](self.directory / name) for name in arguments.systems}
        self.runs: list[dict[str, Any]] = []
        self.disks: list[dict[str, float]] = []
        self.about: dict[str, Any] = {}
        self.hangs = 0

    def rows(self, rows: list[Row]) -> list[Row]:
        return [row for row in rows if row.system in self.clusters]

    def run(self) -> None:
        arguments = self.arguments
        self.about = describe_machine(self.directory) | {
            name: getattr(arguments, name) for name in ("clients", "seconds", "warmup", "rounds", "keys")}
        for row in self.rows(WRITES):
            say(f"starting {row.label}, and writing {arguments.keys:,} keys")
            cluster = self.clusters[row.system]
            cluster.start()
            fill(self.load, row.workload, cluster, arguments.keys, 120)
        rows = self.rows(WRITES) + self.rows(READS)
        say("a first round that is not counted, for programs that get faster with use, such as those in Java")
        for row in rows:
            self.measure(row, max(arguments.clients), 0)
        for number in range(arguments.rounds):
            self.disks += measure_disk(self.disk, self.directory)
            # Writes before reads, and each round begins with another system.
            for rows in (self.rows(WRITES), self.rows(READS)):
                turn = number % len(rows)
                for clients in arguments.clients:
                    for row in rows[turn:] + rows[:turn]:
                        self.note(row, clients, number, self.measure_without_hang(row, clients, number))

    def measure_without_hang(self, row: Row, clients: int, number: int) -> dict[str, Any]:
        for _ in range(HANG_ATTEMPTS - 1):
            outcome = self.measure(row, clients, number)
            if (row.system, clients, list(outcome["errors_by_status"])) != ("zookeeper", 1, ["timeout"]) or outcome["objections"]:
                return outcome
            self.hangs += 1
            say(f"ZooKeeper left its only client waiting, as in {KNOWN_HANG}; repeating the run")
        return self.measure(row, clients, number)

    def measure(self, row: Row, clients: int, number: int) -> dict[str, Any]:
        arguments = self.arguments
        cluster = self.clusters[row.system]
        # Rotate the nodes, so that a single client doesn't always use the same one, perhaps the leader.
        turn = number % len(cluster.addresses)
        addresses = cluster.addresses[turn:] + cluster.addresses[:turn]
        outcome = run_load(self.load, row.workload, cluster, addresses, [
            "--clients", str(clients), "--keys", str(arguments.keys), "--seconds", str(arguments.seconds),
            "--warmup", str(arguments.warmup), "--seed", str(number + 1)], arguments.seconds + arguments.warmup + 60)
        time.sleep(0.2)  # Work that a system does after its answers must not slow down the next one.
        return outcome

    def note(self, row: Row, clients: int, number: int, outcome: dict[str, Any]) -> None:
        self.runs.append(outcome | {"clients": clients, "round": number})
        complaints = [str(outcome["errors_by_status"])] * bool(outcome["errors"]) + outcome["objections"]
        say(f"{number + 1}/{self.arguments.rounds} {row.workload:20} {clients:3} clients "
            f"{outcome['requests_per_s']:9,.0f}/s  p50 {outcome['latency_us']['p50']:8,.0f} us"
            f"  p99 {outcome['latency_us']['p99']:8,.0f} us" + "".join("  " + text for text in complaints))

    def faults(self) -> list[str]:
        return [f"{run['workload']}, {run['clients']} clients, round {run['round'] + 1}: {run['requests']} successes, "
                f"errors {run['errors_by_status']}" + "".join(f", {text}" for text in run["objections"])
                for run in self.runs if run["errors"] or run["objections"] or not run["requests"]]

    def promise(self, row: Row) -> str:
        cluster = self.clusters[row.system]
        return NATS_SYNCS[cluster.syncs] if isinstance(cluster, Nats) and row in WRITES else row.promise

    def stop(self) -> None:
        for cluster in self.clusters.values():
            cluster.stop()
        if self.arguments.keep:
            say(f"data and logs are in {self.directory}")
        else:
            shutil.rmtree(self.directory, ignore_errors=True)

    # The results.

    def table(self, title: str, last: str, rows: list[Row]) -> list[str]:
        counts = self.arguments.clients
        cells = [[""] + [text for count in counts for text in (f"{count} client{'s' * (count > 1)}", "", "")],
                 [title] + list(FIGURES) * len(counts)]
        for row in rows:
            cells.append([row.label])
            for count in counts:
                runs = [run for run in self.runs if (run["workload"], run["clients"]) == (row.workload, count)]
                cells[-1] += [f"{median(run['requests_per_s'] for run in runs):,.0f}"]
                cells[-1] += [f"{median(run['latency_us'][name] for run in runs):,.0f}" for name in ("p50", "p99")]
        promises = ["", last] + [self.promise(row) for row in rows]
        return [""] + [f"{line}   {promise}".rstrip() for line, promise in zip(text_table(cells), promises)]

    def render(self) -> str:
        about = self.about
        lines = [f"All on one machine: {about['cpus']} CPUs, {about['kernel']}, data on {about['filesystem']}. "
                 "One is loaded at a time.",
                 f"{about['keys']:,} keys, values of 256 bytes, {about['seconds']:g} s a run, median of {about['rounds']} "
                 "rounds. Each client has one request outstanding.", disk_line(self.disks)]
        lines += self.table("Write", "what is safe when it is acknowledged", self.rows(WRITES))
        lines += self.table("Read", "what is returned", self.rows(READS))
        if self.hangs:
            lines += ["", f"Runs repeated because ZooKeeper left its only client waiting, as in {KNOWN_HANG}: {self.hangs}"]
        faults = self.faults()
        return "\n".join(lines + ([""] + ["NOT TO BE TRUSTED:"] + ["  " + fault for fault in faults] if faults else []))


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("peers", lambda: Peers(arguments))
    if arguments.output == "json":
        print(json.dumps({"about": bench.about, "disk": bench.disks, "runs": bench.runs, "faults": bench.faults(),
                          "repeated_runs": bench.hangs}, indent=1))
    else:
        print(bench.render())
    return 1 if bench.faults() else 0


if __name__ == "__main__":
    sys.exit(main())
