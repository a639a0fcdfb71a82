#!/usr/bin/env python3
"""What probing costs a node: the CPU time of three nodes without sites, then with many endpoints that are probed once a
second, all answered by one process. Exit code: 0 if the budget of a twentieth of a core is kept, 1 if not or if it could
not be measured. With --sites it compares networks of these sizes instead:
each site has two lines and a policy to one hub."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import base64
import functools
import hashlib
import hmac
import json
import multiprocessing
import os
import select
import shutil
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from interruption import BenchError, run_to_end, say
from machine import describe_machine
from patronus import JSON_BODY, ROOT, Patronus, find_binary
from site_agents import run_agents
from systems import end_with_parent

BUDGET_PERCENT = 5.0
ENDPOINTS_A_SITE = 8
SETTLE_SECONDS = 12
HEAD_BYTES, CODE_BYTES, PROBE_BYTES, KIND_AT, SITE_AT, ANSWER = 72, 16, 88, 5, 8, 2
LABEL = b"patronus probe 1 from site to node"
PATH_PROBE_BYTES, INNER_AT, PATH_ANSWER, ANSWERED = 305, 201, 4, 1
PATH_LABEL = b"patronus probe 1 of a path, from site to node"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--endpoints", type=int, default=1000, help="that are probed, each once a second (1000)")
    parser.add_argument("--seconds", type=int, help="measured, without sites and with them (20; with --sites 10)")
    parser.add_argument("--sites", type=int, nargs="+", metavar="N", help="such as 500 5000: the CPU and memory with so many sites")
    parser.add_argument("--agents", action="store_true", help="with --sites: each site has an agent that waits for its plan")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    if arguments.seconds is None:
        arguments.seconds = 10 if arguments.sites else 20
    if min(arguments.endpoints, arguments.seconds, *(arguments.sites or [])) < 1:
        parser.error("--endpoints, --sites and --seconds must be at least 1")
    return arguments


def respond(doors: list[socket.socket], keys: dict[bytes, bytes]) -> None:
    """A responder for many sites. It answers without any checks, since only the nodes are measured. It also answers for the
    second site of a path, which takes 10 ms from the first line and 10 ms more from each further one."""
    end_with_parent()
    padded = {site.ljust(32, b"\0"): key for site, key in keys.items()}

    def answer(datagram: bytes, kind: int, label: bytes, fields: bytes = b"") -> bytes:
        said = datagram[:KIND_AT] + bytes([kind]) + datagram[KIND_AT + 1:HEAD_BYTES] + fields
        return said + hmac.digest(padded.get(datagram[SITE_AT:SITE_AT + 32], b""), label + said, hashlib.sha256)[:CODE_BYTES]

    while True:
        for door in select.select(doors, [], [])[0]:
            datagram, node = door.recvfrom(512)
            if len(datagram) == PROBE_BYTES:
                door.sendto(answer(datagram, ANSWER, LABEL), node)
            elif len(datagram) == PATH_PROBE_BYTES:
                fields = struct.pack("<BI", ANSWERED, 10_000 * (doors.index(door) + 1)) + answer(datagram[INNER_AT:], ANSWER, LABEL)
                door.sendto(answer(datagram, PATH_ANSWER, PATH_LABEL, fields), node)


class Probes:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"probes-run-{os.getpid()}"
        self.cluster = Patronus(find_binary("patronusd", "PATRONUSD"), self.directory / "patronus")
        self.doors = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(ENDPOINTS_A_SITE)]
        for door in self.doors:
            door.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
            door.bind(("127.0.0.1", 0))
        self.processes: list[Any] = []
        self.result: dict[str, Any] = {}

    def run(self) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        say("starting three nodes of patronus")
        self.cluster.start()
        self.result["about"] = describe_machine(self.directory) | {
            "endpoints": self.arguments.endpoints, "seconds": self.arguments.seconds}
        say("measuring them without sites")
        idle = self.measure()
        say(f"making {self.arguments.endpoints} endpoints")
        self.fork(respond, self.doors, self.make_sites())
        self.wait_all_reachable()
        time.sleep(SETTLE_SECONDS)  # until the first verdicts are in the log and histories begin to fill
        say("measuring them with sites")
        busy = self.measure()
        self.result["nodes"] = [
            {"node": node.name, "leads": address == self.cluster.leader(), "idle_percent": idle[node.name]["percent"],
             "probing_percent": busy[node.name]["percent"],
             "cost_percent": busy[node.name]["percent"] - idle[node.name]["percent"],
             "probes_per_second": busy[node.name]["sent"], "answers_per_second": busy[node.name]["answers"],
             "lost_per_second": busy[node.name]["lost"], "rss_bytes": busy[node.name]["rss"]}
            for node, address in zip(self.cluster.nodes, self.cluster.addresses)]

    def fork(self, target: Callable[..., None], *arguments: Any) -> None:
        process = multiprocessing.get_context("fork").Process(target=target, args=arguments, daemon=True)
        process.start()
        self.processes.append(process)

    def lines(self, count: int) -> list[dict[str, Any]]:
        return [{"address": f"127.0.0.1:{door.getsockname()[1]}", "interface_type": "fiber", "cost_per_gb": 0}
                for door in self.doors[:count]]

    def key_of(self, address: str, site: str) -> bytes:
        key = self.ask(address, "GET", f"/api/v1/sites/{site}/probe-key")["key"]
        return base64.urlsafe_b64decode(key + "=" * (-len(key) % 4))

    def ask(self, address: str, method: str, path: str, body: Any = None) -> Any:
        answer = self.cluster.ask(address, method, path, json.dumps(body).encode() if body else None,
                                  JSON_BODY | {"Authorization": f"Bearer {self.cluster.token}"})
        if answer is None or answer.status not in (200, 201):
            raise BenchError(f"{method} {path}: {answer}")
        return answer.json()

    def make_sites(self) -> dict[bytes, bytes]:
        leader = self.cluster.leader()
        keys = {}
        left = self.arguments.endpoints
        while left > 0:
            endpoints = self.lines(left)
            left -= len(endpoints)
            site = self.ask(leader, "POST", "/api/v1/sites", {"name": f"site {left}", "endpoints": endpoints})["id"]
            keys[site.encode()] = self.key_of(leader, site)
        return keys

    def metrics(self, address: str) -> dict[str, float]:
        answer = self.cluster.ask(address, "GET", "/metrics")
        if answer is None or answer.status != 200:
            raise BenchError(f"GET /metrics: {answer}")
        lines = (line.rsplit(" ", 1) for line in answer.body.decode().splitlines() if line and line[0] != "#")
        return {words[0]: float(words[1]) for words in lines}

    def wait_all_reachable(self) -> None:
        deadline = time.monotonic() + 60
        while any(self.metrics(address)["patronus_endpoints_reachable"] < self.arguments.endpoints
                  for address in self.cluster.addresses):
            if time.monotonic() > deadline:
                raise BenchError("not all endpoints are reached within a minute")
            time.sleep(0.5)

    def measure(self) -> dict[str, dict[str, float]]:
        def read() -> list[tuple[float, float, dict[str, float]]]:
            return [(time.monotonic(), node.cpu_seconds(), self.metrics(address))
                    for node, address in zip(self.cluster.nodes, self.cluster.addresses)]

        before = read()
        time.sleep(self.arguments.seconds)
        after = read()
        seen = {}
        for node, (began, cpu, was), (ended, cpu_after, now) in zip(self.cluster.nodes, before, after):
            node.check()
            took = ended - began
            rate = {name: (now[f"patronus_{metric}_total"] - was[f"patronus_{metric}_total"]) / took
                    for name, metric in (("sent", "probes_sent"), ("answers", "probe_answers"), ("lost", "probe_lost"))}
            seen[node.name] = rate | {"percent": 100 * (cpu_after - cpu) / took,
                                      "rss": now["process_resident_memory_bytes"]}
        return seen

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.join()
        for door in self.doors:
            door.close()
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


class Network(Probes):
    """Measures from the moment at which every pair has a path. In a large network, spare paths still get their first results then."""

    def __init__(self, arguments: argparse.Namespace, sites: int) -> None:
        super().__init__(arguments)
        self.sites = sites

    def run(self) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        self.cluster.start()
        leader = self.cluster.leader()
        say(f"importing {self.sites} sites")
        names = [f"site {number}" for number in range(self.sites)]
        self.ask(leader, "POST", "/api/v1/sites/import", [
            {"name": name, "endpoints": self.lines(2), "networks": [f"10.{number >> 8}.{number & 255}.0/24"]}
            for number, name in enumerate(["hub", *names])])
        ids = self.site_ids(leader)
        with ThreadPoolExecutor(8) as pool:
            keys = dict(pool.map(lambda site: (site.encode(), self.key_of(leader, site)), ids))
        self.fork(respond, self.doors, keys)
        self.ask(leader, "POST", "/api/v1/policies/import",
                 [{"name": name, "source_site": name, "destination_site": "hub"} for name in names])
        began = time.monotonic()
        if self.arguments.agents:
            invitation = self.ask(leader, "POST", "/api/v1/site-invitations", {"all": True})["secret"]
            self.fork(run_agents, self.cluster.addresses, ids, invitation)
        while not self.is_ready(leader):
            if time.monotonic() - began > 30 + self.sites / 50:
                raise BenchError("not every pair has got a path, or not every agent has joined")
            time.sleep(1)
        self.result = {"sites": self.sites, "agents": len(ids) if self.arguments.agents else 0, "ready_seconds": time.monotonic() - began,
                       "round_seconds": self.metrics(leader)["patronus_probe_interval_seconds"]}
        seen = self.measure()
        by_role = sorted(zip(self.cluster.addresses, self.cluster.nodes), key=lambda one: one[0] != leader)
        self.result["nodes"] = [seen[node.name] for _, node in by_role]

    def site_ids(self, address: str) -> list[str]:
        ids: list[str] = []
        while len(ids) <= self.sites:
            cursor = f"&cursor={ids[-1]}" if ids else ""
            ids += [site["id"] for site in self.ask(address, "GET", f"/api/v1/sites?limit=1000{cursor}")["items"]]
        return ids

    def is_ready(self, address: str) -> bool:
        if self.ask(address, "GET", "/api/v1/metrics/summary")["pairs"]["within"] < self.sites:
            return False
        return not self.arguments.agents or not self.ask(address, "GET", "/api/v1/site-agents?state=none&limit=1")["items"]


def render_networks(results: list[dict[str, Any]]) -> str:
    rows = [(title, [one[key] for one in results]) for title, key in (
        ("sites", "sites"), ("agents", "agents"), ("seconds until each has a path", "ready_seconds"),
        ("seconds of a round", "round_seconds"))]
    for title, key, unit in (("CPU %", "percent", 1), ("RSS MB", "rss", 1e6), ("probes/s", "sent", 1), ("lost/s", "lost", 1)):
        for at, role in enumerate(("leader", "follower", "follower")):
            rows.append((f"{title}, {role}", [one["nodes"][at][key] / unit for one in results]))
    return "\n".join(f"  {title:32}" + "".join(f"{round(value, 1):>12,}" for value in values) for title, values in rows)


def render(result: dict[str, Any]) -> str:
    about = result["about"]
    lines = [f"{about['endpoints']} endpoints probed once a second by each of three nodes, answered by one process; "
             f"{about['cpus']} CPUs, {about['kernel']}; {about['seconds']} s", "",
             f"  {'node':8}{'CPU idle %':>12}{'probing %':>12}{'cost %':>10}{'probes/s':>12}{'answers/s':>12}{'lost/s':>10}{'RSS MB':>10}"]
    for node in result["nodes"]:
        name = node["node"] + ("*" if node["leads"] else "")
        lines.append(f"  {name:8}{node['idle_percent']:>12.2f}{node['probing_percent']:>12.2f}{node['cost_percent']:>10.2f}"
                     f"{node['probes_per_second']:>12.0f}{node['answers_per_second']:>12.0f}{node['lost_per_second']:>10.1f}"
                     f"{node['rss_bytes'] / 1e6:>10.1f}")
    lines.append("  * leads, and gives the verdicts")
    return "\n".join(lines)


def main() -> int:
    arguments = parse_arguments()
    if arguments.sites:
        results = [run_to_end("probes", functools.partial(Network, arguments, sites)).result for sites in arguments.sites]
        print(json.dumps(results, indent=1) if arguments.output == "json" else render_networks(results))
        return 0
    probes = run_to_end("probes", lambda: Probes(arguments))
    print(json.dumps(probes.result, indent=1) if arguments.output == "json" else render(probes.result))
    worst = max(node["cost_percent"] for node in probes.result["nodes"])
    if worst > BUDGET_PERCENT:
        say(f"probes: {worst:.1f} % of a core is more than the {BUDGET_PERCENT:.0f} % it may cost")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
