#!/usr/bin/env python3
"""Thousands of watches and WebSockets on three nodes, while keys change and a node is killed again and again: is a change
missed or sent twice, what does each stream cost in memory, and what do other requests notice? Exit code: 0 if nothing was
missed or sent twice, 1 if something was or if it could not be measured."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import asyncio
import json
import os
import resource
import shutil
import time
from typing import Any, Callable

from interruption import BenchError, run_to_end, say
from machine import describe_machine
from patronus import JSON_BODY, ROOT, Patronus, find_binary
from steady_writes import SteadyWrites, Written
from stream_clients import Client, EventSocket, MetricsSocket, Watcher

DOWN_SECONDS = 2  # between the death of a node and its next start
WATCHERS_OF_A_KEY = 10


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--connections", type=int, default=500, help="with watches (500)")
    parser.add_argument("--watches", type=int, default=20, help="of each connection (20)")
    parser.add_argument("--sockets", type=int, default=1_000, help="WebSockets, half of them for events (1000)")
    parser.add_argument("--rate", type=int, default=500, help="keys changed per second (500)")
    parser.add_argument("--seconds", type=float, default=60, help="with kills; a third of it without (60)")
    parser.add_argument("--kill-every", type=float, default=10, help="seconds between two kills (10)")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    if min(arguments.connections, arguments.watches, arguments.rate) < 1 or arguments.kill_every <= DOWN_SECONDS:
        parser.error(f"numbers must be at least 1, and --kill-every more than {DOWN_SECONDS}")
    return arguments


def percentile(values: list[float], share: float) -> float:
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


class Streams:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"streams-run-{os.getpid()}"
        self.cluster = Patronus(find_binary("patronusd", "PATRONUSD"), self.directory / "patronus",
                                ["PATRONUS_ELECTION_TIMEOUT=1s", "PATRONUS_HEARTBEAT_INTERVAL=100ms"])
        self.prefixes = [f"{number:05}-" for number in
                         range(max(1, arguments.connections * arguments.watches // WATCHERS_OF_A_KEY))]
        self.watchers: list[Watcher] = []
        self.events: list[EventSocket] = []
        self.metrics: list[MetricsSocket] = []
        self.tasks: list[asyncio.Task] = []
        self.sites: set[str] = set()
        self.kills = 0
        self.result: dict[str, Any] = {"latency_ms": {}, "repeated": {}}

    def run(self) -> None:
        asyncio.run(self.load())

    async def load(self) -> None:
        arguments = self.arguments
        self.directory.mkdir(parents=True, exist_ok=True)
        say("starting three nodes of patronus")
        self.cluster.start()
        self.result["about"] = describe_machine(self.directory) | vars(arguments)
        await self.write("before", arguments.seconds / 3)
        await self.open_streams()
        written = [await self.write("with streams", arguments.seconds / 3)]
        killer = asyncio.create_task(self.kill_nodes())
        written.append(await self.write("with kills", arguments.seconds))
        killer.cancel()
        await asyncio.gather(killer, return_exceptions=True)
        await self.check(written)

    async def write(self, phase: str, seconds: float) -> Written:
        self.cluster.renew_login()
        writes = SteadyWrites(self.cluster.addresses, self.cluster.headers, self.prefixes, self.arguments.rate, seconds)
        while not writes.is_done():
            if self.events:
                await asyncio.get_running_loop().run_in_executor(None, self.create_site)
            await asyncio.sleep(1)
        written = writes.take()
        self.result["latency_ms"][phase] = {name: 1e3 * percentile(written.latencies, share) for name, share in
                                            (("p50", 0.5), ("p99", 0.99), ("max", 1))}
        self.result["repeated"][phase] = written.repeated
        say(f"{phase}: {len(written.latencies)} writes, " + ", ".join(
            f"{name} {value:.1f} ms" for name, value in self.result["latency_ms"][phase].items()))
        return written

    def create_site(self) -> None:
        """The WebSockets must tell of it."""
        body = json.dumps({"name": f"site {time.monotonic_ns()}", "endpoints": []}).encode()
        for address in self.cluster.addresses:
            answer = self.cluster.ask(address, "POST", "/api/v1/sites", body,
                                      JSON_BODY | {"Authorization": f"Bearer {self.cluster.token}"})
            if answer is not None and answer.status == 201:
                self.sites.add(answer.json()["id"])
                return

    async def open_streams(self) -> None:
        cluster, arguments = self.cluster, self.arguments
        cluster.wait_for("equal nodes", cluster.is_settled)
        answer = cluster.ask(cluster.addresses[0], "GET", "/health")
        since = int(answer.headers["X-Patronus-Revision"]) if answer is not None else 0
        common = (cluster.addresses, cluster.headers)
        memory = [self.memory()]
        for number in range(arguments.connections):
            mine = [self.prefixes[(number * arguments.watches + one) % len(self.prefixes)] for one in range(arguments.watches)]
            self.watchers.append(Watcher(number, *common, mine, since))
        await self.open(self.watchers)
        memory.append(self.memory())
        self.events = [EventSocket(number, *common, since) for number in range(arguments.sockets // 2)]
        self.metrics = [MetricsSocket(number, *common) for number in range(arguments.sockets - len(self.events))]
        await self.open([*self.events, *self.metrics])
        memory.append(self.memory())
        self.result["memory_kb"] = {"watch connection": (memory[1] - memory[0]) / arguments.connections,
                                    "watch": (memory[1] - memory[0]) / arguments.connections / arguments.watches,
                                    "WebSocket": (memory[2] - memory[1]) / max(1, arguments.sockets)}
        say("memory: " + ", ".join(f"{value:.1f} KB per {name}" for name, value in self.result["memory_kb"].items()))

    def memory(self) -> float:
        """Of all nodes, in KB."""
        return 1024 * sum(self.cluster.rss_mb())

    async def open(self, clients: list[Any]) -> None:
        self.tasks += [asyncio.create_task(client.run()) for client in clients]
        await self.wait_for("all streams to be open", lambda: all(client.is_open for client in clients))
        await asyncio.sleep(2)

    async def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + 30
        while not condition():
            if time.monotonic() > deadline:
                refusals = [text for client in self.clients() for text in client.refusals[-1:]]
                raise BenchError(f"waited 30 s in vain for {what}; {len(refusals)} were refused, such as {refusals[:2]}")
            await asyncio.sleep(0.1)

    def clients(self) -> list[Client]:
        return [*self.watchers, *self.events, *self.metrics]

    async def kill_nodes(self) -> None:
        """The leader every other time."""
        nodes = self.cluster.nodes
        while True:
            await asyncio.sleep(self.arguments.kill_every - DOWN_SECONDS)
            leader = self.cluster.find_leader()
            others = [node for node, address in zip(nodes, self.cluster.addresses) if address != leader]
            node = self.cluster.node_at(leader) if leader and self.kills % 2 == 0 else others[self.kills // 2 % len(others)]
            node.kill()
            self.kills += 1
            try:
                await asyncio.sleep(DOWN_SECONDS)
            finally:
                node.start()

    async def check(self, written: list[Written]) -> None:
        """Each client must have seen all that was acknowledged, and the same as the others."""
        newest = max(revisions[-1] for one in written for revisions in one.revisions.values() if revisions)
        await self.wait_for("all watches to arrive at the last change", lambda: all(one.last >= newest for one in self.watchers))
        await self.wait_for("all sites to be told", lambda: all(self.sites <= one.sites for one in self.events))
        faults = [fault for client in self.clients() for fault in client.faults]
        seen: dict[str, list[int]] = {}
        for watcher in self.watchers:
            for prefix, revisions in watcher.seen.items():
                got = [revision for revision in revisions if revision <= newest]
                if got != seen.setdefault(prefix, got):
                    faults.append(f"client {watcher.number}: saw other changes of {prefix} than an earlier one")
        for prefix in self.prefixes:
            missing = {revision for one in written for revision in one.revisions[prefix]} - set(seen.get(prefix, []))
            if missing:
                faults.append(f"{prefix}: nobody saw {sorted(missing)[:3]}")
        refusals = [text for client in self.clients() for text in client.refusals]
        self.result |= {"faults": faults, "kills": self.kills, "sites": len(self.sites),
                        "changes": sum(len(revisions) for revisions in seen.values()),
                        "events": sum(len(revisions) for one in self.watchers for revisions in one.seen.values()),
                        "samples": sum(one.samples for one in self.metrics),
                        "connections": sum(client.connections for client in self.clients()),
                        "refusals": len(refusals), "refusal_examples": sorted(set(refusals))[:3]}

    def stop(self) -> None:
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


def render(result: dict[str, Any]) -> str:
    about = result["about"]
    lines = [f"{about['connections'] * about['watches']:,} watches over {about['connections']:,} connections and {about['sockets']:,} "
             f"WebSockets on three nodes, {about['rate']} changes per second. {about['cpus']} CPUs, {about['kernel']}.",
             f"{result['kills']} kills, {result['changes']:,} changes, sent {result['events']:,} times over {result['connections']:,} "
             f"connections; {len(result['faults'])} missed, sent twice or wrong.",
             "Memory: " + ", ".join(f"{value:.1f} KB per {name}" for name, value in result["memory_kb"].items()) + ".", "",
             f"  {'a write, ms':14}{'p50':>10}{'p99':>10}{'max':>10}{'repeated':>10}"]
    for phase, latency in result["latency_ms"].items():
        lines.append(f"  {phase:14}" + "".join(f"{value:>10.1f}" for value in latency.values()) +
                     f"{result['repeated'][phase]:>10}")
    return "\n".join(lines + result["faults"][:10])


def main() -> int:
    arguments = parse_arguments()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    bench = run_to_end("streams", lambda: Streams(arguments))
    print(json.dumps(bench.result, indent=1) if arguments.output == "json" else render(bench.result))
    return 1 if bench.result["faults"] else 0


if __name__ == "__main__":
    sys.exit(main())
