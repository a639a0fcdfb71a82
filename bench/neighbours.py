#!/usr/bin/python3 -B
"""A quiet application writes, renews a lease and logs in, while another does its worst on the same three nodes. Then every route,
method and command is sent at its largest, to compare its CPU time with the work that the node has counted.
With --memory-mib the quota is nearly full and a node is down during each flood; then that node returns, and all are restarted.
Exit code: 0 if there was no election, restart or failed request of the quiet one, and no node exceeded its memory; 1 otherwise."""

from __future__ import annotations

import argparse
import dataclasses
import http.client
import itertools
import json
import multiprocessing
import os
import shutil
import subprocess
import sys
import threading
import time
from typing import Any, Callable, Optional

from interruption import BenchError, run_to_end, say
from patronus import ROOT, find_binary
from sharing.clients import API, SharedCluster, command
from sharing.etcd_floods import ETCD_FLOODS
from sharing.floods import FLOODS as COMMON_FLOODS, MIB, Flood, Greedy
from sharing.memory_watcher import MemoryWatcher, fill_quota, return_and_restart, settled_status, take_one_down
from sharing.redis_floods import REDIS_FLOODS
from sharing.work_ratios import measure_ratios, print_ratios
from systems import end_with_parent

FLOODS = COMMON_FLOODS | REDIS_FLOODS | ETCD_FLOODS
PARTS = [*FLOODS, "mix", "small", "ratios"]
# The applications of the mix, with their floods. Together they fit a quota of 64 MiB.
MIX = {"large": ("long-sets", "long-gets"), "ranks": ("copies",), "jobs": ("queues", "subscribers"), "lua": ("large-scripts",),
       "web": ("http-writes", "http-reads"), "kube": ("grpc-writes", "http-watchers")}
# Connections and commands that each has under way. In the first row the quiet client is one of 64 of its own application.
SMALL = {"one of 64 equal clients": (63, 1), "beside 200 connections": (200, 1), "beside 200 pipelines of 16": (200, 16)}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, metavar="PART", help=", ".join(PARTS))
    parser.add_argument("--cases", default="", metavar="REGEX", help="of the ratios, only those with such a name")
    parser.add_argument("--seconds", type=float, default=10, help="of each flood (10)")
    parser.add_argument("--mix-seconds", type=float, default=60, help="of the mix, in which six applications flood at once (60)")
    parser.add_argument("--memory-mib", type=int, default=0, help="the limit of each node, at which it is killed (none)")
    parser.add_argument("--quota-mib", type=int, default=0, help="the cluster's quota (the default one)")
    parser.add_argument("--failover", choices=("standard", "fast"), default="standard", help="the nodes' setting (standard)")
    parser.add_argument("--connections", type=int, default=200, help="of the greedy application (200)")
    parser.add_argument("--restore-mib", type=int, default=2048, help="the size of the restored state (2048)")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    return parser.parse_args()


class Quiet:
    """Each kind of request has its own thread, and goes to the nodes in turn."""

    def __init__(self, cluster: SharedCluster, token: str) -> None:
        self.waits: list[tuple[float, str]] = []  # with the kind of request
        self.failures: list[str] = []
        self.is_over = threading.Event()
        redis = [cluster.redis(token, node) for node in range(3)]
        lease = cluster.http(token).do("POST", API + "/leases", {"ttl_seconds": 10})["id"]
        login = {"email": "quiet@example.org", "password": cluster.password}
        cluster.admin("POST", "/users", login | {"name": "Quiet", "role": "viewer"})
        self.threads = [threading.Thread(target=self.repeat, args=one, daemon=True) for one in (
            ("INCR", 0.02, lambda node: redis[node].do("INCR", "n")),
            ("PUT", 0.1, lambda node: cluster.http(token, node).do("PUT", API + "/state/quiet/k", b"v")),
            ("lease", 0.1, lambda node: cluster.http(token, node).do("POST", f"{API}/leases/{lease}")),
            ("login", 2, lambda node: cluster.http("", node).do("POST", API + "/auth/login", login)))]

    def repeat(self, kind: str, pause: float, ask: Callable[[int], object]) -> None:
        for node in itertools.cycle(range(3)):
            began = time.monotonic()
            try:
                ask(node)
            except (BenchError, OSError, http.client.HTTPException) as error:
                self.failures.append(str(error))
            self.waits.append((time.monotonic() - began, kind))
            if self.is_over.wait(pause):
                return

    def live_beside(self, floods: list[Flood]) -> str:
        """Each flood gets a process of its own, so that its threads don't delay these."""
        def run(flood: Flood, told: Any) -> None:
            end_with_parent()
            if len(floods) > 1:
                os.nice(10)  # So many clients would otherwise take the processors from the nodes.
            told.send(flood())

        running = []
        for flood in floods:
            heard, told = multiprocessing.Pipe(duplex=False)
            running.append((multiprocessing.get_context("fork").Process(target=run, args=(flood, told)), heard))
            running[-1][0].start()
            told.close()
        for thread in self.threads:
            thread.start()
        try:
            return "; ".join(heard.recv() for _, heard in running)
        except EOFError:
            raise BenchError("the greedy application has failed") from None
        finally:
            for process, _ in running:
                process.kill()
                process.join()
            self.is_over.set()
            for thread in self.threads:
                thread.join()


