"""patronusctl etcd import and export with the real etcd: applications, revisions, --check and --mirror."""

from __future__ import annotations

import json
from typing import Any

from case import Case, main
from confirmation import UNCONFIRMED
from etcd_cluster import Etcdctl, GrpcCluster
from etcd_server import EtcdCluster
from etcd_wire import GrpcClient
from operators import CONFLICT, ERROR, OK, USAGE

EVERYTHING = {"key": b"\0", "range_end": b"\0"}
# HSET hash a b, and SETBIT bits 79992 1, which makes a long string.
COMMANDS = b"*4\r\n$4\r\nHSET\r\n$4\r\nhash\r\n$1\r\na\r\n$1\r\nb\r\n" \
           b"*4\r\n$6\r\nSETBIT\r\n$4\r\nbits\r\n$5\r\n79992\r\n$1\r\n1\r\n"


def contents(client: GrpcClient) -> dict[bytes, tuple[bytes, int]]:
    return {one["key"]: (one.get("value", b""), one.get("lease", 0)) for one in client.ask("range", EVERYTHING).get("kvs", [])}


def kinds(report: Any) -> list[tuple[str, str]]:
    return [(one["kind"], one["key"]) for one in report["differences"]]


def codes(report: Any, level: str) -> set[str]:
    return {one["code"] for one in report["findings"] if one["level"] == level}


