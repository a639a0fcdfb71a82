"""Random requests over gRPC to the real etcd and to three nodes, with old revisions, compactions and many watches. Apart from what
deploy/docs/reference/etcd.md lists, they must get the same responses and events. ETCD_REQUESTS and ETCD_SEED choose how many and which."""

from __future__ import annotations

import collections
import json
import os
import random
from typing import Any, Callable

from case import Case, main
from cluster import Cluster
from etcd_server import EtcdCluster
from etcd_wire import GrpcClient, Message, WatchStream
from ports import Ports
from waiting import DEADLINE_SECONDS, wait_for

REQUESTS = int(os.environ.get("ETCD_REQUESTS", "400"))
SEED = int(os.environ.get("ETCD_SEED", "1"))
# At most 12, since etcd's order of equal keys is undefined for more.
KEYS = [b"a", b"a/1", b"a/2", b"ab", b"b", b"b\0", b"c" * 448, b"\xff"]
VALUES = [b"", b"1", b"2", b"\0\xff", b"v" * 3000]
MARK = b"\x01mark"  # outside of all drawn ranges
REVISIONS = {"revision", "start_revision", "compact_revision", "create_revision", "mod_revision", "rev",
             "min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"}
FUTURE = 10**9
STREAMS = 3
TXN_OPS = 3_000
MANY = 10_500  # more keys than one entry deletes


def translated(message: Any, revision: Callable[[int], Any]) -> Any:
    if isinstance(message, list):
        return [translated(one, revision) for one in message]
    if not isinstance(message, dict):
        return message
    return {name: revision(value) if name in REVISIONS and 0 < value < FUTURE else translated(value, revision)
            for name, value in message.items() if name != "header"}


class Grammar:
    def __init__(self) -> None:
        self.random = random.Random(SEED)
        self.revisions: list[int] = []  # of etcd's changes
        self.compacted = 0

    def maybe(self, chance: float, **fields: Any) -> Message:
        return fields if self.random.random() < chance else {}

    def revision(self) -> int:
        return self.random.choice(self.revisions[-40:])

    def keys(self) -> Message:
        return {"key": self.random.choice(KEYS), **self.maybe(0.5, range_end=self.random.choice([b"a0", b"b", b"c", b"\0"]))}

    def range(self, revision: int) -> Message:
        choose = self.random.choice
        bound = {choose(["min_mod", "max_mod", "min_create", "max_create"]) + "_revision": self.revision()}
        return {**self.keys(), **self.maybe(0.3, limit=choose([1, 2, 5])), **self.maybe(0.4, revision=revision),
                **self.maybe(0.3, sort_order=choose([1, 2]), sort_target=choose(range(5))), **self.maybe(0.2, **bound),
                **self.maybe(0.15, keys_only=1), **self.maybe(0.1, count_only=1)}

    def lease(self) -> int:
        return self.random.randint(1, 3)

    def put(self, key: bytes) -> Message:
        return {"key": key, **self.maybe(0.9, value=self.random.choice(VALUES)), **self.maybe(0.2, lease=self.lease()),
                **self.maybe(0.4, prev_kv=1), **self.maybe(0.05, ignore_value=1), **self.maybe(0.05, ignore_lease=1)}

    def compare(self) -> Message:
        target = self.random.randrange(5)
        operand = [{"version": self.random.randrange(3)}, {"create_revision": self.random.choice([0, self.revision()])},
                   {"mod_revision": self.revision()}, {"value": self.random.choice(VALUES)}, {"lease": self.random.randrange(3)}][target]
        return {**self.keys(), "target": target, "result": self.random.randrange(4), **operand}

    def step(self, unwritten: list[bytes], depth: int) -> Message:
        kind = self.random.randrange(6)
        if kind == 0 and depth < 2:
            return {"txn": self.txn(unwritten, depth + 1)}
        if kind < 3 or not unwritten:
            return {"range": self.range(max(self.revision(), self.compacted))}
        if kind == 3 and {b"a/1", b"a/2"} <= set(unwritten):
            unwritten[:] = [key for key in unwritten if not key.startswith(b"a/")]
            return {"delete": {"key": b"a/", "range_end": b"a0", **self.maybe(0.5, prev_kv=1)}}
        return {"delete": {"key": unwritten.pop(), "prev_kv": 1}} if kind == 3 else {"put": {"key": unwritten.pop(), "value": b"t"}}

    def txn(self, unwritten: list[bytes], depth: int = 0) -> Message:
        return {"compare": [self.compare() for _ in range(self.random.randrange(3))],
                **{branch: [self.step(unwritten, depth) for _ in range(self.random.randrange(3))] for branch in ("success", "failure")}}

    def request(self) -> tuple[str, Message]:
        draws: list[tuple[int, str, Callable[[], Message]]] = [
            (25, "range", lambda: self.range(FUTURE if self.random.random() < 0.05 else self.revision())),
            (25, "put", lambda: self.put(self.random.choice(KEYS))),
            (5, "delete", lambda: {**self.keys(), **self.maybe(0.5, prev_kv=1)}),
            (20, "txn", lambda: self.txn(self.random.sample(KEYS, len(KEYS)))), (8, "txn", lambda: self.txn([])),
            (4, "grant", lambda: {"ID": self.lease(), "TTL": 9000}), (2, "revoke", lambda: {"ID": self.lease()}),
            (2, "renew", lambda: {"ID": self.lease()}), (2, "lease", lambda: {"ID": self.lease(), "keys": 1}),
            (2, "compact", lambda: {"revision": FUTURE if self.random.random() < 0.1 else self.revision()}),
            (5, "watch", self.watch), (3, "cancel", dict)]
        [(_, method, draw)] = self.random.choices(draws, [weight for weight, _, _ in draws])
        return method, draw()

    def watch(self) -> Message:
        return {**self.keys(), **self.maybe(0.6, start_revision=self.revision()), **self.maybe(0.5, prev_kv=1),
                **self.maybe(0.3, filters=[self.random.randrange(2)]), **self.maybe(0.2, watch_id=self.random.randint(1, 4))}


