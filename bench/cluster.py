#!/usr/bin/env python3
"""Three nodes of Patronus beside three of etcd, and beside one Redis, on the same machine in the same run."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import json
import os
import shutil
import time
from pathlib import Path
from typing import Any, Optional

import goals
import redis_clients
import report
from floor_cluster import WAYS, Floor
from interruption import BenchError, run_to_end, say
from load_generator import run_load
from machine import describe_machine, etcd_version, measure_disk, stolen_seconds
from patronus import Patronus
from systems import NODES, Cluster, Etcd

ROOT = Path(__file__).resolve().parent.parent
USUAL_SYSTEMS = ("patronus", "etcd", "redis", "floor")
SYSTEMS = ("patronus", "etcd", "redis", *WAYS)
OPS = ("write", "insert", "read")
# New keys fill the state, whose size is limited. So only this many clients write them, and they use all nodes.
INSERTING_CLIENTS = 64
GRPC_SETTING = "PATRONUS_ETCD_ADDR"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", type=Path, default=ROOT / "build-release", help="where the binaries are (build-release)")
    parser.add_argument("--patronusd", default=os.environ.get("PATRONUSD"), help="another binary than BUILD/patronusd (PATRONUSD)")
    parser.add_argument("--before", metavar="BINARY", help="an earlier patronusd, to compare with in the same run")
    parser.add_argument("--etcd", default="etcd", help="the etcd to compare with")
    parser.add_argument("--systems", default=",".join(USUAL_SYSTEMS), help=f"some of {', '.join(SYSTEMS)} (%(default)s)")
    parser.add_argument("--clients", default="1,64,256", help="numbers of clients (1,64,256)")
    parser.add_argument("--ops", default=",".join(OPS),
                        help="some of %(default)s; insert: writes of new keys, by 64 clients")
    parser.add_argument("--seconds", type=float, default=3, help="measured time of a run (3)")
    parser.add_argument("--warmup", type=float, default=0.5, help="before it, not measured (0.5)")
    parser.add_argument("--rounds", type=int, default=3, help="the median of so many is shown (3)")
    parser.add_argument("--keys", type=int, default=10_000, help="size of the keyspace (10000)")
    parser.add_argument("--seed", type=int, default=1, help="of the choice of keys (1)")
    parser.add_argument("--json", type=Path, metavar="FILE", help="every run and figure as JSON")
    parser.add_argument("--keep", action="store_true", help="keep data and logs")
    parser.add_argument("--patronus-env", action="append", default=[], metavar="KEY=VALUE",
                        help="for our nodes; {id}, {data} and {port} are replaced; may be repeated")
    parser.add_argument("--patronus-login", metavar="EMAIL:PASSWORD", help="log in as this user instead of one made for the run")
    parser.add_argument("--patronus-header", action="append", default=[], metavar="LINE",
                        help="header for every request to our nodes; may be repeated")
    arguments = parser.parse_args()
    arguments.systems = arguments.systems.split(",")
    arguments.ops = arguments.ops.split(",")
    arguments.clients = [int(text) for text in arguments.clients.split(",")]
    if not set(arguments.systems) <= set(SYSTEMS) or not set(arguments.ops) <= set(OPS):
        parser.error(f"--systems knows {', '.join(SYSTEMS)}; --ops knows {', '.join(OPS)}")
    if arguments.rounds < 1:
        parser.error("--rounds must be at least 1")
    return arguments


def find(path: str, remedy: str) -> str:
    found = shutil.which(path)
    if not found:
        raise BenchError(f"{path} is missing: {remedy}")
    return found


class Bench:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        build = arguments.build_dir.resolve()
        self.load = find(str(build / "patronus-load"), "run `make bench` (cmake with -DPATRONUS_BENCH=ON)")
        self.disk = find(str(build / "patronus-disk"), "run `make bench` (cmake with -DPATRONUS_BENCH=ON)")
        self.directory = build / f"bench-run-{os.getpid()}"
        self.clusters: dict[str, Cluster] = {}
        self.result: dict[str, Any] = {"runs": [], "redis": [], "disk": [], "disk_at_once": [], "memory": {}, "notes": []}
        self.columns = self.pick_columns()
        self.redis: Optional[redis_clients.RedisComparison] = None
        self.build_clusters(build)
        self.next_new_key = {name: arguments.keys for name in self.clusters}

    def pick_columns(self) -> list[str]:
        columns = []
        if "patronus" in self.arguments.systems:
            columns += ["patronus", "patronus-leader", "patronus-grpc"]
        if self.arguments.before:
            columns += ["before"]
        columns += [way for way in WAYS if way in self.arguments.systems]
        if "etcd" in self.arguments.systems:
            columns += ["etcd-json", "etcd-grpc"]
        return columns

    def build_clusters(self, build: Path) -> None:
        arguments = self.arguments
        if "patronus" in arguments.systems:
            binary = find(arguments.patronusd or str(build / "patronusd"), "run `make`")
            settings = [GRPC_SETTING + "=127.0.0.1:{port}", *([redis_clients.SETTING] if "redis" in arguments.systems else []),
                        *arguments.patronus_env]
            self.clusters["patronus"] = Patronus(binary, self.directory / "patronus", settings,
                                                 arguments.patronus_login, arguments.patronus_header)
        if arguments.before:
            self.clusters["before"] = Patronus(find(arguments.before, "--before wants a patronusd"), self.directory / "before",
                                               arguments.patronus_env)
        for way in WAYS.keys() & arguments.systems:
            self.clusters[way] = Floor(find(str(build / "patronus-floor"), "run `make bench`"), self.directory / way, WAYS[way])
        if "etcd" in arguments.systems:
            binary = find(arguments.etcd, "run `deploy/deps.sh bench`")
            self.clusters["etcd"] = Etcd(binary, self.directory / "etcd")
        if "redis" in arguments.systems:
            redis = redis_clients.Redis(redis_clients.find_programs(), self.directory / "redis")
            self.clusters["redis"] = redis
            patronus = self.clusters.get("patronus")
            self.redis = redis_clients.RedisComparison(redis, patronus if isinstance(patronus, Patronus) else None,
                                                       self.clusters.get("floor"), arguments.seconds)

    def describe(self) -> dict[str, Any]:
        arguments = self.arguments
        about = describe_machine(self.directory) | {
            "keys": arguments.keys, "seconds": arguments.seconds, "warmup": arguments.warmup,
            "rounds": arguments.rounds, "clients": arguments.clients, "ops": arguments.ops, "seed": arguments.seed,
            "systems": arguments.systems}
        if "etcd" in self.clusters:
            about["etcd_version"] = etcd_version(self.clusters["etcd"].nodes[0].command[0])
        return about

    def loads(self) -> list[tuple[str, int, str]]:
        """Each operation with its number of clients and its column, in the order of the columns."""
        return [(op, clients, column) for op in self.arguments.ops
                for clients in ([INSERTING_CLIENTS] if op == "insert" else self.arguments.clients)
                for column in self.columns if op != "insert" or column not in ("patronus-leader", *WAYS)]

    def count_runs(self) -> int:
        return len(self.loads()) * self.arguments.rounds

    def run(self) -> None:
        self.directory.mkdir(exist_ok=True)
        self.result["about"] = self.describe()
        self.start()
        for name in self.clusters.keys() - {"redis", *WAYS}:
            self.preload(name, "etcd-json" if name == "etcd" else "patronus", self.clusters[name].addresses)
        if "patronus" in self.clusters:
            self.preload("patronus", "etcd-grpc", self.grpc_addresses())
        total = self.count_runs()
        done = 0
        for round_number in range(self.arguments.rounds):
            self.measure_disk()
            # The first column may have a quieter disk, so each round begins with another one.
            for op, clients, column in self.loads():
                done += 1
                self.measure(round_number, op, clients, column, f"{done}/{total}")
            self.columns = self.columns[1:] + self.columns[:1]
            if self.redis is not None:
                self.result["redis"] += self.redis.run_round(say)
        self.measure_disk()
        for name, cluster in self.clusters.items():
            self.result["memory"][name]["after_load"] = cluster.rss_mb()

    def start(self) -> None:
        minutes = self.count_runs() * (self.arguments.seconds + self.arguments.warmup + 0.4) / 60
        say(f"{self.count_runs()} runs, about {minutes:.1f} minutes")
        for name, cluster in self.clusters.items():
            say(f"starting three nodes of {name}")
            cluster.start()
        # The nodes may still be busy with starting, and keep the memory of the login's hash for ten seconds. Nothing
        # signals the end of that.
        time.sleep(12)
        for name, cluster in self.clusters.items():
            self.result["memory"][name] = {"at_rest": cluster.rss_mb()}

    def grpc_addresses(self) -> list[str]:
        return [node.environment[GRPC_SETTING] for node in self.clusters["patronus"].nodes]

    def preload(self, name: str, protocol: str, addresses: list[str]) -> None:
        say(f"filling {name} with {self.arguments.keys:,} keys")
        outcome = self.run_load(f"{protocol}-write", self.clusters[name], addresses, ["--clients", "64", "--each-key-once"], 120)
        if outcome["total_requests"] != self.arguments.keys or outcome["objections"]:
            raise BenchError(f"{name} could not be filled: {outcome['errors_by_status']} {outcome['objections']}")
        if outcome["errors"]:
            self.result["notes"].append(f"errors: while {name} was filled: {outcome['errors_by_status']}")

    def run_load(self, workload: str, cluster: Cluster, addresses: list[str], extra: list[str],
                 limit: float) -> dict[str, Any]:
        return run_load(self.load, workload, cluster, addresses, ["--keys", str(self.arguments.keys), *extra], limit)

    def measure(self, round_number: int, op: str, clients: int, column: str, progress: str) -> None:
        arguments = self.arguments
        name = column.split("-")[0]
        cluster = self.clusters[name]
        # Rotate the nodes each round, so that a single client doesn't always use the same one, perhaps the leader.
        turn = round_number % len(cluster.addresses)
        addresses = self.grpc_addresses() if column == "patronus-grpc" else cluster.addresses
        addresses = addresses[turn:] + addresses[:turn]
        if column == "patronus-leader":
            addresses = [cluster.leader()]
        revision = cluster.revision() if isinstance(cluster, Etcd) else 0
        before = {each: one.cpu_seconds() for each, one in self.clusters.items()}
        began, stolen = time.monotonic(), stolen_seconds()
        extra = ["--clients", str(clients), "--seconds", str(arguments.seconds), "--warmup", str(arguments.warmup),
                 "--seed", str(arguments.seed + round_number)]
        if op == "insert":
            extra += ["--new-keys", str(self.next_new_key[name])]
        if isinstance(cluster, Floor):
            extra.append("--no-verify")  # It keeps no values.
        protocol = "etcd-grpc" if column == "patronus-grpc" else column if name == "etcd" else "patronus"
        outcome = self.run_load(f"{protocol}-{'read' if op == 'read' else 'write'}", cluster, addresses, extra,
                                arguments.seconds + arguments.warmup + 60)
        if op == "insert":
            self.next_new_key[name] += outcome["total_requests"] + outcome["errors"]
        elapsed = time.monotonic() - began
        used = {each: [b - a for a, b in zip(before[each], one.cpu_seconds())] for each, one in self.clusters.items()}
        if isinstance(cluster, Etcd) and op != "read":
            self.check_revision(outcome, cluster.revision() - revision)
        asked = max(1, outcome["total_requests"] + outcome["verified_keys"])
        outcome |= {"round": round_number, "op": op, "column": column, "node_cpu_seconds": used[name],
                    "steal_share": (stolen_seconds() - stolen) / elapsed,
                    "cpu_us_per_request": 1e6 * sum(used[name]) / asked,
                    "idle_cpu_share": {each: sum(cpu) / elapsed for each, cpu in used.items() if each != name}}
        self.result["runs"].append(outcome)
        say(f"{progress} {op:6} {clients:3} clients {report.LABELS[column]:22} {outcome['requests_per_s']:9,.0f}/s "
            f"p50 {outcome['latency_us']['p50']:8,.0f} us  p99 {outcome['latency_us']['p99']:8,.0f} us"
            f"{self.complaint(outcome)}")
        time.sleep(0.2)  # Work that a system does after its answers must not slow down the next one.

    @staticmethod
    def check_revision(outcome: dict[str, Any], advanced: int) -> None:
        """Checks that the revision rose for every acknowledged write, and for no write that was never sent."""
        acknowledged = outcome["total_requests"]
        if not acknowledged <= advanced <= acknowledged + outcome["errors"]:
            outcome["objections"].append(f"{acknowledged} writes acknowledged, but the revision rose by {advanced}")

    @staticmethod
    def complaint(outcome: dict[str, Any]) -> str:
        parts = [str(outcome["errors_by_status"])] if outcome["errors"] else []
        return "".join("  " + part for part in parts + outcome["objections"])

    def measure_disk(self) -> None:
        """One process that syncs, then as many at once as a cluster has nodes on this disk."""
        self.result["disk"] += measure_disk(self.disk, self.directory)
        self.result["disk_at_once"] += measure_disk(self.disk, self.directory, NODES)

    def note_failures(self) -> bool:
        """Returns True if the results can be trusted."""
        trusted = True
        for run in self.result["runs"]:
            where = f"{run['op']}, {run['clients']} clients, {report.LABELS[run['column']]}, round {run['round'] + 1}"
            for objection in run["objections"]:
                trusted = False
                self.result["notes"].append(f"WRONG RESULT: {where}: {objection}")
            if run["requests"] == 0:
                trusted = False
                self.result["notes"].append(f"NO SUCCESS: {where}: {run['errors_by_status']}")
            elif run["errors"]:
                self.result["notes"].append(f"errors: {where}: {run['errors_by_status']}")
        return trusted

    def stop(self) -> None:
        for cluster in self.clusters.values():
            cluster.stop()
        if self.arguments.keep:
            say(f"data and logs are in {self.directory}")
        else:
            shutil.rmtree(self.directory, ignore_errors=True)


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("bench", lambda: Bench(arguments))
    trusted = bench.note_failures()
    print(report.render(bench.result))
    print(goals.render(bench.result))
    if arguments.json:
        arguments.json.write_text(json.dumps(bench.result, indent=1) + "\n")
    return 0 if trusted else 1


if __name__ == "__main__":
    sys.exit(main())
