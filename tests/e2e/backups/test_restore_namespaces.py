"""One application's FLUSHALL is undone from a snapshot file, while another application keeps writing."""

from __future__ import annotations

import json
import tempfile
import threading
from pathlib import Path
from typing import Any

from case import Case, main
from cluster import Cluster
from operators import run_at
from ports import Ports
from redis_wire import Wire
from waiting import wait_for


class RestoreNamespaces(Case):
    def test_flushall_is_undone_while_another_application_writes(self) -> None:
        ports, cluster = Ports(), Cluster()
        self.addCleanup(ports.release)
        redis_port = ports.take()
        cluster.nodes[0].environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{redis_port}"
        with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as home, cluster.start():
            node = cluster.leader()
            file = str(Path(home) / "state.snapshot")

            def connect(name: str) -> Wire:
                made = node.post("/api/v1/tokens", {"name": name, "role": "operator", "redis_namespace": name})
                self.assert_status(made, 201)
                wire = Wire(redis_port)
                wait_for("the token is known", lambda: wire.ask(b"AUTH", made.json()["token"].encode()).kind == "+")
                self.addCleanup(wire.close)
                return wire

            def restore(*arguments: str, succeeds: bool = True) -> str:
                done = run_at(cluster.nodes, Path(home), "snapshot", "restore", file, "--into-cluster", *arguments)
                self.assertEqual(done.returncode == 0, succeeds, done.stdout + done.stderr)
                return done.stdout if succeeds else done.stderr

            def expect_saved_keys(wire: Wire) -> None:
                self.assertEqual(wire.ask(b"HGET", b"cart", b"apples").value, b"3")
                self.assertGreater(int(wire.ask(b"TTL", b"session").value), 500)
                wire.ask(b"SELECT", b"7")
                self.assertEqual([one.value for one in wire.ask(b"LRANGE", b"jobs", b"0", b"-1").value], [b"a", b"b"])
                wire.ask(b"SELECT", b"0")
                self.assertEqual(wire.ask(b"DBSIZE").value, b"2")

            shop, blog = connect("shop"), connect("blog")
            for command in (b"HSET cart apples 3", b"SET session s EX 600", b"SELECT 7", b"RPUSH jobs a b", b"SELECT 0"):
                shop.ask(*command.split())
            stopping = threading.Event()
            lengths: list[bytes] = []

            def write() -> None:
                while not stopping.is_set():
                    lengths.append(blog.ask(b"RPUSH", b"posts", b"%d" % len(lengths)).value)

            writer = threading.Thread(target=write)
            writer.start()
            try:
                self.assertEqual(run_at(cluster.nodes, Path(home), "snapshot", "save", file).returncode, 0)
                shop.ask(b"FLUSHALL")
                shop.ask(b"SET", b"later", b"x")
                self.assertIn("contains no keys to restore", restore("--app", "shpo", "--yes", succeeds=False))
                self.assertIn("broader access than the original", restore("--app", "shop", "--as", "blog", "--yes", succeeds=False))
                plan = json.loads(restore("--app", "shop", "--dry-run", "-o", "json"))
                self.assertEqual([(one["as"], one["keys_now"], one["keys"]) for one in plan["namespaces"] if one["keys"]],
                                 [("shop", 1, 2), ("shop-7", 0, 1)])
                self.assertEqual([(one["namespace"], one["key"]) for one in plan["first_later_writes"]], [("shop", "later")])
                restore("--app", "shop", "--as", "before", "--yes")
                self.assertEqual(shop.ask(b"DBSIZE").value, b"1")
                told = restore("--app", "shop", "--yes")
                self.assertRegex(told, r"shop-7 +0 +shop-7 +1")
            finally:
                stopping.set()
                writer.join()
            expect_saved_keys(shop)
            expect_saved_keys(connect("before"))
            self.assertTrue(node.ask("GET", "/api/v1/namespaces/before-7").json()["private"])
            self.assertEqual(lengths, [b"%d" % (number + 1) for number in range(len(lengths))])
            self.assertEqual([int(one.value) for one in blog.ask(b"LRANGE", b"posts", b"0", b"-1").value], list(range(len(lengths))))
            self.saw(f"{len(lengths)} writes of the other application, none refused or lost:\n{told}")

    def test_a_removed_application_returns_whole_and_revoked_access_does_not(self) -> None:
        ports, cluster = Ports(), Cluster(size=1)
        self.addCleanup(ports.release)
        node, redis_port = cluster.nodes[0], ports.take()
        node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{redis_port}"
        with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as home, cluster.start():
            file = f"{home}/state.snapshot"

            def ctl(*arguments: str) -> str:
                done = run_at([node], Path(home), *arguments)
                self.assertEqual(done.returncode, 0, done.stderr)
                return done.stdout

            def get(path: str) -> Any:
                return self.assert_status(node.ask("GET", f"/api/v1/{path}"), 200).json()

            def settings(name: str) -> dict[str, Any]:
                return {key: value for key, value in get(f"applications/{name}").items() if key not in ("mod_revision", "usage", "tokens")}

            ctl("backup", "set", f"file://{home}/backups")
            old_token = json.loads(ctl("app", "add", "shop", "--redis", "--etcd", "--quota", "8MiB", "-o", "json"))["token"]
            for arguments in (("pg", "--etcd"), ("pg-2", "--etcd"), ("wiki", "--host", "wiki.example.org", "--upstream", "127.0.0.1:1")):
                ctl("app", "add", *arguments)
            shop = Wire(redis_port)
            shop.ask(b"AUTH", old_token.encode())
            self.assertEqual(shop.ask(*b"CONFIG SET notify-keyspace-events Ex".split()).kind, "+")
            shop.close()
            for namespace in ("shop-3", "shop.etcd", "pg", "pg-2", "team"):
                self.assert_status(node.put(namespace, "key", b"before"), 201)
            ctl("group", "add", "staff")
            ctl("app", "rule", "add", "wiki", "--path", "/admin", "--group", "staff")
            ctl("namespace", "set", "shop-3", "--quota", "1MiB")
            ctl("namespace", "grant", "team", "--group", "staff")
            site = node.post("/api/v1/sites", {"name": "Oslo", "endpoints": []}).json()["id"]
            probe_key = get(f"sites/{site}/probe-key")["key"]
            before = [settings(name) for name in ("shop", "pg", "wiki")]
            ctl("snapshot", "save", file)
            snapshots, revision = get("snapshots"), node.applied_index()
            for name in ("shop", "pg", "wiki"):
                ctl("app", "remove", name, "--yes")
            ctl("namespace", "remove", "team", "--yes")
            self.assert_status(node.ask("DELETE", f"/api/v1/sites/{site}"), 204)
            self.assert_status(node.put("pg-2", "key", b"after"), 200)
            ctl("backup", "now")
            self.assertIn("remove application", ctl("backup", "log", "--namespace", "shop.etcd"))

            restore = ("backup", "restore", "--into-cluster", "--revision")
            for later in range(1, 5):
                plan = ctl(*restore, str(revision + later), "--namespace", "pg-2", "--dry-run")
                self.assertRegex(plan, r"\n\d+ +pg-2 +key\n")
            self.assertEqual(get("snapshots"), snapshots)

            token = json.loads(ctl(*restore, str(revision), "--app", "shop", "--yes", "-o", "json"))["token"]
            ctl(*restore, str(revision), "--app", "pg", "--yes")
            self.saw(plan + ctl("snapshot", "restore", file, "--into-cluster", "--app", "wiki", "--yes"))
            self.assertEqual([node.get(namespace, "key").body for namespace in ("shop-3", "shop.etcd", "pg", "pg-2")],
                             [b"before", b"before", b"before", b"after"])
            self.assertEqual([settings(name) for name in ("shop", "pg", "wiki")], before)
            self.assertEqual(get("namespaces/shop-3")["quota_bytes"], 1 << 20)
            shop = Wire(redis_port)
            self.addCleanup(shop.close)
            self.assertEqual([shop.ask(b"AUTH", one.encode()).kind for one in (old_token, token)], ["-", "+"])
            self.assertEqual(shop.ask(*b"CONFIG GET notify-keyspace-events".split()).value[1].value, b"xE")

            self.saw(ctl("snapshot", "restore", file, "--into-cluster", "--yes"))
            self.assertEqual((node.get("team", "key").body, get("namespaces/team")["grants"]), (b"before", []))
            self.assertNotEqual(get(f"sites/{site}/probe-key")["key"], probe_key)


if __name__ == "__main__":
    main()
