#!/usr/bin/python3 -B
"""Times every Redis command beside Valkey, and every method of etcd beside etcd, on small and on large data. For routes and
patronusctl, which have no peer, it shows the growth at ten times the size. The worst ratios come last."""

from __future__ import annotations

import argparse
import dataclasses
import functools
import json
import os
import re
import shutil
from pathlib import Path

from interruption import BenchError, run_to_end, say
from patronus import ROOT, find_binary
from redis_clients import Redis, find_valkey
from sharing.clients import SharedCluster
from sharing.work_of_etcd import EtcdCases
from sharing.work_of_routes import RouteCases
from sweeps.redis_shapes import SHAPES, SIZES
from sweeps.redis_sweep import Server, sweep
from sweeps.requests import COMMANDS, EtcdPeer, cpu_of, time_of
from sweeps.rows import Row, render
from systems import Cluster, Etcd

TABLES = {"redis": ("Redis commands: the leader's CPU time", "Valkey"), "etcd": ("etcd's methods: the leader's CPU time", "etcd"),
          "routes": ("routes: a node's CPU time", "at a tenth"), "patronusctl": ("patronusctl: time until it ends", "at a tenth")}
# Shares of the largest requests.
ETCD_SCALES = {"small": 0.001, "large": 0.1}
# etcd runs without logins, has no Watch in its health service, and compacts and defragments its files.
NOT_COMPARABLE = "(?i)authenticate|Health/Watch|compact|defragment"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=list(TABLES), default=list(TABLES), metavar="PART", help=", ".join(TABLES))
    parser.add_argument("--cases", default="", metavar="REGEX", help="only those with such a name")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    return parser.parse_args()


class Wide:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.binary = find_binary("patronusd", "PATRONUSD")
        self.directory = ROOT / "build" / f"wide-run-{os.getpid()}"
        self.clusters: list[Cluster] = []
        self.rows: dict[str, list[Row]] = {part: [] for part in TABLES}

    def chosen(self, part: str, names: list[str]) -> list[str]:
        return [name for name in names if part in self.arguments.only and re.search(self.arguments.cases, name)]

    def start(self, cluster: Cluster) -> None:
        self.clusters.append(cluster)
        cluster.start()

    def new_cluster(self, nodes: int) -> SharedCluster:
        self.stop()
        ours = SharedCluster(self.binary, self.directory / "patronus", nodes)
        self.start(ours)
        return ours

    def sweep_redis(self, shapes: list[str]) -> None:
        ours = self.new_cluster(3)
        token, leader = ours.application("app"), ours.addresses.index(ours.leader())
        valkey = Redis(find_valkey(), self.directory / "valkey", "--requirepass", token)
        self.start(valkey)
        servers = Server(ours.nodes[leader], ours.address("REDIS", leader), token), Server(valkey.nodes[0], valkey.addresses[0], token)
        for size in SIZES:
            say(f"Redis commands, {size.name}")
            self.rows["redis"] += sweep(*servers, size, shapes)

    def sweep_etcd(self, names: list[str]) -> None:
        for size, scale in ETCD_SCALES.items():
            say(f"etcd's methods, {size}")
            ours = self.new_cluster(3)
            etcd = Etcd(shutil.which("etcd") or "etcd", self.directory / "etcd")
            for node in etcd.nodes:
                node.command += ["--max-txn-ops", "10000"]
            self.start(etcd)
            ours.first = ours.addresses.index(ours.leader())
            sides = ((ours.node_at(ours.leader()), EtcdCases(ours, scale)),
                     (etcd.node_at(etcd.leader()), EtcdCases(EtcdPeer(etcd), scale)))
            for name in names:
                self.rows["etcd"].append(Row(f"{name} ({size})", *(cpu_of(node, functools.partial(cases.prepare, name))
                                                                   for node, cases in sides)))

    def sweep_growth(self, routes: list[str], commands: list[str]) -> None:
        times: dict[str, list[float]] = {name: [] for name in routes + commands}
        for scale in (1, 0.1):
            say(f"routes and patronusctl, at {scale:.0%} of the limits")
            ours = self.new_cluster(1)
            cases = RouteCases(ours, scale)
            for words in commands:
                times[words].append(time_of(ours, str(Path(self.binary).with_name("patronusctl")), words, self.directory))
            for name in routes:
                try:
                    times[name].append(cpu_of(ours.nodes[0], functools.partial(cases.prepare, name)))
                except BenchError as error:
                    say(f"  {name} can't be repeated: {error}")
        for part, names in (("routes", routes), ("patronusctl", commands)):
            self.rows[part] = [Row(name, *times[name]) for name in names if len(times[name]) == 2]

    def run(self) -> None:
        if shapes := self.chosen("redis", SHAPES):
            self.sweep_redis(shapes)
        if names := self.chosen("etcd", [name for name in EtcdCases.names() if not re.search(NOT_COMPARABLE, name)]):
            self.sweep_etcd(names)
        routes, commands = self.chosen("routes", RouteCases.names()), self.chosen("patronusctl", list(COMMANDS))
        if routes or commands:
            self.sweep_growth(routes, commands)

    def stop(self) -> None:
        while self.clusters:
            self.clusters.pop().stop()
        shutil.rmtree(self.directory, ignore_errors=True)


def main() -> None:
    arguments = parse_arguments()
    measured = {part: rows for part, rows in run_to_end("wide", lambda: Wide(arguments)).rows.items() if rows}
    if arguments.output == "json":
        print(json.dumps({part: [dataclasses.asdict(row) for row in rows] for part, rows in measured.items()}, indent=1))
    else:
        print("\n\n".join(render(*TABLES[part], rows) for part, rows in measured.items()))


if __name__ == "__main__":
    main()