class Watches:
    """What one stream has said about each watch. Those that were refused count as -1."""

    def __init__(self, stream: WatchStream) -> None:
        self.stream = stream
        self.said: dict[int, list[Message]] = collections.defaultdict(list)
        self.ask({"create": {"key": MARK}}, "created")

    def take(self) -> Message:
        response = self.stream.responses.get(timeout=DEADLINE_SECONDS)
        assert "error" not in response, response
        rest = {name: value for name, value in response.items() if name not in ("header", "watch_id", "events")}
        self.said[response.get("watch_id", 0)] += response.get("events", []) + ([rest] if rest else [])
        return response

    def ask(self, request: Message, answer: str) -> int:
        self.stream.send(request)
        while answer not in (response := self.take()) or "compact_revision" in response:
            pass
        return int(response.get("watch_id", 0))

    def reach_mark(self, revision: int) -> None:
        while not self.said[0] or self.said[0][-1].get("kv", {}).get("mod_revision") != revision:
            self.take()

    def reach_progress(self) -> None:
        self.stream.send({"progress": {}})
        while (response := self.take()).get("watch_id") != -1 or "created" in response:
            pass


class LikeEtcd(Case):
    def setUp(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        etcd = self.enterContext(EtcdCluster(1, f"--max-txn-ops={TXN_OPS}"))
        cluster = self.enterContext(Cluster())
        node_ports = [ports.take() for _ in cluster.nodes]
        for node, port in zip(cluster.nodes, node_ports):
            node.environment["PATRONUS_ETCD_ADDR"] = f"127.0.0.1:{port}"
        cluster.start()
        token = cluster.nodes[0].post("/api/v1/tokens", {"name": "app", "role": "operator", "namespaces": ["etcd"]}).json()["token"]
        setting = json.dumps({"etcd_max_txn_ops": str(TXN_OPS)}).encode(), {"Content-Type": "application/json"}
        wait_for("the setting", lambda: cluster.nodes[0].ask("PATCH", "/api/v1/cluster/config", *setting).status == 200)
        for node in cluster.nodes:
            wait_for("each node to know it", lambda one=node: one.ask("GET", "/api/v1/cluster/config").json()["etcd_max_txn_ops"])
        self.etcd = etcd.members[0]
        self.theirs = GrpcClient(self.etcd.port)
        self.ours = [GrpcClient(port, token) for port in node_ports]
        for client in (self.theirs, *self.ours):
            self.addCleanup(client.close)
        self.grammar = Grammar()
        self.to_ours: dict[int, int] = {}
        self.to_theirs: dict[int, int] = {}
        self.events = 0

    def _in_their_terms(self, message: Any) -> Any:
        return translated(message, lambda revision: self.to_theirs.get(revision, f"{revision} here"))

    def _ask(self, method: str, request: Message) -> Message:
        wanted = self.theirs.ask(method, request)
        got = self.grammar.random.choice(self.ours).ask(method, translated(request, self.to_ours.__getitem__))
        revision = wanted.get("header", {}).get("revision", 1)
        if revision > 1 and revision not in self.to_ours and "header" in got:
            self.to_ours[revision] = got["header"]["revision"]
            self.to_theirs[got["header"]["revision"]] = revision
            self.grammar.revisions.append(revision)
        wanted.get("keys", []).sort()
        self.assertEqual(self._in_their_terms(got), translated(wanted, int), f"{method} {request}")
        return wanted

    def _compare_watches(self, streams: list[tuple[Watches, Watches]]) -> None:
        """etcd 3.4 doesn't say when a watch has caught up, so it is given time to say as much as ours."""
        mark = self._ask("put", {"key": MARK})["header"]["revision"]
        for theirs, ours in streams:
            theirs.reach_mark(mark)
            ours.reach_mark(self.to_ours[mark])
            ours.reach_progress()
            for watch, said in ours.said.items():
                while len(theirs.said[watch]) < len(said):
                    theirs.take()
            got = {watch: self._in_their_terms(said) for watch, said in ours.said.items() if said}
            for event in (one for said in got.values() for one in said if "kv" in one):
                self.events += 1
                if event["kv"]["mod_revision"] == self.grammar.compacted:
                    event.pop("prev_kv", None)
            self.assertEqual(got, {watch: said for watch, said in theirs.said.items() if said})
            theirs.said.clear()
            ours.said.clear()

    def _wait_for_etcds_watches(self) -> None:
        """etcd lets watches of old revisions catch up every 100 ms, and a compaction cancels those that haven't. A watch without
        events shows that it has caught up only in this metric."""
        wait_for("etcd's watches to catch up",
                 lambda: "etcd_debugging_mvcc_slow_watcher_total 0" in self.etcd.ask("GET", "/metrics").text().splitlines())

    def test_random_requests_and_watches(self) -> None:
        streams = [(Watches(self.theirs.watch()), Watches(client.watch())) for client in self.ours[:STREAMS]]
        for watches in (one for pair in streams for one in pair):
            self.addCleanup(watches.stream.close)
        living: list[tuple[int, int]] = []
        self._compare_watches(streams)
        outcomes: collections.Counter[str] = collections.Counter()
        for _ in range(REQUESTS):
            method, request = self.grammar.request()
            if method in ("watch", "cancel", "compact"):
                self._compare_watches(streams)
            if method == "compact":
                self._wait_for_etcds_watches()
            if method == "watch":
                number = self.grammar.random.randrange(STREAMS)
                theirs, ours = streams[number]
                watch = theirs.ask({"create": request}, "created")
                self.assertEqual(ours.ask({"create": translated(request, self.to_ours.__getitem__)}, "created"), watch, request)
                if watch != -1 and request.get("start_revision", FUTURE) >= self.grammar.compacted:
                    living.append((number, watch))
                elif watch != -1:  # etcd keeps the id of a compacted watch until the client cancels it
                    self._compare_watches(streams)
                    theirs.ask({"cancel": {"watch_id": watch}}, "canceled")
                    theirs.said.clear()
            elif method == "cancel" and living:
                number, watch = living.pop(self.grammar.random.randrange(len(living)))
                self.assertEqual([one.ask({"cancel": {"watch_id": watch}}, "canceled") for one in streams[number]], [watch, watch])
            elif method != "cancel":
                response = self._ask(method, request)
                outcomes[response.get("error", "OK")] += 1
                if method == "compact" and "error" not in response:
                    self.grammar.compacted = request["revision"]
        self._compare_watches(streams)
        self.assertTrue(any("compacted" in outcome for outcome in outcomes), outcomes)
        self.saw(f"{sum(outcomes.values())} responses, {len(outcomes) - 1} kinds of errors and {self.events} events are etcd's")

    def _fill(self, prefix: bytes, count: int, value_bytes: int = 0, **more: int) -> None:
        """Values are different, since etcd's order of equal ones is undefined."""
        puts = [{"put": {"key": prefix + b"%d" % i, "value": (b"%d" % (i * 7919 % count)).ljust(value_bytes), **more}}
                for i in range(count)]
        at_once = min(TXN_OPS, 1_000_000 // (value_bytes + 50))
        for first in range(0, count, at_once):
            self.assertNotIn("error", self._ask("txn", {"success": puts[first:first + at_once]}))

    def test_large_lists_and_transactions(self) -> None:
        """The reads of Traefik and confd, and the commits of JuiceFS."""
        self._fill(b"/conf/", 300, 16_000)
        conf = {"key": b"/conf/", "range_end": b"/conf0"}
        before = self._ask("put", {"key": b"/conf/0", "value": b"new"})["header"]["revision"]
        self._ask("delete", {"key": b"/conf/1"})
        for options in ({"sort_order": 2}, {"sort_order": 2, "limit": 280, "revision": before}, {"sort_order": 1, "sort_target": 4},
                        {"sort_order": 2, "max_mod_revision": before - 1}, {"count_only": 1, "revision": before}):
            self.assertNotIn("error", self._ask("range", conf | options))
        reads = [{"range": conf | {"sort_order": 2, "revision": revision}} for revision in (0, before)]
        self.assertNotIn("error", self._ask("txn", {"compare": [conf | {"result": 1}], "success": reads}))
        for count in (TXN_OPS, TXN_OPS + 1):
            keys = [b"\xfdA%d" % i for i in range(count)]
            response = self._ask("txn", {"compare": [{"key": key, "target": 2, "mod_revision": 0} for key in keys],
                                         "success": [{"put": {"key": key, "value": b"inode"}} for key in keys]})
            self.assertEqual("error" in response, count > TXN_OPS)
        for inner in (TXN_OPS - 1, TXN_OPS + 1):
            self._ask("txn", {"success": [{"txn": {"success": [{"range": {"key": b"\xfdA1"}}] * inner}}]})
        self.saw(f"lists of 4.8 MB in all orders, and transactions of {TXN_OPS} operations")

    def test_large_deletions_and_leases(self) -> None:
        """As Milvus saves and removes by prefix, which includes what Calico, JuiceFS and SeaweedFS send."""
        self._fill(b"by-dev/meta/", MANY)
        self._ask("grant", {"ID": 7, "TTL": 600})
        self._fill(b"session/", TXN_OPS, lease=7)
        streams = [(Watches(self.theirs.watch()), Watches(self.ours[0].watch()))]
        for watches in streams[0]:
            self.addCleanup(watches.stream.close)
            watches.ask({"create": {"key": b"b", "range_end": b"c"}}, "created")
        meta = {"key": b"by-dev/meta/", "range_end": b"by-dev/meta0"}
        steps = [{"put": {"key": b"by-dev/saved"}}, {"delete": {"key": b"by-dev/meta/1", "range_end": b"by-dev/meta/2"}},
                 {"delete": meta | {"prev_kv": 1}}, {"range": {"key": b"by-dev/", "range_end": b"by-dev0"}}]
        self.assertNotIn("error", self._ask("txn", {"success": steps}))
        self._compare_watches(streams)
        self.assertGreater(self.events, MANY)
        revoked = self._ask("revoke", {"ID": 7})["header"]["revision"]
        sessions = {"key": b"session/", "range_end": b"session0", "count_only": 1}
        counts = [self._ask("range", sessions | {"revision": revision}).get("count", 0) for revision in (revoked - 1, revoked)]
        self.assertEqual(counts, [TXN_OPS, 0])
        self.saw(f"a deletion of {MANY} keys with all its events, and the end of a lease with {TXN_OPS}, each at one revision")

    def test_locks_and_elections(self) -> None:
        self.assertEqual(self._ask("health", {}), {"status": 1})
        for lease in (10, -11):
            self._ask("grant", {"ID": lease, "TTL": 600})
            key = self._ask("lock", {"name": b"job", "lease": lease})["key"]
            self._ask("range", {"key": key})
            self._ask("unlock", {"key": key})
        self._ask("leader", {"name": b"boss"})
        leader = self._ask("campaign", {"name": b"boss", "lease": 10, "value": b"me"})["leader"]
        for method in ("proclaim", "resign", "proclaim", "resign"):
            self._ask(method, {"leader": leader, **({"value": b"still me"} if method == "proclaim" else {})})
            self._ask("leader", {"name": b"boss"})
            self._ask(method, {})
        self.saw("the same keys, leaders and errors")


if __name__ == "__main__":
    main()
