"""The export to PostgreSQL through failures: of exporters, of PostgreSQL's primary under Patroni behind HAProxy, and of the cluster."""

from __future__ import annotations

import itertools
import json
import os
import shutil
import signal
import threading
import time

from case import main
from client import Client, Unreachable
from cluster import ROOT, Cluster
from exports import Copy, ExportCase, comparable, keys_of_api
from haproxy import haproxy
from load import NAMESPACE, Writers
from monitoring import SHIPPED, shortened
from offsite import Program
from operators import CONFLICT, OK, run_at
from patroni import PostgresCluster
from postgres_server import PostgresServer, query
from test_patroni import patroni_section
from waiting import DEADLINE_SECONDS, wait_for

EDIT_PAUSE_SECONDS = 0.05
WRITE_PAUSE_SECONDS = 0.01


class Editor(threading.Thread):
    """Creates, changes and deletes sites, policies and keys. A request that fails is not repeated."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self._nodes = cluster.nodes
        self._stopping = threading.Event()
        self._sites: list[str] = []

    def __enter__(self) -> Editor:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self.join()

    def run(self) -> None:
        for turn in itertools.count():
            if self._stopping.wait(EDIT_PAUSE_SECONDS):
                return
            try:
                self._edit(self._nodes[turn % len(self._nodes)], turn)
            except Unreachable:
                continue

    def _edit(self, node: Client, turn: int) -> None:
        node.put("edits", f"key{turn % 20}", bytes([turn % 256]))
        node.delete("edits", f"key{turn * 7 % 20}")
        site = {"name": f"site {turn}", "endpoints": [{"address": "127.0.0.1:9", "interface_type": "fiber"}]}
        if (made := node.post("/api/v1/sites", site)).status == 201:
            self._sites.append(made.json()["id"])
        if len(self._sites) < 3:
            return
        if turn % 3 == 0:
            node.ask("DELETE", f"/api/v1/sites/{self._sites.pop(-2)}")
        elif turn % 3 == 1:
            node.ask("PUT", f"/api/v1/sites/{self._sites[-2]}", json.dumps({**site, "name": f"renamed {turn}"}).encode(),
                     {"Content-Type": "application/json"})
        else:
            node.post("/api/v1/policies", {"name": f"policy {turn}", "source_site": self._sites[0], "destination_site": self._sites[-2]})


class Failures(ExportCase):
    def server(self, primary: PostgresServer | None = None) -> PostgresServer:
        server = PostgresServer(primary)
        self.addCleanup(server.close)
        return server

    def one_address(self, postgres: PostgresCluster) -> int:
        """Starts HAProxy with the shipped file, and returns its port."""
        port = self.ports.take()
        settings = {"FRONT_POSTGRES": f"127.0.0.1:{port}"}
        for number, machine in enumerate(postgres.machines, 1):
            settings |= {f"FRONT_POSTGRES{number}": f"127.0.0.1:{machine.database_port}", f"FRONT_PATRONI_PORT{number}": str(machine.port)}
        balancer = Program([haproxy(), "-db", "-f", str(ROOT / "deploy/haproxy/postgres.cfg")], settings, self.home / "haproxy.log")
        self.addCleanup(balancer.kill)
        wait_for("HAProxy to pass a connection on", lambda: query(port, "SELECT 1"))
        self.assertEqual([query(port, "SELECT pg_is_in_recovery()") for _ in range(4)], 4 * [[(False,)]])
        return port

    def test_the_exporter_and_the_primary_are_killed_under_load(self) -> None:
        cluster = self.started(3)
        namespaces = (NAMESPACE, "edits")
        with PostgresCluster([patroni_section(cluster)] * 2) as postgres:
            copy = Copy(self.one_address(postgres), "patronus")
            arguments = (f"postgres://postgres@127.0.0.1:{copy.port}/postgres", "--ttl", "5s", "--namespace", ",".join(namespaces))
            first = self.follower(cluster.nodes, *arguments)
            first.wait_printed("following changes")
            copy.record_writes()
            second = self.follower(cluster.nodes, *arguments)
            second.wait_printed("waiting to take over")
            pauses = {}

            def recovers_from(what: str) -> None:
                began = time.monotonic()
                writers.wait_for_more(200)
                revision = writers.acknowledged()[-1].mod_revision
                wait_for(f"the export to go on after {what}", lambda: copy.revision() >= revision, 90)
                pauses[what] = time.monotonic() - began
                rows, revision = copy.keys_with_revision()
                self.assertTrue(comparable(rows) == comparable(keys_of_api(cluster.leader(), namespaces, revision=revision)), what)

            with Writers(cluster, 2, pause=WRITE_PAUSE_SECONDS) as writers, Editor(cluster):
                recovers_from("no failure")
                first.kill()
                recovers_from("the exporter")
                third = self.follower(cluster.nodes, *arguments)
                third.wait_printed("waiting to take over")
                leader = cluster.leader()
                leader.kill()
                recovers_from("the cluster's leader")
                leader.start()
                primary, replica = postgres.machines
                primary.kill()
                (second if second.metric("active") else third).kill()
                recovers_from("the primary and the exporter")
                self.assertTrue(replica.is_primary())
                written = writers.finish()
            counts = self.wait_exported(copy, cluster.leader(), *namespaces)
            self.assertEqual(copy.value(f"SELECT count(*) FROM keys WHERE namespace = '{NAMESPACE}'"), len(written))
            self.assertNotIn(0, counts.values())
            self.assertEqual(copy.repeated_writes(), [])
        self.saw(f"equal: {counts}; current again after " + ", ".join(f"{what} {took:.1f} s" for what, took in pauses.items()))

    def test_a_failover_that_loses_transactions(self) -> None:
        node = self.started().nodes[0]
        primary = self.server()
        url = primary.url()
        self.assertEqual(run_at([node], self.home, "export", "postgres", url, "--namespace", "shop").returncode, OK)
        Copy(primary.port, "patronus").record_writes()
        node.put("shop", "goes", b"1")
        replica = self.server(primary)
        # The replica is named first, and passed over.
        follower = self.follower([node], url.replace("@", f"@127.0.0.1:{replica.port},"), "--namespace", "shop", "--interval", "50ms")
        copy = Copy(replica.port, "patronus")
        self.wait_exported(copy, node, "shop")
        replica.stop()
        node.delete("shop", "goes")
        node.put("shop", "lost", b"1")
        self.add_site(node, "Bern")
        self.wait_exported(Copy(primary.port, "patronus"), node, "shop")
        primary.stop()
        replica.start()
        self.assertEqual((copy.sql("SELECT key FROM keys"), copy.rows("sites")), ([("goes",)], []))
        replica.sql("SELECT pg_promote()")
        self.wait_exported(copy, node, "shop")
        self.assertEqual(copy.repeated_writes(), [])
        self.assertEqual(follower.metric("copies_total"), 0)

    def test_a_database_that_hangs_and_a_schema_that_is_dropped(self) -> None:
        node, server = self.started().nodes[0], self.server()
        copy = Copy(server.port, "patronus")
        follower = self.follower([node], server.url(), "--timeout", "2s")
        follower.wait_printed("following changes")
        session = copy.value("SELECT pid FROM pg_stat_activity WHERE usename = 'exporter'")
        os.kill(session, signal.SIGSTOP)
        try:
            follower.wait_printed("timed out waiting for PostgreSQL")
        finally:
            os.kill(session, signal.SIGCONT)
        self.add_site(node, "Bern")
        self.wait_exported(copy, node)
        before = follower.text().count("following changes")
        copy.sql("DROP SCHEMA patronus CASCADE")
        follower.wait_printed("following changes", before + 1)
        self.wait_exported(copy, node)

    def test_a_restored_snapshot_and_disks_that_were_set_back(self) -> None:
        cluster, server = self.started(), self.server()
        node, copy = cluster.nodes[0], Copy(server.port, "patronus")
        node.put("shop", "early", b"1")
        snapshot = str(self.home / "state.snapshot")
        self.assertEqual(run_at([node], self.home, "snapshot", "save", snapshot).returncode, OK)
        node.terminate()
        shutil.copytree(node.data, self.home / "disk")
        node.start()
        cluster.wait_ready()
        arguments = (server.url(), "--namespace", "shop", "--interval", "50ms")
        follower = self.follower([node], *arguments)
        follower.wait_printed("following changes")
        for number in range(100):
            node.put("shop", f"late{number}", b"1")
        self.add_site(node, "Bern")
        self.wait_exported(copy, node, "shop")
        restored = run_at([node], self.home, "snapshot", "restore", snapshot, "--into-cluster", "--yes")
        self.assertEqual(restored.returncode, OK, restored.stderr)
        counts = self.wait_exported(copy, node, "shop")
        self.assertEqual((counts["keys"], counts["sites"]), (1, 0))

        self.assertEqual(follower.terminate(), OK)
        node.terminate()
        shutil.rmtree(node.data)
        shutil.copytree(self.home / "disk", node.data)
        node.start()
        cluster.wait_ready()
        refused = run_at([node], self.home, "export", "postgres", *arguments)
        self.assertEqual((refused.returncode, "must have been rolled back" in refused.stderr), (CONFLICT, True), refused.stderr)
        replaced = run_at([node], self.home, "export", "postgres", *arguments, "--replace", node.status()["cluster_id"])
        self.assertEqual(replaced.returncode, OK, replaced.stderr)
        self.assert_equal_tables(copy, node, "shop")

    def test_a_history_that_is_too_short_for_a_copy(self) -> None:
        cluster, server = self.started(), self.server()
        node = cluster.nodes[0]
        self.assertEqual(run_at([node], self.home, "namespace", "set", NAMESPACE, "--history", "0").returncode, OK)
        with Writers(cluster, 2) as writers:
            writers.wait_for_more(2000)
            follower = self.follower([node], server.url(), "--namespace", NAMESPACE)
            follower.wait_printed(f"patronusctl namespace set {NAMESPACE} --history 256MiB")
            self.assertEqual(run_at([node], self.home, "namespace", "set", NAMESPACE, "--history", "256MiB").returncode, OK)
            follower.wait_printed("following changes")
            writers.finish()
        self.wait_exported(Copy(server.port, "patronus"), node, NAMESPACE)

    def test_prometheus_notices_a_lag(self) -> None:
        node, server = self.started().nodes[0], self.server()
        follower = self.follower([node], server.url())
        follower.wait_printed("following changes")
        (self.home / "alerts.yml").write_text(shortened((SHIPPED / "alerts.yml").read_text()))
        (self.home / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "patronus-export", "static_configs": [{"targets": [f"127.0.0.1:{follower.listener.port}"]}]}]}))
        prometheus = Client(self.ports.take())
        program = Program(["prometheus", f"--config.file={self.home}/prometheus.yml", f"--storage.tsdb.path={self.home}/data",
                           f"--web.listen-address=127.0.0.1:{prometheus.port}"], {}, self.home / "prometheus.log")
        self.addCleanup(program.kill)

        def fires() -> bool:
            alerts = prometheus.ask("GET", "/api/v1/alerts").json()["data"]["alerts"]
            return any(alert["labels"]["alertname"] == "ExportLags" and alert["state"] == "firing" for alert in alerts)

        wait_for("Prometheus to be ready", lambda: prometheus.ask("GET", "/-/ready").status == 200)
        server.stop()
        wait_for("the alert", fires, 2 * DEADLINE_SECONDS)
        self.assertGreater(follower.metric("lag_seconds"), 30)
        server.start()
        wait_for("the alert to end", lambda: not fires())
        follower.kill()
        wait_for("the alert without an exporter", fires)


if __name__ == "__main__":
    main()
