#!/usr/bin/env python3
"""Five voters in three zones, with round trips of 30 to 150 ms between them. Measures the latencies of clients in each zone beside
etcd's, then cuts off each zone in turn under load. Needs root, and takes about two minutes. Exit code 1 if an
acknowledged write is lost, a user is logged out, or the other zones are not served."""

from __future__ import annotations

import argparse
import base64
import contextlib
import http.client
import itertools
import json
import os
import random
import shutil
import sys
import threading
import time
from collections import Counter
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median, quantiles
from typing import Any, Callable, Iterable, Iterator, Optional

from interruption import BenchError, run_to_end, say
from machine import describe_machine, etcd_version
from patronus import JSON_BODY, ROOT, Authority, Patronus, find_binary
from report import text_table
from systems import Answer, Cluster, Etcd, Node, Place, connect
from writer import ACKNOWLEDGED, PATIENCE_SECONDS, describe_refusal
from zones_network import Zones, output_of

VOTERS = ("a", "a", "b", "b", "c")  # the zone of each
ZONES = sorted(set(VOTERS))
LEADER_ZONE = "a"
ROUND_TRIPS = {("a", "b"): 30, ("b", "c"): 120, ("a", "c"): 150}
ELECTION_TIMEOUT_MS = 2000
CUT_SECONDS = 12  # longer than the request timeout, and than the time for which a node without a leader accepts sessions
PAUSE_SECONDS_MAX = 0.1  # between a client's requests; random, so that clients don't fall into step
LONE_REQUESTS = 9
VALUE = b"v" * 256
SURVIVES = "the cluster survives the loss of any zone"
CHECK, LOCAL_READ, READ, WRITE, REFRESH = "session check", "local read", "linearizable read", "write", "refresh"


