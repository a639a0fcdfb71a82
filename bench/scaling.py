#!/usr/bin/env python3
"""Writes of 64 clients with few and many keys, with three, five and seven nodes, with a slow network between the nodes, and
while checkpoints are written and the log is compacted. Exit code: 0 if every write was a success, 1 if not."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import contextlib
import json
import os
import shutil
from dataclasses import dataclass
from statistics import median
from typing import Any, Optional

from interruption import BenchError, run_to_end, say
from load_generator import fill, run_load
from machine import describe_machine, disk_line, measure_disk
from network import SlowLoopback
from patronus import ROOT, Patronus, find_binary
from report import text_table
from systems import NODES, Place, loopback_places

CLIENTS = 64
FEW = 10_000
MANY = 1_000_000
FILL_SECONDS_MAX = 1_800
RARELY = "PATRONUS_CHECKPOINT_INTERVAL=10m"
OFTEN = "PATRONUS_CHECKPOINT_INTERVAL=1s"
CHECKPOINTS = "patronus_checkpoint_duration_seconds_count"
FIRST_ENTRY = "patronus_log_first_index"


@dataclass(frozen=True)
class Case:
    label: str
    nodes: int = NODES
    keys: int = FEW
    is_slow: bool = False  # the network between the nodes
    settings: tuple[str, ...] = (RARELY,)


CASES = {"base": Case("3 nodes, 10,000 keys"),
         "keys": Case("1,000,000 keys", keys=MANY),
         "five": Case("5 nodes", nodes=5),
         "seven": Case("7 nodes", nodes=7),
         "slow": Case("slow network between nodes", is_slow=True),
         "checkpoints": Case("a checkpoint every second", settings=(OFTEN,)),
         "compaction": Case("the same, and compaction", settings=(OFTEN, "PATRONUS_LOG_RETENTION=1MiB"))}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cases", default=",".join(CASES), help="some of %(default)s")
    parser.add_argument("--delay", type=float, default=5, metavar="MS",
                        help="of each packet between nodes in the case `slow`, which needs root (5)")
    parser.add_argument("--value-size", type=int, default=128,
                        help="bytes; with 256 a million keys would be above the quota of the state (128)")
    parser.add_argument("--seconds", type=float, default=3, help="measured time of a run (3)")
    parser.add_argument("--warmup", type=float, default=0.5, help="before it, not measured (0.5)")
    parser.add_argument("--rounds", type=int, default=5, help="the median of so many is shown (5)")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    arguments.cases = arguments.cases.split(",")
    if not set(arguments.cases) <= set(CASES):
        parser.error(f"--cases knows {', '.join(CASES)}")
    if arguments.rounds < 1:
        parser.error("--rounds must be at least 1")
    return arguments


class Scaling:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.load = find_binary("patronus-load", "PATRONUS_LOAD", "run `make bench-scaling`")
        self.disk = find_binary("patronus-disk", "PATRONUS_DISK", "run `make bench-scaling`")
        self.patronusd = find_binary("patronusd", "PATRONUSD")
        self.directory = ROOT / "build" / f"scaling-run-{os.getpid()}"
        self.clusters: dict[str, Patronus] = {}
        self.network: Optional[SlowLoopback] = None
        self.runs: list[dict[str, Any]] = []
        self.disks: list[dict[str, float]] = []
        self.about: dict[str, Any] = {}

    def run(self) -> None:
        arguments = self.arguments
        self.directory.mkdir(parents=True)
        self.about = describe_machine(self.directory) | {
            name: getattr(arguments, name) for name in ("delay", "value_size", "seconds", "warmup", "rounds")}
        for name in arguments.cases:
            self.start(name)
        for number in range(arguments.rounds):
            self.disks += measure_disk(self.disk, self.directory)
            turn = number % len(arguments.cases)  # Each round begins with another one.
            for name in arguments.cases[turn:] + arguments.cases[:turn]:
                self.measure(name, number)

    def start(self, name: str) -> None:
        case = CASES[name]
        say(f"{case.label}: starting {case.nodes} nodes, and writing {case.keys:,} keys")
        places = loopback_places(case.nodes)
        if case.is_slow:
            delay = find_binary("patronus-delay", "PATRONUS_DELAY", "run `make bench-scaling`")
            self.network = SlowLoopback(delay, [int(place.peer.rpartition(":")[2]) for place in places], self.arguments.delay)
            places = [Place(place.client, place.peer, self.network.inside) for place in places]
        cluster = Patronus(self.patronusd, self.directory / name, case.settings, places=places)
        self.clusters[name] = cluster
        with self.inside(name):
            cluster.start()
            fill(self.load, "patronus-write", cluster, case.keys, FILL_SECONDS_MAX,
                 ["--value-size", str(self.arguments.value_size)])
            cluster.wait_for("all nodes to have the same", cluster.is_settled)

    def inside(self, name: str) -> contextlib.AbstractContextManager[None]:
        return self.network.inside() if CASES[name].is_slow and self.network else contextlib.nullcontext()

    def upkeep(self, cluster: Patronus) -> dict[str, float]:
        """Checkpoints so far, and entries that were compacted: the mean of all nodes."""
        sums = {CHECKPOINTS: 0.0, FIRST_ENTRY: 0.0}
        for address in cluster.addresses:
            answer = cluster.ask(address, "GET", "/metrics", headers=cluster.header_fields())
            if answer is None or answer.status != 200:
                raise BenchError(f"{address} doesn't tell its metrics: {answer}")
            for line in answer.body.decode().splitlines():
                name, _, value = line.partition(" ")
                if name in sums:
                    sums[name] += float(value) / len(cluster.addresses)
        return sums

    def measure(self, name: str, number: int) -> None:
        arguments = self.arguments
        cluster = self.clusters[name]
        with self.inside(name):
            before = self.upkeep(cluster)
            outcome = run_load(self.load, "patronus-write", cluster, cluster.addresses, [
                "--clients", str(CLIENTS), "--keys", str(CASES[name].keys), "--value-size", str(arguments.value_size),
                "--seconds", str(arguments.seconds), "--warmup", str(arguments.warmup), "--seed", str(number + 1)],
                arguments.seconds + arguments.warmup + 60)
            after = self.upkeep(cluster)
        outcome |= {"case": name, "round": number, "checkpoints": after[CHECKPOINTS] - before[CHECKPOINTS],
                    "compacted": after[FIRST_ENTRY] - before[FIRST_ENTRY]}
        self.runs.append(outcome)
        complaints = [str(outcome["errors_by_status"])] * bool(outcome["errors"]) + outcome["objections"]
        say(f"{number + 1}/{arguments.rounds} {CASES[name].label:28} {outcome['requests_per_s']:9,.0f}/s"
            f"  p99 {outcome['latency_us']['p99']:8,.0f} us" + "".join("  " + text for text in complaints))

    def is_trusted(self) -> bool:
        return all(run["requests"] and not run["errors"] and not run["objections"] for run in self.runs)

    def stop(self) -> None:
        for cluster in self.clusters.values():
            cluster.stop()
        if self.network is not None:
            self.network.close()
        shutil.rmtree(self.directory, ignore_errors=True)

    def render(self) -> str:
        about = self.about
        rows = [["", "writes/s", "p50 us", "p99 us", "checkpoints", "entries compacted"]]
        for name in self.arguments.cases:
            runs = [run for run in self.runs if run["case"] == name]
            rows.append([CASES[name].label, f"{median(run['requests_per_s'] for run in runs):,.0f}",
                         *(f"{median(run['latency_us'][which] for run in runs):,.0f}" for which in ("p50", "p99")),
                         f"{median(run['checkpoints'] for run in runs):,.1f}",
                         f"{median(run['compacted'] for run in runs):,.0f}"])
        lines = [f"{CLIENTS} clients write {about['value_size']} bytes each time. All nodes on one machine: "
                 f"{about['cpus']} CPUs, {about['kernel']}, data on {about['filesystem']}.",
                 f"{about['seconds']:g} s a run, median of {about['rounds']} rounds. Only what a line names differs from the "
                 "first.",
                 f"Slow network: each packet between nodes takes {about['delay']:g} ms longer, in each direction.",
                 "Checkpoints and compacted entries: on each node, in one run.", disk_line(self.disks), ""]
        return "\n".join(lines + text_table(rows))


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("scaling", lambda: Scaling(arguments))
    if arguments.output == "json":
        print(json.dumps({"about": bench.about, "disk": bench.disks, "runs": bench.runs}, indent=1))
    else:
        print(bench.render())
    if not bench.is_trusted():
        say("scaling: writes failed or were lost; the figures can't be trusted")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