class Neighbours:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.binary = find_binary("patronusd", "PATRONUSD")
        self.directory = ROOT / "build" / f"neighbours-run-{os.getpid()}"
        self.cluster: Optional[SharedCluster] = None
        self.watcher: Optional[MemoryWatcher] = None
        self.results: dict[str, Any] = {"floods": {}, "small": {}, "ratios": []}

    def new_cluster(self, nodes: int = 3) -> SharedCluster:
        self.stop()
        limit = self.arguments.memory_mib
        settings = [f"PATRONUS_FAILOVER={self.arguments.failover}", *([f"PATRONUS_MEMORY_LIMIT={limit}MiB"] if limit else [])]
        self.cluster = SharedCluster(self.binary, self.directory, nodes, settings)
        self.cluster.start()
        return self.cluster

    def new_greedy(self) -> Greedy:
        cluster, given = self.new_cluster(), self.arguments
        return Greedy(cluster, cluster.application("greedy"), given.connections, given.seconds, given.restore_mib)

    def largest_command(self) -> float:
        greedy = self.new_greedy()
        greedy.scores(400_000)
        client = greedy.cluster.redis(greedy.token)
        began = time.monotonic()
        # In a transaction it takes one entry. By itself it would run in steps, between which others are served.
        if error := client.send(command("MULTI") + command("ZREMRANGEBYRANK", "scores", 0, 99_999) + command("EXEC")):
            raise BenchError(error.decode())
        return time.monotonic() - began

    def mix(self, like: Greedy) -> list[Flood]:
        floods = []
        for application, names in MIX.items():
            greedy = dataclasses.replace(like, name=application, token=like.cluster.application(application),
                                         connections=like.connections // 10, seconds=self.arguments.mix_seconds)
            floods += [FLOODS[name](greedy) for name in names]
        return floods

    def flood(self, name: str) -> dict[str, Any]:
        greedy = self.new_greedy()
        cluster, is_tight = greedy.cluster, self.arguments.memory_mib > 0
        if self.arguments.quota_mib:
            cluster.admin("PATCH", "/cluster/config", {"quota_bytes": self.arguments.quota_mib * MIB})
        if is_tight:
            status = settled_status(cluster, self.arguments.memory_mib * MIB)
            greedy.scale = status["state_quota_bytes"] / status.get("configured_quota_bytes", status["state_quota_bytes"])
        self.watcher = MemoryWatcher(cluster, self.arguments.memory_mib * MIB)
        floods = self.mix(greedy) if name == "mix" else [FLOODS[name](greedy)]
        if is_tight:
            if name != "restore":
                fill_quota(cluster, self.arguments.memory_mib * MIB)
            take_one_down(cluster)
        term = cluster.admin("GET", "/cluster/status")["term"]
        quiet = Quiet(cluster, cluster.application("quiet"))
        try:
            done = quiet.live_beside(floods)
        finally:
            for node in cluster.nodes[:cluster.serving]:
                node.check()
        longest, kind = max(quiet.waits)
        row = {"longest_seconds": round(longest, 3), "longest_request": kind, "requests": len(quiet.waits), "failures": quiet.failures,
               "greedy": done,
               "elections": cluster.admin("GET", "/cluster/status")["term"] - term,
               "restarts": sum(node.log.read_text().count('"event":"start"') - 1 for node in cluster.nodes)}
        if is_tight:
            return_and_restart(cluster)
        return row | {"memory": self.watcher.stop()}

    def small(self, connections: int, depth: int) -> dict[str, float]:
        cluster = self.new_cluster()
        leader = cluster.addresses.index(cluster.leader())
        token = cluster.application("quiet")
        client = cluster.redis(token, leader)
        words = ["redis-benchmark", "-p", cluster.address("REDIS", leader).split(":")[1], "-c", str(connections), "-P", str(depth),
                 "-a", token if connections < 64 else cluster.application("greedy"), "-n", "100000000", "INCR", "n"]
        waits = []
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=end_with_parent) as load:
            try:
                time.sleep(1)
                end = time.monotonic() + self.arguments.seconds
                while (began := time.monotonic()) < end:
                    client.do("INCR", "own")
                    waits.append(time.monotonic() - began)
                if load.poll() is not None:
                    raise BenchError("redis-benchmark has ended early")
            finally:
                load.kill()
        done = int(cluster.admin("GET", f"/state/{'quiet' if connections < 64 else 'greedy'}/n"))
        return {"p99_ms": 1000 * sorted(waits)[len(waits) * 99 // 100], "others_per_second": done / (self.arguments.seconds + 1)}

    def run(self) -> None:
        if {*FLOODS, "mix"} & set(self.arguments.only):
            self.results["largest_command_seconds"] = self.largest_command()
        for part in (one for one in PARTS if one in self.arguments.only):
            say(part)
            if part == "small":
                self.results["small"] = {name: self.small(*load) for name, load in SMALL.items()}
            elif part == "ratios":
                self.results["ratios"] = measure_ratios(self.new_cluster, self.arguments.cases)
            else:
                row = self.results["floods"][part] = self.flood(part)
                say(f"  {row['greedy']}; the longest wait was {row['longest_seconds']} s, {len(row['failures'])} failed; {fullest(row)}")

    def stop(self) -> None:
        if self.watcher:
            self.watcher.stop()
        for node in self.cluster.nodes if self.cluster else []:
            if node.alive():
                node.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


def fullest(row: dict[str, Any]) -> dict[str, Any]:
    return dict(max(row["memory"].values(), key=lambda node: int(node["peak_mib"])))


def print_table(results: dict[str, Any]) -> None:
    print_ratios(results["ratios"])
    if results["floods"]:
        largest = results["largest_command_seconds"]
        print(f"\nThe largest command alone takes {largest:.2f} s. No wait should be longer than four of them.")
        print("flood            longest wait  commands  of     requests  failed  elections  restarts  peak MiB  in pools  "
              "the greedy application")
        for name, row in results["floods"].items():
            print(f"{name:16} {row['longest_seconds']:10.2f} s {row['longest_seconds'] / largest:9.1f}  {row['longest_request']:5} "
                  f"{row['requests']:9} {len(row['failures']):7} {row['elections']:10} {row['restarts']:9} {fullest(row)['peak_mib']:9} "
                  f"{fullest(row)['in_pools']:9.0%}  {row['greedy']}")
            for failure in row["failures"][:3]:
                print(f"    {failure}")
    for name, row in results["small"].items():
        print(f"p99 of INCR, {name + ':':28} {row['p99_ms']:6.1f} ms; the others do {row['others_per_second']:,.0f} a second")


def main() -> int:
    arguments = parse_arguments()
    results = run_to_end("neighbours", lambda: Neighbours(arguments)).results
    if arguments.output == "json":
        print(json.dumps(results, indent=2))
    else:
        print_table(results)
    is_harmed = any(row["failures"] or row["elections"] or row["restarts"] for row in results["floods"].values())
    return 1 if is_harmed or any(row["error"] for row in results["ratios"]) else 0


if __name__ == "__main__":
    sys.exit(main())
