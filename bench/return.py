#!/usr/bin/env python3
"""A node that was away while more was written than is kept of the log comes back by the whole state: how long that
takes, and what the clients of the other two notice of it. Exit code: 0 if every write was a success and the node took
the state each time, 1 if not or if it could not be measured."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import json
import os
import shutil
import signal
import subprocess
import time
from statistics import median
from typing import Any

from interruption import BenchError, run_to_end, say
from load_generator import finish_load, start_load
from machine import describe_machine
from patronus import ROOT, Patronus, find_binary
from systems import Node

RETENTION = "8MiB"
BEGINS_AGAIN = "restarting from the snapshot"
# The measured clients write what those of `make bench` write, so that their own checkpoints don't hide the transfer.
KEYS = 10_000
VALUE_BYTES = 256
BACK_SECONDS_MAX = 120
PHASES = ("before", "during", "after")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="the median is shown (3)")
    parser.add_argument("--writes", type=int, default=100_000, help="while the node is away (100000)")
    parser.add_argument("--value-size", type=int, default=1_000, help="bytes of each (1000)")
    parser.add_argument("--clients", type=int, default=64, help="writing to the other two, one write outstanding each (64)")
    parser.add_argument("--seconds", type=float, default=5, help="measured before and after (5)")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    if min(arguments.rounds, arguments.writes, arguments.clients) < 1 or arguments.seconds < 1:
        parser.error("--rounds, --writes, --clients and --seconds must be at least 1")
    return arguments


class Return:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.load_binary = find_binary("patronus-load", "PATRONUS_LOAD", "run `make bench-return`")
        self.directory = ROOT / "build" / f"return-run-{os.getpid()}"
        self.cluster = Patronus(find_binary("patronusd", "PATRONUSD"), self.directory / "patronus",
                                [f"PATRONUS_LOG_RETENTION={RETENTION}", "PATRONUS_ELECTION_TIMEOUT=1s",
                                 "PATRONUS_HEARTBEAT_INTERVAL=100ms"])
        self.result: dict[str, Any] = {"rounds": []}

    def run(self) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        say("starting three nodes of patronus")
        self.cluster.start()
        self.result["about"] = describe_machine(self.directory) | {
            name: getattr(self.arguments, name) for name in ("rounds", "writes", "value_size", "clients", "seconds")}
        for number in range(self.arguments.rounds):
            self.round(number)

    def round(self, number: int) -> None:
        cluster, arguments = self.cluster, self.arguments
        leader = cluster.leader()
        away_address = next(address for address in cluster.addresses if address != leader)
        away = cluster.node_at(away_address)
        others = [address for address in cluster.addresses if address != away_address]
        taken = self.times_taken(away)
        away.kill()
        cluster.nodes.remove(away)  # it is not expected to run
        written = finish_load(start_load(self.load_binary, "patronus-write", cluster, others, [
            "--clients", str(arguments.clients), "--value-size", str(arguments.value_size), "--keys", str(arguments.writes),
            "--each-key-once"]), 300)
        self.load(others, 5 * number)  # Until the checkpoint of those writes has ended.
        one = {"before": self.load(others, 5 * number + 1)}
        began = time.monotonic()
        away.start()
        process = self.start_load(others, BACK_SECONDS_MAX, 5 * number + 2)
        while not cluster.is_ready(away_address):
            away.check()
            if time.monotonic() - began > BACK_SECONDS_MAX:
                raise BenchError(f"{away.name} is not back after {BACK_SECONDS_MAX} s:\n{away.log_tail()}")
            time.sleep(0.05)
        back = time.monotonic() - began
        process.send_signal(signal.SIGUSR1)
        one["during"] = finish_load(process, 60)
        cluster.nodes.insert(cluster.addresses.index(away_address), away)
        self.load(others, 5 * number + 3)  # Until the node has written its first checkpoint.
        one["after"] = self.load(others, 5 * number + 4)
        if self.times_taken(away) != taken + 1:
            raise BenchError(f"{away.name} did not come back by the whole state:\n{away.log_tail()}")
        outcome = {"round": number, "written": written["total_requests"], "back_s": back,
                   "errors": written["errors"] + sum(one[phase]["errors"] for phase in PHASES),
                   "state_bytes": self.state_bytes(away)}
        for phase in PHASES:
            outcome[phase] = {"rps": one[phase]["requests_per_s"], **{
                name: one[phase]["latency_us"][name] for name in ("p50", "p99", "max")}}
        self.result["rounds"].append(outcome)
        say(f"{number + 1}/{arguments.rounds} back after {back:.2f} s with {outcome['state_bytes'] / 1e6:.0f} MB; p99 " +
            ", ".join(f"{phase} {outcome[phase]['p99']:,.0f} us" for phase in PHASES) + f"; errors {outcome['errors']}")

    @staticmethod
    def times_taken(node: Node) -> int:
        return node.log.read_text(errors="replace").count(BEGINS_AGAIN)

    @staticmethod
    def state_bytes(node: Node) -> int:
        last = [line for line in node.log.read_text(errors="replace").splitlines() if BEGINS_AGAIN in line][-1]
        return int(last[last.rindex("(") + 1:].split()[0])

    def start_load(self, addresses: list[str], seconds: float, seed: int) -> subprocess.Popen:
        return start_load(self.load_binary, "patronus-write", self.cluster, addresses, [
            "--clients", str(self.arguments.clients), "--value-size", str(VALUE_BYTES), "--keys", str(KEYS), "--warmup", "0",
            "--seconds", str(seconds), "--seed", str(seed + 1)])

    def load(self, addresses: list[str], seed: int) -> dict[str, Any]:
        return finish_load(self.start_load(addresses, self.arguments.seconds, seed), self.arguments.seconds + 60)

    def stop(self) -> None:
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


def render(result: dict[str, Any]) -> str:
    about, rounds = result["about"], result["rounds"]
    middle = lambda values: median(list(values))
    lines = [f"A node of three was away during {about['writes']:,} writes of {about['value_size']:,} bytes, with {RETENTION} kept of "
             f"the log, and came back by",
             f"the whole state ({middle(one['state_bytes'] for one in rounds) / 1e6:.0f} MB) after "
             f"{middle(one['back_s'] for one in rounds):.2f} s (from its start to ready; median of {about['rounds']} rounds). "
             f"{about['cpus']} CPUs, {about['kernel']}.",
             f"{about['clients']} clients write {VALUE_BYTES} bytes to the other two; \"during\" lasts from its start to ready:", "",
             f"  {'':8}{'writes/s':>12}{'p50 us':>10}{'p99 us':>10}{'max us':>10}"]
    for phase in PHASES:
        lines.append(f"  {phase:8}" + "".join(f"{middle(one[phase][name] for one in rounds):>{width},.0f}" for name, width in
                                              (("rps", 12), ("p50", 10), ("p99", 10), ("max", 10))))
    for phase, running in (("before", "two"), ("after", "three")):
        ratio = middle(one["during"]["p99"] / one[phase]["p99"] for one in rounds)
        lines.append(f"  p99 during / {phase}, when {running} nodes share this machine: x {ratio:.2f}")
    return "\n".join(lines)


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("return", lambda: Return(arguments))
    print(json.dumps(bench.result, indent=1) if arguments.output == "json" else render(bench.result))
    errors = sum(one["errors"] for one in bench.result["rounds"])
    if errors:
        say(f"return: {errors} writes failed; the figures can't be trusted")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
