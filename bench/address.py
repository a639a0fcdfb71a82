#!/usr/bin/python3 -B
"""How long clients of the virtual address wait when one of three machines fails. The machines are those of the end-to-end tests, set up by
the manual with the package beside PATRONUSD; that needs root. Exit code: 0 if all goals are met, 3 if one is missed, 1 after an error."""

from __future__ import annotations

import argparse
import json
import os
import random
import sys
import time
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from statistics import median
from typing import Any, Callable

from address_floods import needless_reactions
from interruption import BenchError, run_to_end, say

GOAL_SECONDS = 5.0
ELECTION_SECONDS = 5.0  # the default
KINDS = ("HTTPS", "WebSocket", "Redis")
MISSED = 3


def lose_power(machine: Any) -> None:
    machine.switch_off()


def restart(machine: Any) -> None:
    machine.shut_down()


def kill_haproxy(machine: Any) -> None:
    machine.sh("systemctl kill --signal=KILL haproxy").check_returncode()


@dataclass(frozen=True)
class Failure:
    name: str
    cause: Callable[[Any], None]
    has_address: bool
    leads: bool
    goal: float = GOAL_SECONDS


FAILURES = (Failure("power lost: the address", lose_power, True, False),
            Failure("power lost: the address and the leader", lose_power, True, True, GOAL_SECONDS + ELECTION_SECONDS),
            Failure("power lost: the leader", lose_power, False, True, GOAL_SECONDS + ELECTION_SECONDS),
            Failure("power lost: neither", lose_power, False, False),
            Failure("HAProxy killed: the address", kill_haproxy, True, False),
            Failure("planned restart: the address and the leader", restart, True, True))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="of each failure (3)")
    parser.add_argument("--failover", choices=("standard", "fast"), default="standard", help="the cluster's setting (standard)")
    parser.add_argument("--flood-minutes", type=float, default=0, metavar="MINUTES",
                        help="instead of failures: flood the cluster, and count needless elections and moves of the address")
    parser.add_argument("--only", default="", help="the failures whose names contain this")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    arguments.failures = [failure for failure in FAILURES if arguments.only in failure.name]
    if arguments.rounds < 1 or not arguments.failures:
        parser.error("--rounds must be at least 1, and --only must be part of: " + "; ".join(failure.name for failure in FAILURES))
    return arguments


class Bench:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self._arguments = arguments
        self.rounds: dict[str, list[dict[str, float]]] = {}
        self.needless: dict[str, int] = {}

    def run(self) -> None:
        if os.geteuid() != 0:
            raise BenchError("machines out of namespaces need root")
        # As tests/e2e/run.py does. These folders go first, since some names of their modules exist here too.
        sys.path[:0] = sorted({str(path.parent) for path in (Path(__file__).resolve().parents[1] / "tests/e2e").glob("*/*.py")})
        try:
            with import_module("installation").Installation() as site:
                site.deploy()
                if self._arguments.failover == "fast":
                    site.use_fast_failover()
                if self._arguments.flood_minutes > 0:
                    self.needless = needless_reactions(site, self._arguments.flood_minutes)
                    return
                for failure in self._arguments.failures:
                    self.rounds[failure.name] = [self._measure(site, failure) for _ in range(self._arguments.rounds)]
        except AssertionError as error:
            raise BenchError(str(error)) from None

    def stop(self) -> None:
        """The machines have ended with run()."""

    @staticmethod
    def _measure(site: Any, failure: Failure) -> dict[str, float]:
        site.wait_until_whole()
        holder = site.holder()
        others = [name for name in site.machines.all if name != holder]
        name = holder if failure.has_address else others[0]
        site.make_leader(name if failure.leads else others[1])
        machine = site.machines[name]
        with site.traffic(site.log_in()) as traffic:
            time.sleep(random.uniform(1, 2))  # Checks and heartbeats come every second.
            failure.cause(machine)
            traffic.wait_until_all_work()
            if not machine.is_on:
                machine.switch_on()
            site.wait_until_whole()
            traffic.wait_until_all_work()
        traffic.check()
        waits = {kind: round(traffic.longest_wait(kind), 2) for kind in KINDS}
        found: dict[str, float] = {**waits, "failed_requests": len(traffic.failures("HTTPS"))}
        say(f"{failure.name}: {found}")
        return found


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("address", lambda: Bench(arguments))
    if arguments.flood_minutes > 0:
        lines = (f"{name.replace('_', ' ')}: {count}" for name, count in bench.needless.items())
        print(json.dumps(bench.needless) if arguments.output == "json" else "\n".join(lines))
        return MISSED if any(bench.needless.values()) else 0
    rounds = bench.rounds
    met = {failure.name: all(one[kind] <= failure.goal for one in rounds[failure.name] for kind in KINDS) for failure in arguments.failures}
    if arguments.output == "json":
        print(json.dumps({"rounds": rounds, "goal_met": met}))
    else:
        print(f"The longest wait of any client in seconds: median and worst of {arguments.rounds} rounds\n")
        print(f"| failure of the machine that has | {' | '.join(KINDS)} | failed HTTP requests | goal | met |\n{'|---' * 7}|")
        for failure in arguments.failures:
            waits = [[one[kind] for one in rounds[failure.name]] for kind in KINDS]
            cells = " | ".join(f"{median(seconds):.1f}, {max(seconds):.1f}" for seconds in waits)
            failed = sum(one["failed_requests"] for one in rounds[failure.name])
            print(f"| {failure.name} | {cells} | {failed} | {failure.goal:.0f} | {'yes' if met[failure.name] else 'no'} |")
    return 0 if all(met.values()) else MISSED


if __name__ == "__main__":
    sys.exit(main())
