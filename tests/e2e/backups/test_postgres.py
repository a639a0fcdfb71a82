"""patronusctl export postgres with a real PostgreSQL. test_postgres_failover.py has the failovers."""

from __future__ import annotations

import base64
import json
import os
import signal
import subprocess

from case import main
from certificates import patronusctl
from cluster import ROOT, Node, clean_environment
from exports import Copy, ExportCase, Follower, comparable, keys_of_api
from haproxy import haproxy
from load import NAMESPACE, Writers
from operators import CONFLICT, ERROR, NOT_ALLOWED, OK, USAGE
from postgres_server import PASSWORD, PostgresServer
from waiting import DEADLINE_SECONDS, wait_for

JSON = {"Content-Type": "application/json"}
ODD_KEYS = {b"plain": b"", b"nul\0key": b"nul\0value", b"\xff\xfe": b"\x80", "Zürich '\"\\\n".encode(): "\\u0000 \U0001F600".encode(),
            os.urandom(2048).hex().encode(): b"too long for a B-tree", b"large": os.urandom(1_000_000)}


class Export(ExportCase):
    postgres: PostgresServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.postgres = PostgresServer()
        cls.addClassCleanup(cls.postgres.close)

    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.started()
        self.node = self.cluster.nodes[0]
        self.copy = Copy(self.postgres.port, "patronus")
        self.addCleanup(self.postgres.sql, "DROP SCHEMA IF EXISTS patronus CASCADE")

    def run_ctl(self, node: Node, code: int, *arguments: str, **settings: str) -> subprocess.CompletedProcess[str]:
        settings = {"HOME": str(self.home), "PATRONUS_TOKEN": str(node.token), "PATRONUS_ENDPOINTS": f"http://{node.address}", **settings}
        done = subprocess.run([str(patronusctl()), *arguments], env=clean_environment(settings), capture_output=True, text=True,
                              timeout=DEADLINE_SECONDS, check=False, stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertNotIn("hunter2", done.stdout + done.stderr)
        return done

    def export(self, *arguments: str, code: int = OK) -> subprocess.CompletedProcess[str]:
        return self.run_ctl(self.node, code, "export", "postgres", self.postgres.url(), *arguments)

    def changes_of_export(self, *arguments: str) -> dict[str, tuple[int, int]]:
        tables = json.loads(self.export("-o", "json", *arguments).stdout)["tables"]
        return {name: (one["written"], one["deleted"]) for name, one in tables.items() if any(one.values())}

    def follow(self, *arguments: str) -> Follower:
        return self.follower([self.node], self.postgres.url(), "--interval", "20ms", *arguments)

    def test_one_run_copies_everything_and_the_next_only_the_changes(self) -> None:
        bern, basel, unused = (self.add_site(self.node, name) for name in ("Bern", "Basel 'O\"\\", "Genève"))
        policy = {"name": "voice", "source_site": bern, "destination_site": basel, "max_latency_ms": 0.125}
        self.assert_status(self.node.post("/api/v1/policies", policy), 201)
        admin = self.node.ask("GET", "/api/v1/users").json()["items"][0]["id"]
        self.assert_status(self.node.post("/api/v1/groups", {"name": "shop", "users": [admin]}), 201)
        for key, value in ODD_KEYS.items():
            put = {"op": "put", "key_base64": base64.b64encode(key).decode(), "value_base64": base64.b64encode(value).decode()}
            self.assert_status(self.node.batch("odd", {"then": [put]}), 200)
        for namespace in ("shop", "hidden"):
            self.assert_status(self.node.put(namespace, "plain", b"1"), 201)

        self.assertIn("is at revision", self.export("--namespace", "odd", "--namespace", "shop").stdout)
        counts = self.assert_equal_tables(self.copy, self.node, "odd", "shop")
        self.assertNotIn(0, counts.values())
        everything = str([self.copy.rows(table) for table in counts])
        for secret in ("argon2", self.node.token, self.node.ask("GET", f"/api/v1/sites/{bern}/probe-key").json()["key"]):
            self.assertNotIn(secret, everything)
        self.assertEqual(self.changes_of_export("--namespace", "odd,shop"), {})

        self.assert_status(self.node.ask("DELETE", f"/api/v1/sites/{unused}"), 204)
        self.assert_status(self.node.batch("odd", {"then": [{"op": "delete", "key_base64": "//4="}]}), 200)
        self.assert_status(self.node.put("odd", "plain", b"\xff"), 200)
        self.assertIn("shop", self.export("--namespace", "odd", code=USAGE).stderr)
        self.assertEqual(self.changes_of_export("--namespace", "odd", "--yes"),
                         {"sites": (0, 1), "endpoints": (0, 2), "audit": (1, 0), "keys": (1, 2)})
        self.assert_equal_tables(self.copy, self.node, "odd")
        self.copy.sql("DELETE FROM audit WHERE revision > (SELECT min(revision) FROM audit); UPDATE audit SET revision = 1")
        self.assertIn("gap", self.export("--namespace", "odd").stderr)
        self.saw(str(counts))

    def test_a_users_table_without_login_columns_gets_them_where_that_is_possible(self) -> None:
        self.export()
        self.copy.sql("ALTER TABLE users DROP invited_until, DROP provider, DROP factors, DROP lacks_factor, DROP username, "
                      "ADD provider text DEFAULT 'mine'")
        user = {"email": "new@example.org", "name": "New", "role": "viewer", "password": "a password for this test"}
        self.assert_status(self.node.post("/api/v1/users", user), 201)
        self.assertIn("rename the existing column", self.export(code=CONFLICT).stderr)
        self.assertEqual(self.copy.sql("SELECT provider FROM users"), [("mine",)])
        self.copy.sql("ALTER TABLE users DROP provider, OWNER TO postgres; GRANT ALL ON users TO exporter")
        self.assertIn("as the table owner", self.export("--follow", code=NOT_ALLOWED).stderr)
        self.copy.sql("ALTER TABLE users OWNER TO exporter")
        self.assertEqual(self.changes_of_export(), {"users": (2, 0), "audit": (1, 0)})
        self.assert_equal_tables(self.copy, self.node)

    def test_so_does_a_table_of_endpoints_without_unknown_costs(self) -> None:
        self.export()
        self.copy.sql("ALTER TABLE endpoints DROP cost_unknown, DROP gateway, DROP interface, OWNER TO postgres")
        self.copy.sql("GRANT ALL ON endpoints TO exporter; ALTER TABLE sites DROP networks")
        line = {"address": "127.0.0.1:9", "interface_type": "satellite", "interface": "sat0"}
        site = {"name": "ship", "endpoints": [line], "networks": ["10.9.0.0/24"]}
        self.assert_status(self.node.post("/api/v1/sites", site), 201)
        revision = self.copy.revision()
        statement = self.export(code=NOT_ALLOWED).stderr.partition("run: ")[2]
        self.assertEqual(self.copy.revision(), revision)
        self.copy.sql(f"{statement}; ALTER TABLE endpoints OWNER TO exporter")
        self.export()
        self.assertEqual(self.copy.sql("SELECT interface_type, cost_per_gb FROM endpoints WHERE cost_unknown"), [("satellite", 0)])
        routed = self.copy.sql("SELECT networks[1], interface FROM sites JOIN endpoints ON site_id = id WHERE name = 'ship'")
        self.assertEqual(routed, [("10.9.0.0/24", "sat0")])

    def test_under_load_every_commit_is_the_cluster_at_one_revision(self) -> None:
        for first in range(0, 2500, 125):  # so the first copy has several pages
            puts = [{"op": "put", "key": f"a{number}", "value": ""} for number in range(first, first + 125)]
            self.assert_status(self.node.batch(NAMESPACE, {"then": puts}), 200)
        with Writers(self.cluster, 2) as writers:
            writers.wait_for_more(1)
            for _ in range(2):  # a copy, then the changes
                self.export("--namespace", NAMESPACE)
                rows, revision = self.copy.keys_with_revision()
                self.assertTrue(comparable(rows) == comparable(keys_of_api(self.node, [NAMESPACE], revision=revision)))
            self.copy.record_writes()
            follower = self.follow("--namespace", NAMESPACE)
            follower.wait_printed("following changes")
            self.add_site(self.node, "Bern")
            writers.wait_for_more(50)
            writers.finish()
        counts = self.wait_exported(self.copy, self.node, NAMESPACE)
        self.assertEqual(self.copy.repeated_writes(), [])
        self.assertEqual((follower.metric("active"), follower.metric("copies_total"), follower.metric("failures_total")), (1, 0, 0))
        self.assertEqual(follower.terminate(), OK)
        self.assertIn(False, [one["lags"] for one in self.node.status()["exports"]], "the cluster knows of the export")
        self.assertEqual(self.node.ask("GET", "/api/v1/locks/postgres-export").json()["items"], [])
        self.saw(f"{counts['keys']} keys")

    def test_a_namespace_whose_history_has_ended_is_compared(self) -> None:
        self.run_ctl(self.node, OK, "namespace", "set", "cache", "--history", "0")
        for namespace in ("cache", "shop"):
            for key in ("stays", "changes", "goes"):
                self.node.put(namespace, key, b"1")
        self.export("--namespace", "cache,shop")
        for namespace in ("cache", "shop"):
            self.node.put(namespace, "changes", b"2")
            self.node.delete(namespace, "goes")
        done = self.export("--namespace", "cache,shop", "-o", "json")
        self.assertRegex(done.stderr, r"\Apatronusctl: the history of namespace cache does not go back.*\n\Z")
        self.assertEqual(json.loads(done.stdout)["tables"]["keys"], {"written": 2, "deleted": 2})
        self.assert_equal_tables(self.copy, self.node, "cache", "shop")

    def pause_in_a_transaction(self, follower: Follower) -> None:
        """While the node is paused, the exporter waits for it with the state locked."""
        self.node.pause()
        wait_for("the exporter to wait in a transaction", lambda: self.copy.sql(
            "SELECT FROM pg_stat_activity WHERE state = 'idle in transaction' AND state_change < now() - interval '200 ms'"))
        follower.process.send_signal(signal.SIGSTOP)
        self.node.resume()
        self.assertEqual(self.copy.sql("SELECT FROM export_state FOR UPDATE SKIP LOCKED"), [])

    def test_a_paused_exporter_neither_blocks_its_successor_nor_writes(self) -> None:
        first = self.follow("--namespace", "shop")
        first.wait_printed("following changes")
        self.copy.record_writes()
        self.assertIn("holds the lock", self.export(code=CONFLICT).stderr)
        second = self.follow("--namespace", "shop")
        second.wait_printed("waiting to take over")
        self.assertEqual(second.metric("active"), 0)
        self.pause_in_a_transaction(first)
        lock = self.node.ask("GET", "/api/v1/locks/postgres-export").json()["items"][0]
        self.run_ctl(self.node, OK, "lock", "release", f"postgres-export/{lock['name']}", str(lock["fencing_token"]))
        second.wait_printed("following changes")
        self.node.put("shop", "key", b"1")
        self.wait_exported(self.copy, self.node, "shop")
        first.process.send_signal(signal.SIGCONT)
        first.wait_printed("waiting to take over")
        self.assertEqual((first.metric("active"), second.metric("active"), second.metric("failures_total")), (0, 1, 0))
        self.assertEqual(self.copy.repeated_writes(), [])

    def test_the_database_refuses_a_lower_token_although_the_cluster_accepts_it(self) -> None:
        follower = self.follow()
        follower.wait_printed("following changes")
        revision = self.copy.value("UPDATE export_state SET fencing_token = 2 * fencing_token, exporter = 'other' RETURNING revision")
        follower.wait_printed("the exporter on other took over")
        self.assertEqual(follower.terminate(), OK)
        self.assertIn("took over", self.export(code=CONFLICT).stderr)
        self.assertEqual(self.copy.revision(), revision)

    def test_the_copy_of_another_cluster_is_only_replaced_on_request(self) -> None:
        self.add_site(self.node, "Bern")
        self.node.put("shop", "old", b"1")
        self.export("--namespace", "shop")
        old, self.node = self.node, self.started().nodes[0]
        self.node.put("shop", "new", b"1")
        self.assertIn(f"--replace {old.status()['cluster_id']}", self.export("--follow", code=CONFLICT).stderr)
        self.assert_equal_tables(self.copy, old, "shop")
        self.export("--namespace", "shop", "--replace", old.status()["cluster_id"])
        self.assert_equal_tables(self.copy, self.node, "shop")

    def test_mistakes_are_named_and_no_password_is_printed(self) -> None:
        url, place = self.postgres.url(), f"127.0.0.1:{self.postgres.port}"
        self.postgres.sql("CREATE SCHEMA shop AUTHORIZATION exporter; CREATE TABLE shop.users AS SELECT 1 AS id; CREATE SCHEMA closed")
        self.postgres.sql("CREATE DATABASE latin ENCODING LATIN1 TEMPLATE template0")
        viewer = self.run_ctl(self.node, OK, "token", "add", "viewer").stdout.strip()
        (self.home / "libpq.so.5").write_text("no library")
        for code, words, arguments, settings in (
                (NOT_ALLOWED, "password authentication failed", [self.postgres.url("hunter2")], {}),
                (NOT_ALLOWED, "set PGPASSWORD", [f"postgres://exporter@{place}/postgres"], {}),
                (NOT_ALLOWED, "--role admin", [url, "--follow"], {"PATRONUS_TOKEN": viewer}),
                (NOT_ALLOWED, "permission denied for schema closed", [url, "--schema", "closed"], {}),
                (CONFLICT, "tables that were not created by an export (users)", [url, "--schema", "shop"], {}),
                (ERROR, "Connection refused", [f"postgres://exporter:hunter2@127.0.0.1:{self.ports.take()}/postgres"], {}),
                (ERROR, '"absent" does not exist', [self.postgres.url(database="absent")], {}),
                (ERROR, "encoding LATIN1", [self.postgres.url(database="latin")], {}),
                (ERROR, "install libpq5", [url], {"LD_LIBRARY_PATH": str(self.home)}),
                (ERROR, "Address already in use", [url, "--metrics-addr", place], {}),
                (USAGE, "%25", [self.postgres.url("hunter2%")], {}),
                (USAGE, "not expected", [url, url], {}),
                (USAGE, "the system's own", [url, "--namespace", "_tokens"], {}),
                (USAGE, "--schema must consist of", [url, "--schema", 'a"b'], {})):
            with self.subTest(words):
                done = self.run_ctl(self.node, code, "export", "postgres", *arguments, **settings)
                self.assertRegex(done.stderr, r"\Apatronusctl: .+\n\Z")
                self.assertIn(words, done.stderr)
        self.assertIn("unknown command", self.run_ctl(self.node, USAGE, "export", url).stderr)
        self.assertEqual(self.postgres.sql("SELECT id FROM shop.users"), [(1,)])
        # As the service starts it.
        self.run_ctl(self.node, OK, "export", "postgres", PATRONUS_EXPORT_NAMESPACES="a, b", PGPASSWORD=PASSWORD,
                     PATRONUS_EXPORT_URL=f"host=127.0.0.1 port={self.postgres.port} user=exporter dbname=postgres")
        self.assertEqual(self.copy.value("SELECT namespaces FROM export_state"), ["a", "b"])

    def test_haproxy_accepts_its_file(self) -> None:
        machines = {f"FRONT_POSTGRES{number}": f"127.0.0.1:{self.ports.take()}" for number in (1, 2, 3)}
        done = subprocess.run([haproxy(), "-c", "-dW", "-f", str(ROOT / "deploy/haproxy/postgres.cfg")], env=machines, capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    main()
