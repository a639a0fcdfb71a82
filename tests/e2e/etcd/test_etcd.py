"""The same requests to the real etcd and to three nodes must get the same answers, besides revisions."""

from __future__ import annotations

import base64
import http.client
import json
import time
from typing import Any, Iterator

from balanced import BalancedCluster
from case import Case, main
from client import Client
from cluster import Cluster
from etcd_server import EtcdCluster

SILENT_SECONDS = 32  # longer than HAProxy lets a request of another kind wait, for its client or a node
VARIES = {"header", "create_revision", "mod_revision"}


def b(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def put(key: str, value: str = "", **more: Any) -> tuple[str, Any]:
    return "kv/put", {"key": b(key), "value": b(value), **more}


def read(key: str, end: str = "", **more: Any) -> tuple[str, Any]:
    return "kv/range", {"key": b(key), "range_end": b(end), **more}


def compare(key: str, target: str, **more: Any) -> dict[str, Any]:
    return {"key": b(key), "target": target, **more}


def txn(compares: list[Any], success: list[Any], failure: list[Any]) -> tuple[str, Any]:
    return "kv/txn", {"compare": compares, "success": success, "failure": failure}


def op(kind: str, key: str, **more: Any) -> dict[str, Any]:
    return {f"request_{kind}": {"key": b(key), **more}}


REQUESTS: list[tuple[str, Any]] = [
    # What Patroni sends.
    ("lease/grant", {"TTL": 30, "ID": "123"}),
    txn([compare("/service/demo/leader", "CREATE", create_revision=0)],
        [op("put", "/service/demo/leader", value=b("p1"), lease="123")], []),
    txn([compare("/service/demo/leader", "CREATE", create_revision=0)], [op("put", "/service/demo/leader", value=b("p2"))], []),
    put("/service/demo/config", "{}"), put("/service/demo/members/p1", "x", lease="123"),
    read("/service/demo/", "/service/demo0", serializable=True),
    txn([compare("/service/demo/config", "MOD", mod_revision=1)], [op("delete_range", "/service/demo/config")], []),
    ("lease/keepalive", {"ID": "123"}), ("lease/keepalive", {"ID": "999"}), put("x", "y", lease="77"),
    ("lease/revoke", {"ID": "123"}), read("/service/demo/", "/service/demo0"),
    ("lease/timetolive", {"ID": "123"}), ("lease/revoke", {"ID": "123"}), ("lease/grant", {"TTL": 99999999999}),
    ("lease/grant", {"TTL": 20, "ID": 50}), put("l", "1", lease=50), put("l", "2", ignore_lease=True), read("l"), put("l", "3"),
    ("lease/timetolive", {"ID": 50, "keys": True}), read("l"), ("kv/lease/revoke", {"ID": 50}), ("kv/deleterange", {"key": b("l")}),
    # Ranges.
    *(put(key, value) for key, value in (("a", "3"), ("b", "1"), ("c", "2"), ("ab", ""))),
    put("a", "4", prev_kv=True), put("a", ignore_value=True), put("a", "5", ignore_value=True), put("none", ignore_value=True),
    read("a"), read("none"), read("a", "c"), read("a", "z", limit=2), read("a", "z", count_only=True), read("a", "z", keys_only=True),
    read("\0", "\0", sort_order="DESCEND"), read("\0", "\0", sort_target="VALUE"), read("\0", "\0", sort_target="VERSION", limit=1),
    read("\0", "\0", sort_order="DESCEND", sort_target="CREATE", limit=2), read("b", "a"), read("a", "z", min_mod_revision=1),
    read(""), read("a", revision=99999999), ("kv/range", {"key": b("a"), "rangeEnd": b("c"), "countOnly": True, "unknown": 1}),
    # Transactions.
    txn([compare("a", "VALUE", value=b("4"))], [op("range", "a", range_end=b("c")), op("put", "d", value=b("1"), prev_kv=True)], []),
    txn([compare("a", "VALUE", value=b("4"), result="GREATER")], [], [op("range", "a")]),
    txn([compare("none", "VALUE", value=b("4"), result="NOT_EQUAL")], [], []),
    txn([compare("a", "VERSION", version=1, result="LESS", range_end=b("z"))], [], []),
    txn([compare("a", "VERSION", version="0", result="GREATER", range_end=b("z"))], [], []),
    txn([compare("none", "LEASE", lease=0)], [], []), txn([], [op("put", "d"), op("put", "d")], []),
    txn([], [op("put", "d"), op("delete_range", "a", range_end=b("z"))], []), txn([], [{}], []),
    txn([], [{"request_txn": txn([compare("d", "VERSION", version=1)], [op("put", "e", value=b("1"))], [op("range", "e")])[1]},
             op("range", "e")], []),
    txn([], [op("put", "f"), {"request_txn": txn([], [op("put", "f")], [])[1]}], []),
    txn([], [{"request_txn": txn([], [op(kind, "f")], [])[1]} for kind in ("delete_range", "put")], []), read("f"),
    txn([compare("a", "MOD")] * 129, [], []), txn([{"target": "MOD"}], [], []), ("kv/txn", {}),
    ("kv/deleterange", {"key": b("none")}), ("kv/deleterange", {"key": b("a"), "range_end": b("c"), "prev_kv": True}),
    ("kv/deleterange", {}), ("kv/deleterange", {"key": b("\0"), "range_end": b("\0")}), ("lease/leases", {}),
    ("kv/compaction", {"revision": 99999999}), ("kv/compaction", {}),
]


def plain(answer: Any) -> Any:
    if isinstance(answer, dict):
        return {name: plain(value) for name, value in answer.items() if name not in VARIES}
    return [plain(one) for one in answer] if isinstance(answer, list) else answer


def watched(client: Client, body: Any) -> Iterator[Any]:
    """The messages of a watch."""
    connection = http.client.HTTPConnection("127.0.0.1", client.port, timeout=15)
    connection.request("POST", "/v3/watch", json.dumps(body), client.with_token())
    response = connection.getresponse()
    assert response.status == 200, response.read()
    try:
        while line := response.readline():
            yield json.loads(line)
    finally:
        connection.close()


class LikeEtcd(Case):
    def test_answers_are_the_same(self) -> None:
        with EtcdCluster() as etcd, Cluster() as cluster:
            cluster.start()
            made = cluster.nodes[0].post("/api/v1/tokens", {"name": "app", "role": "admin"})
            secret = self.assert_status(made, 201).json()["token"]
            token = cluster.nodes[1].post("/v3/auth/authenticate", {"name": "app", "password": secret},
                                          {"Authorization": ""}).json()["token"]
            node = cluster.nodes[0]
            for number, (path, body) in enumerate(REQUESTS):
                wanted = etcd.members[0].post(f"/v3/{path}", body)
                if not body.get("serializable"):  # such a read sees only the latest writes through the same node
                    node = cluster.nodes[number % 3]
                got = node.post(f"/v3/{path}", body, {"Authorization": token})
                self.assertEqual((got.status, plain(got.json())), (wanted.status, plain(wanted.json())), f"{path} {body}")
            events = [self._watch(client, writer) for client, writer in
                      ((etcd.members[0], etcd.members[0]), (cluster.nodes[0], cluster.nodes[2]))]
            self.assertEqual(events[1], events[0])
            urls = [url for member in cluster.nodes[0].post("/v3/cluster/member/list", {}).json()["members"]
                    for url in member["clientURLs"]]
            self.assertEqual(sorted(urls), sorted(f"http://{node.address}" for node in cluster.nodes))
            self.assertEqual(cluster.nodes[0].ask("POST", "/v3/kv/range", b"{}", {"Authorization": "patronus_x"}).json()["code"], 16)
        self.saw(f"{len(REQUESTS)} requests, and a watch of {len(events[0])} changes, get etcd's answers")

    @staticmethod
    def _watch(client: Client, writer: Client) -> list[Any]:
        """All changes after a revision, as a client that keeps a copy gets them; some were made before it watches."""
        path, body = put("w/1", "1")
        revision = int(writer.post(f"/v3/{path}", body).json()["header"]["revision"])
        messages = watched(client, {"create_request": {"key": b("w/"), "range_end": b("w0"), "start_revision": revision, "prev_kv": True}})
        events: list[Any] = []
        assert next(messages)["result"]["created"]
        for path, body in (put("x", "1"), put("w/2", "2"), put("w/1", "3"), ("kv/deleterange", {"key": b("w/"), "range_end": b("w0")})):
            writer.post(f"/v3/{path}", body)
        while len(events) < 5:
            events += next(messages)["result"].get("events", [])
        messages.close()  # type: ignore[attr-defined]
        return [plain(event) for event in events]


class BehindHAProxy(Case):
    def test_a_watch_without_changes_goes_on(self) -> None:
        with BalancedCluster().start() as cluster:
            front = cluster.balancer.client()
            connection = http.client.HTTPSConnection("127.0.0.1", front.port, context=front.context, timeout=SILENT_SECONDS + 30)
            connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": b("quiet")}}), front.with_token())
            response = connection.getresponse()
            self.assertEqual(response.status, 200)
            self.assertTrue(json.loads(response.readline())["result"]["created"])
            time.sleep(SILENT_SECONDS)
            path, body = put("quiet", "1")
            self.assert_status(front.post(f"/v3/{path}", body), 200)
            self.assertEqual(len(json.loads(response.readline())["result"]["events"]), 1)
            connection.close()
        self.saw(f"a change after {SILENT_SECONDS} s without one")


if __name__ == "__main__":
    main()