class Moves(Case):
    def _start(self, *etcd_flags: str) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())
        self.etcd = self.enterContext(EtcdCluster(1, *etcd_flags))
        self.address = f"127.0.0.1:{self.etcd.members[0].port}"
        self.theirs = self._client(self.etcd.members[0].port)

    def _client(self, port: int, token: str = "") -> GrpcClient:
        client = GrpcClient(port, token)
        self.addCleanup(client.close)
        return client

    def _ctl(self, code: int, *arguments: str) -> tuple[Any, str]:
        done = self.cluster.ctl(*arguments, "-o", "json")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout or "null"), done.stderr

    def _move(self, code: int, direction: str, *arguments: str) -> tuple[Any, str]:
        return self._ctl(code, "etcd", direction, self.address, *arguments)

    def _application(self, name: str, *flags: str) -> GrpcClient:
        return self._client(self.cluster.etcd_port, self._ctl(OK, "app", "add", name, "--etcd", *flags)[0]["token"])

    def test_clients_of_two_applications_go_on_after_an_import(self) -> None:
        self._start()
        shop, blog = self._application("shop", "--redis"), self._application("blog")
        self.theirs.ask("grant", {"ID": 7, "TTL": 600})
        for _ in range(300):
            last = self.theirs.ask("put", {"key": b"service", "value": b"up", "lease": 7})["header"]["revision"]
        self.assertIn("shop.etcd, not shop", self._move(ERROR, "import", "--app", "shop", "--namespace", "shop")[1])
        self.assertIn("namespace_unread", codes(self._move(OK, "import", "--namespace", "shop", "--check")[0], "warning"))
        self.assertIn("only for Redis", self._move(USAGE, "import", "--app", "shop", "--follow")[1])
        for name, client in (("shop", shop), ("blog", blog)):
            self.assertEqual(self._move(OK, "import", "--app", name)[0]["restart"], [])
            self.assertEqual(contents(client), {b"service": (b"up", 7)})
            self.assertEqual(client.ask("renew", {"ID": 7})["TTL"], 600)
            self.assertGreater(client.ask("range", EVERYTHING)["kvs"][0]["mod_revision"], last)
            self.assertIn("compacted", client.ask("range", {**EVERYTHING, "revision": last})["error"])
            watch = client.watch()
            self.addCleanup(watch.close)
            watch.send({"create": {**EVERYTHING, "start_revision": last + 1}})
            self.assertTrue(watch.responses.get(timeout=50)["created"])
            self.assertGreater(watch.responses.get(timeout=50)["compact_revision"], last)

        before = blog.ask("range", EVERYTHING)["kvs"]
        self.assertEqual(self._move(OK, "import", "--app", "blog")[0]["unchanged"], 1)
        self._ctl(OK, "snapshot", "save", str(self.cluster.directory / "saved"))
        deleted = blog.ask("delete", EVERYTHING)["header"]["revision"]
        self._ctl(OK, "snapshot", "restore", str(self.cluster.directory / "saved"), "--into-cluster", "--keep-sessions", "--yes")
        self.assertGreater(deleted, before[0]["mod_revision"])
        self.assertGreater(blog.ask("range", EVERYTHING)["kvs"][0]["mod_revision"], deleted)
        self.theirs.ask("revoke", {"ID": 7})
        self._move(OK, "export", "--app", "blog")
        self.assertEqual(contents(self.theirs), {b"service": (b"up", 7)})
        blog.ask("revoke", {"ID": 7})
        self.assertEqual((contents(blog), contents(shop)), ({}, {b"service": (b"up", 7)}))

    def test_check_and_mirror(self) -> None:
        self._start()
        ours = self._application("shop", "--quota", "64KiB")
        for key in (b"a/kept", b"a/done", b"b/done"):
            self.theirs.ask("put", {"key": key, "value": b"1"})
        self._move(OK, "import", "--app", "shop")
        self.theirs.ask("delete", {"key": b"a/done"})
        self.theirs.ask("delete", {"key": b"b/done"})
        self.theirs.ask("put", {"key": b"a/kept", "value": b"2"})
        self.theirs.ask("put", {"key": b"large", "value": b"v" * 100_000})
        self.theirs.ask("put", {"key": b".."})
        before = contents(ours)
        report = self._move(ERROR, "import", "--app", "shop", "--check")[0]
        self.assertEqual((codes(report, "problem"), codes(report, "warning")), ({"exists", "quota", "not_copied"}, {"extra"}))
        self.assertEqual(self._move(OK, "import", "--app", "shop", "--check", "--mirror", "--prefix", "a/")[0]["keys"], 1)
        self.assertIn("will not delete", self._move(ERROR, "import", "--app", "shop", "--mirror", "--prefix", "b/")[1])
        self.assertIn("already connected", self._move(USAGE, "import", "--app", "shop", "--replace", UNCONFIRMED)[1])
        self.assertEqual(contents(ours), before)

        self.assertEqual(kinds(self._move(CONFLICT, "import", "--app", "shop", "--replace", "--prefix", "a/")[0]), [("extra", "a/done")])
        self.assertEqual(self._move(OK, "import", "--app", "shop", "--mirror", "--prefix", "a/")[0]["deleted"], 1)
        self.assertEqual(contents(ours), {b"a/kept": (b"2", 0), b"b/done": (b"1", 0)})

    def test_everything_leaves_or_is_reported(self) -> None:
        self._start("--max-txn-ops=16", "--max-request-bytes=200000")
        ours = self._application("shop")
        self.assertIn("does not exist", self._move(ERROR, "export", "--namespace", "shpo")[1])
        queue = [b"job/%x" % lease for lease in (30, 10, 20)]
        for lease in (30, 10, 20, 40):
            ours.ask("grant", {"ID": lease, "TTL": 600})
        for key, lease in zip(queue, (30, 10, 20)):
            ours.ask("put", {"key": key, "lease": lease})
        ours.ask("txn", {"success": [{"put": {"key": b"\xff%d" % number, "value": bytes(range(256))}} for number in range(100)]})
        ours.ask("put", {"key": b"large", "value": b"v" * 1_000_000})
        self._ctl(OK, "state", "put", "shop", "expiring", "soon", "--ttl", "500s")
        written = self.cluster.nodes[0].ask("POST", "/api/v1/redis/shop/write", COMMANDS, {"Content-Type": "application/x-resp"})
        self.assertEqual(written.status, 200, written.text())
        for number in range(40):
            self.theirs.ask("put", {"key": b"old%d" % number})
        report = self._move(ERROR, "export", "--app", "shop", "--check")[0]
        self.assertEqual((codes(report, "problem"), len(contents(self.theirs))), ({"not_copied"}, 40))
        self._move(USAGE, "export", "--app", "shop", "--mirror", UNCONFIRMED)
        self.assertEqual(len(contents(self.theirs)), 40)

        report = self._move(ERROR, "export", "--app", "shop", "--mirror")[0]
        self.assertEqual(sorted(kinds(report)), [("not_copied", "hash"), ("not_copied", "large")])
        self.assertEqual([report[name] for name in ("verified", "deleted", "leases")], [105, 40, 4])
        self.assertRegex("\n".join(report["restart"]), r"(?s)watch keys.*a lock, .*3 keys.*still connected.*127\.0\.0\.1")
        copied, original = contents(self.theirs), contents(ours)
        self.assertAlmostEqual(self.theirs.ask("lease", {"ID": copied.pop(b"expiring")[1]})["grantedTTL"], 450, delta=50)
        self.assertEqual(copied.pop(b"bits"), (bytes(9_999) + b"\x80", 0))
        self.assertEqual(copied, {key: value for key, value in original.items() if key not in (b"expiring", b"bits", b"hash", b"large")})
        self.assertEqual(self.theirs.ask("renew", {"ID": 40})["TTL"], 600)
        by_age = self.theirs.ask("range", {"key": b"job/", "range_end": b"job0", "sort_order": 1, "sort_target": 2})["kvs"]
        self.assertEqual([one["key"] for one in by_age], queue)
        self.assertEqual(self._move(ERROR, "export", "--app", "shop")[0]["unchanged"], 105)

    def test_a_snapshot_through_a_temporary_server(self) -> None:
        self._start()
        ours = self._application("shop")
        self.theirs.ask("grant", {"ID": 7, "TTL": 600})
        self.theirs.ask("put", {"key": b"a", "value": b"1", "lease": 7})
        etcdctl, saved = Etcdctl(self.cluster.directory, "--endpoints", self.address), str(self.cluster.directory / "backup.db")
        etcdctl("snapshot", "save", saved)
        temporary = EtcdCluster(1)
        etcdctl("snapshot", "restore", saved, "--data-dir", str(temporary.directory / "e0"))
        with temporary:
            self._ctl(OK, "etcd", "import", f"127.0.0.1:{temporary.members[0].port}", "--app", "shop")
        self.assertEqual(contents(ours), {b"a": (b"1", 7)})


if __name__ == "__main__":
    main()