def minimum(zone: str, kind: str) -> int:
    """In milliseconds: a round trip to the leader, and the leader's to its nearest majority."""
    def to_leader(other: str) -> int:
        return sum(milliseconds for ends, milliseconds in ROUND_TRIPS.items() if set(ends) == {LEADER_ZONE, other})

    return to_leader(zone) + sorted(map(to_leader, VOTERS))[len(VOTERS) // 2] if kind in (READ, WRITE) else 0


@dataclass(frozen=True)
class Attempt:
    zone: str
    kind: str
    began: float
    ended: float
    failure: str  # empty for a success


def summary(failed: Iterable[Attempt]) -> str:
    counts = Counter(f"{one.kind} ({one.failure})" for one in failed)
    return ", ".join(f"{count} x {what}" for what, count in sorted(counts.items())) or "nothing"


class Client:
    """One connection to a node, from that node's zone. It records each request."""

    def __init__(self, network: Zones, cluster: Cluster, voter: int, kind: str, attempts: list[Attempt]) -> None:
        self.zone, self.kind, self._attempts = VOTERS[voter], kind, attempts
        self._inside = network.namespaces[self.zone].inside
        self._connection = connect(cluster.addresses[voter], cluster.context, PATIENCE_SECONDS)

    def ask(self, method: str, path: str, body: Optional[bytes], headers: dict[str, str]) -> Optional[Answer]:
        """None unless it is a success."""
        began, answer = time.monotonic(), None
        try:
            if self._connection.sock is None:
                with self._inside():
                    self._connection.connect()
                began = time.monotonic()
            self._connection.request(method, path, body, headers)
            response = self._connection.getresponse()
            cookies = "; ".join(line.partition(";")[0] for line in response.headers.get_all("Set-Cookie", []))
            answer = Answer(response.status, response.read(), {"Cookie": cookies})
            failure = "" if answer.status in ACKNOWLEDGED else describe_refusal(answer.status, answer.body)
        except (OSError, http.client.HTTPException) as error:
            self._connection.close()
            failure = type(error).__name__
        self._attempts.append(Attempt(self.zone, self.kind, began, time.monotonic(), failure))
        return None if failure else answer


@contextlib.contextmanager
def repeating(actions: list[Callable[[], object]]) -> Iterator[None]:
    """Meanwhile, a thread for each action does it again and again."""
    finish = threading.Event()

    def repeat(action: Callable[[], object]) -> None:
        while not finish.wait(random.uniform(0, PAUSE_SECONDS_MAX)):
            action()

    threads = [threading.Thread(target=repeat, args=(action,), daemon=True) for action in actions]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        finish.set()
    for thread in threads:
        thread.join()


class Session:
    """A user at one node, who never logs in again."""

    def __init__(self, client: Client, cluster: Patronus) -> None:
        login = json.dumps({"email": cluster.email, "password": cluster.password}).encode()
        answer = client.ask("POST", "/api/v1/auth/login", login, JSON_BODY)
        if answer is None:
            raise BenchError(f"a login in zone {client.zone} has failed")
        self._take(answer)

    def _take(self, answer: Answer) -> None:
        self._token = {"Authorization": f"Bearer {answer.json()['access_token']}"}
        self._cookies = dict(answer.headers)

    def check(self, client: Client) -> None:
        client.ask("GET", "/api/v1/auth/me", None, random.choice((self._token, self._cookies)))

    def refresh(self, client: Client) -> None:
        if answer := client.ask("POST", "/api/v1/auth/refresh", None, self._cookies):
            self._take(answer)


class SpreadEtcd(Etcd):
    def __init__(self, binary: str, directory: Path, places: list[Place]) -> None:
        Cluster.__init__(self)
        peers = {f"etcd{number}": f"http://{place.peer}" for number, place in enumerate(places, start=1)}
        for (name, peer), place in zip(peers.items(), places):
            command = [binary, "--name", name, "--data-dir", str(directory / name), "--election-timeout", str(ELECTION_TIMEOUT_MS),
                       "--listen-client-urls", f"http://{place.client}", "--advertise-client-urls", f"http://{place.client}",
                       "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--logger", "zap", "--log-level", "error",
                       "--initial-cluster", ",".join(map("=".join, peers.items()))]
            self.nodes.append(Node(name, command, {}, directory / f"{name}.log", place.inside))
            self.addresses.append(place.client)

    def move_leader(self, address: str) -> None:
        target = {"targetID": self.status(address)["header"]["member_id"]}
        self.ask(self.leader(), "POST", "/v3/maintenance/transfer-leadership", json.dumps(target).encode())


def is_led_from_its_zone(cluster: Cluster) -> bool:
    leader = cluster.find_leader()
    return leader is not None and VOTERS[cluster.addresses.index(leader)] == LEADER_ZONE


class ZonesBench:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.patronusd = find_binary("patronusd", "PATRONUSD")
        self.patronusctl = find_binary("patronusctl", "PATRONUSCTL")
        self.delay = find_binary("patronus-delay", "PATRONUS_DELAY", "run `make bench-zones`")
        self.etcd_binary = shutil.which("etcd") or ""
        if not self.etcd_binary:
            raise BenchError("etcd is missing: run `deploy/deps.sh bench`")
        self.directory = ROOT / "build" / f"zones-run-{os.getpid()}"
        self.undo = contextlib.ExitStack()
        self.faults: list[str] = []
        self.acknowledged: list[str] = []  # keys; each has itself as its value

    def run(self) -> None:
        self.start()
        self.compare_latencies()
        if self.arguments.loaded_only:
            return
        kill(self.etcd)
        self.cut_each_zone()

    def stop(self) -> None:
        self.undo.close()
        if not self.arguments.keep:
            shutil.rmtree(self.directory, ignore_errors=True)

    def places(self, port: int) -> list[Place]:
        hosts, namespaces = self.network.hosts, self.network.namespaces
        return [Place(f"{hosts[zone]}:{port + voter}", f"{hosts[zone]}:{port + 10 + voter}", namespaces[zone].inside)
                for voter, zone in enumerate(VOTERS)]

    def start(self) -> None:
        say(f"starting Patronus and etcd in {self.directory}")
        self.directory.mkdir(parents=True)
        self.network = Zones(self.delay, ROUND_TRIPS, self.undo)
        self.undo.enter_context(self.network.namespaces[LEADER_ZONE].inside())
        self.authority = Authority(self.directory / "tls", self.patronusctl)
        self.patronus = Patronus(self.patronusd, self.directory, [f"PATRONUS_ELECTION_TIMEOUT={ELECTION_TIMEOUT_MS}ms",
                                                                  "PATRONUS_DRAIN_GRACE=0s"],
                                 places=self.places(8400), authority=self.authority)
        for node, zone in zip(self.patronus.nodes, VOTERS):
            node.environment["PATRONUS_ZONE"] = zone
        self.etcd = SpreadEtcd(self.etcd_binary, self.directory, self.places(2300))
        for cluster in (self.patronus, self.etcd):
            self.undo.callback(kill, cluster)
        self.patronus.start()
        self.ctl("config", "set", "leader_zone", LEADER_ZONE)
        self.etcd.start()
        self.etcd.move_leader(self.etcd.addresses[VOTERS.index(LEADER_ZONE)])
        for cluster in (self.patronus, self.etcd):
            cluster.wait_for(f"a leader in zone {LEADER_ZONE}", partial(is_led_from_its_zone, cluster))
        self.wait_until_whole()

    def ctl(self, *arguments: str) -> str:
        return output_of(self.patronusctl, *arguments, environment={
            "PATRONUS_ENDPOINTS": f"https://{self.patronus.addresses[0]}", "PATRONUS_TOKEN": self.patronus.token,
            "PATRONUS_CA": str(self.authority.directory / "ca.crt"), "HOME": str(self.directory)})

    def get(self, address: str, path: str) -> dict[str, Any]:
        """Empty unless it is a success."""
        answer = self.patronus.ask(address, "GET", f"/api/v1/{path}", None, self.patronus.header_fields(), PATIENCE_SECONDS)
        return answer.json() if answer is not None and answer.status == 200 else {}

    def wait_until_whole(self) -> None:
        def is_whole() -> bool:
            status = self.get(self.patronus.addresses[0], "cluster/status")
            return status.get("zone_tolerance") == 1 and all(node["healthy"] for node in status["nodes"])

        self.patronus.wait_for("all nodes to be healthy, and a zone_tolerance of 1", is_whole)

    def requests(self, cluster: Cluster) -> dict[str, tuple[str, str, Optional[bytes], dict[str, str]]]:
        """The write comes first, since the reads need its key."""
        write = cluster.write_request("key", VALUE)
        writes = {WRITE: (write.method, write.path, write.body, write.headers)}
        if cluster is self.patronus:
            paths = {READ: write.path, LOCAL_READ: write.path + "?max_staleness=2s", CHECK: "/api/v1/auth/me"}
            return {**writes, **{kind: ("GET", path, None, write.headers) for kind, path in paths.items()}}
        key = base64.b64encode(b"key").decode()
        return {**writes, **{kind: ("POST", "/v3/kv/range", json.dumps({"key": key, "serializable": kind == LOCAL_READ}).encode(),
                                    JSON_BODY) for kind in (READ, LOCAL_READ)}}

    def measure(self, cluster: Cluster) -> tuple[list[Attempt], list[Attempt]]:
        """The requests of one client at a time, and those of all at once."""
        alone: list[Attempt] = []
        loaded: list[Attempt] = []
        requests, leader = self.requests(cluster), cluster.leader()
        say(f"{cluster.name}: one client at a time")
        for kind, voter in itertools.product(requests, range(len(VOTERS))):
            client = Client(self.network, cluster, voter, kind, alone)
            for _ in range(1 if self.arguments.loaded_only else LONE_REQUESTS):
                client.ask(*requests[kind])
        voters = [voter for zone in ZONES for voter in itertools.islice(
            itertools.cycle(voter for voter, its in enumerate(VOTERS) if its == zone), self.arguments.clients)]
        say(f"{cluster.name}: {len(voters) * len(requests)} clients at once")
        with repeating([partial(Client(self.network, cluster, voter, kind, loaded).ask, *requests[kind])
                        for kind in requests for voter in voters]):
            time.sleep(self.arguments.seconds)
        if failed := [one for one in alone + loaded if one.failure]:
            self.faults.append(f"{cluster.name}: the latencies can't be trusted, since requests failed: {summary(failed)}")
        if cluster.leader() != leader:
            self.faults.append(f"{cluster.name}: the latencies can't be trusted, since the leader changed")
        return alone, loaded

    def compare_latencies(self) -> None:
        lines = ", ".join(f"{zone}-{other} {self.network.round_trip(zone, other):.1f}" for zone, other in ROUND_TRIPS)
        ours, theirs = self.measure(self.patronus), self.measure(self.etcd)
        rows = [["", "minimum", "alone", "etcd", "loaded", "etcd", "loaded p95", "etcd"]]
        for zone, kind in itertools.product(ZONES, (CHECK, LOCAL_READ, READ, WRITE)):
            times = [[1000 * (one.ended - one.began) for one in attempts if (one.zone, one.kind) == (zone, kind)]
                     for attempts in (ours[0], theirs[0], ours[1], theirs[1])]
            rows.append([f"{zone}: {kind}", str(minimum(zone, kind)), *(f"{median(each):.1f}" if each else "" for each in times),
                         *(f"{quantiles(each, n=20, method='inclusive')[-1]:.1f}" if len(each) > 1 else "" for each in times[2:])])
        about = describe_machine(self.directory)
        rates = [len(loaded) / self.arguments.seconds for _, loaded in (ours, theirs)]
        print(f"{about['cpus']} CPUs, {about['kernel']}, data on {about['filesystem']}; etcd {etcd_version(self.etcd_binary)}.",
              f"Voters in {', '.join(VOTERS)}; leaders in {LEADER_ZONE}. Measured round trips in ms: {lines}.",
              f"Medians in ms. Loaded: {rates[0]:.0f} requests/s, etcd {rates[1]:.0f}. Local read: max_staleness=2s, etcd serializable.",
              "", *text_table(rows), "", sep="\n", flush=True)

    def write_new_key(self, client: Client, keys: Iterator[int]) -> None:
        key = str(next(keys))
        if client.ask("PUT", f"/api/v1/state/cuts/{key}", key.encode(), self.patronus.header_fields()):
            self.acknowledged.append(key)

    def cut_each_zone(self) -> None:
        attempts: list[Attempt] = []
        actions: list[Callable[[], object]] = []
        keys = itertools.count()
        for voter in range(len(VOTERS)):
            client = partial(Client, self.network, self.patronus, voter, attempts=attempts)
            session = Session(client("login"), self.patronus)
            actions += [partial(session.check, client(CHECK)), partial(session.refresh, client(REFRESH))]
            actions += [partial(self.write_new_key, client(WRITE), keys) for _ in range(self.arguments.clients)]
        with repeating(actions):
            # The leader's zone comes last, so that only one cut has to wait for leadership to return.
            cuts = {zone: self.cut(zone) for zone in sorted(ZONES, key=lambda zone: zone == LEADER_ZONE)}
            self.patronus.wait_for(f"leadership to return to zone {LEADER_ZONE}", partial(is_led_from_its_zone, self.patronus))
        rows = [["cut off", "writes", "longest gap s", "refreshes", "checks", "slowest check ms", "whole again s"]]
        print(f"The other zones, while one is cut off for {CUT_SECONDS} s:", "",
              *text_table(rows + [self.judge_cut(zone, *times, attempts) for zone, times in cuts.items()]), "", sep="\n")
        failed = [one for one in attempts if one.failure]
        inside = {one for one in failed if one.ended > cuts[one.zone][0] and one.began < cuts[one.zone][2]}
        print(f"Failed in a zone that was cut off: {summary(inside)}.", f"Failed elsewhere: {summary(set(failed) - inside)}.", sep="\n")
        if logged_out := [one for one in failed if one.failure.startswith("401")]:
            self.faults.append(f"users in zone {', '.join(sorted({one.zone for one in logged_out}))} were logged out")
        self.check_writes()
        self.check_status()

    def cut(self, zone: str) -> tuple[float, float, float]:
        """Returns when the zone was cut off, when it was connected again, and when all nodes were healthy."""
        self.check_status()
        time.sleep(1)
        say(f"cutting off zone {zone} for {CUT_SECONDS} s")
        self.network.cut(zone)
        began = time.monotonic()
        time.sleep(CUT_SECONDS)
        ended = time.monotonic()
        self.network.heal(zone)
        self.wait_until_whole()
        return began, ended, time.monotonic()

    def judge_cut(self, zone: str, began: float, ended: float, whole: float, attempts: list[Attempt]) -> list[str]:
        def expect(is_met: bool, otherwise: str) -> None:
            if not is_met:
                self.faults.append(f"zone {zone} cut off: {otherwise}")

        during = [one for one in attempts if began < one.ended < ended]
        expect(not any(one.zone == zone and one.kind == WRITE and one.began > began and not one.failure for one in during),
               "it acknowledged a write")
        for other in sorted(set(ZONES) - {zone}):
            for kind in (CHECK, REFRESH, WRITE):
                expect(any((one.zone, one.kind, one.failure) == (other, kind, "") and one.began > (began + ended) / 2 for one in during),
                       f"no {kind} succeeded in zone {other} in the second half of that time")
        outside = {kind: [one for one in during if one.zone != zone and one.kind == kind] for kind in (WRITE, REFRESH, CHECK)}
        counts = {kind: f"{sum(not one.failure for one in made)} of {len(made)}" for kind, made in outside.items()}
        written = [began, *sorted(one.ended for one in outside[WRITE] if not one.failure), ended]
        slowest = max((one.ended - one.began for one in outside[CHECK]), default=0)
        return [zone, counts[WRITE], f"{max(later - earlier for earlier, later in itertools.pairwise(written)):.1f}", counts[REFRESH],
                counts[CHECK], f"{1000 * slowest:.0f}", f"{whole - ended:.1f}"]

    def check_writes(self) -> None:
        say("reading all keys back from each node")
        lost: set[str] = set()
        for node, address in zip(self.patronus.nodes, self.patronus.addresses):
            missing, query = set(self.acknowledged), "limit=1000"
            while query:
                page = self.get(address, f"state/cuts?{query}")
                if not page:
                    raise BenchError(f"{node.name} doesn't list its keys")
                missing -= {item["key"] for item in page["items"] if item["value"] == item["key"]}
                query = f"limit=1000&cursor={page['cursor']}" if page["cursor"] else ""
            if missing:
                self.faults.append(f"{node.name} lacks {len(missing)} acknowledged writes, such as key {min(missing)}")
            lost |= missing
        print(f"{len(self.acknowledged):,} writes were acknowledged; {len(lost)} are missing on some node.")

    def check_status(self) -> None:
        status = self.ctl("status")
        if SURVIVES not in status.lower():
            self.faults.append(f'patronusctl status doesn\'t say "{SURVIVES}":\n{status}')


def kill(cluster: Cluster) -> None:
    """Orderly ends, one after the other, would each wait for a transfer of leadership."""
    for node in cluster.nodes:
        if node.alive():
            node.kill()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clients", type=int, default=4, help="under load, for each zone and kind of request; 1 to 32 (4)")
    parser.add_argument("--seconds", type=float, default=8, help="of each system's latencies under load; 1 to 60 (8)")
    parser.add_argument("--loaded-only", action="store_true",
                        help="cut off no zone, and send each node only one lone request of each kind; takes half a minute")
    parser.add_argument("--keep", action="store_true", help="keep the nodes' logs and data")
    arguments = parser.parse_args()
    if not (1 <= arguments.clients <= 32 and 1 <= arguments.seconds <= 60):
        parser.error("--clients must be 1 to 32, and --seconds 1 to 60")
    faults = run_to_end("zones", lambda: ZonesBench(arguments)).faults
    for fault in faults:
        say(f"zones: {fault}")
    if not faults and not arguments.loaded_only:
        print(f'Nobody was logged out. Before and after each cut, status said "{SURVIVES}".')
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
