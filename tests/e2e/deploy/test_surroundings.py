"""A node among other programs: signals, probes and old clients, a wrong clock, what Litestream leaves behind, and HAProxy's part
for Patroni and for WebSockets."""

from __future__ import annotations

import contextlib
import json
import signal
import sqlite3
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from balanced import BalancedCluster
from case import Case, main
from certificates import Authority
from client import Client
from cluster import ROOT, Cluster
from haproxy import HAProxy
from ports import Ports
from waiting import wait_for
from wall_clock import WallClock
from websocket import FINAL, PING, WebSocket

SOCKETS = 100


class OneNode(Case):
    def test_signals(self) -> None:
        with Cluster(size=1).start() as cluster:
            node = cluster.nodes[0]
            for number in (signal.SIGUSR1, signal.SIGUSR2):
                node.signal(number)
                node.wait_logged(f"{number.name} received and ignored")
            node.signal(signal.SIGQUIT)
            self.assertEqual(node.wait_ended(), 0)
            node.wait_logged("SIGQUIT received")

    def test_clients_that_speak_otherwise(self) -> None:
        with Cluster(size=1, tls=True).start() as cluster:
            assert cluster.authority is not None
            node = cluster.nodes[0]
            plain = Client(node.port)
            plain.token = node.token
            for path in ("/health", "/health/live", "/health/ready"):
                self.assert_status(plain.ask("GET", path), 200)
            for answer in (plain.ask("GET", "/metrics"), plain.ask("GET", "/"), plain.put("app", "key", b"value")):
                self.assertIn("https://", self.assert_problem(answer, 400)["detail"])
            old = subprocess.run(["curl", "--silent", "--show-error", "--fail", "--http1.0", "--noproxy", "*", "--cacert",
                                  str(cluster.authority.certificate), f"https://{node.address}/health"], capture_output=True, check=False)
            self.assertEqual(old.returncode, 0, old.stderr)

    def test_what_litestream_leaves_keeps_no_node_down(self) -> None:
        for left in ("a WAL", "a database"):
            with self.subTest(left), Cluster(size=1) as cluster:
                node = cluster.nodes[0]
                if left == "a WAL":
                    node.database.with_name("dashboard.db-wal").write_bytes(bytes(4152))
                else:
                    with contextlib.closing(sqlite3.connect(node.database)) as database:
                        database.executescript("PRAGMA journal_mode = WAL; CREATE TABLE _litestream_seq (id INTEGER PRIMARY KEY, seq)")
                node.start()
                wait_for("it to be ready, or to end", lambda node=node: not node.alive() or node.is_ready())
                self.assertTrue(node.alive(), node.log_lines())


class Together(Case):
    def test_a_clock_that_is_days_behind(self) -> None:
        with Cluster(tls=True) as cluster:
            clock = WallClock(cluster)
            clock.give_to(cluster.nodes[0])
            clock.set("-5d")
            cluster.start()
            self.assert_status(cluster.nodes[0].put("app", "key", b"value"), 201)

    def test_what_the_balancer_does_not_understand_stops_it(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as place:
            application = {"FRONT_APP1": "127.0.0.1:1", "FRONT_APP_HOST": "app.test", "FRONT_LUA": str(ROOT / "deploy/haproxy/login.lua")}

            def check(settings: dict[str, str]) -> tuple[int, str]:
                authority = Authority(Path(tempfile.mkdtemp(dir=place)) / "tls")
                return HAProxy(authority, ["127.0.0.1:1"] * 3, ports, settings=application | settings).check()

            self.assertEqual(check({"FRONT_APP_ADMIN": "/admin, users/*", "FRONT_END": "another program's"})[0], 0)
            for wrong in ({"FRONT_APP_ADMIN": "^/admin"}, {"FRONT_APP_OPERATOR": "/*/edit"}, {"FRONT_APP_ADMINS": "/admin"},
                          {"FRONT_APP_GROUP": "shop, team"}, {"FRONT_APP2": "a.test:80,b.test:80"},
                          {"FRONT_APP_HOST": "a.test,b.test"}, {"FRONT_METRIC_FROM": "::1", "CONFIG": "/etc/haproxy/patronus.cfg"}):
                code, said = check(wrong)
                self.assertNotEqual(code, 0, wrong)
                self.assertIn(next(iter(wrong)), said)

    def test_behind_the_balancer(self) -> None:
        with BalancedCluster().start() as cluster:
            client = cluster.balancer.client()
            with contextlib.ExitStack() as stack:
                sockets = [stack.enter_context(WebSocket(cluster.balancer.client(), "/ws/metrics")) for _ in range(SOCKETS)]
                for socket in sockets:
                    self.assertEqual(socket.read_message()["type"], "cluster")
                events = stack.enter_context(WebSocket(client, "/ws/events"))
                events.send(FINAL | PING, b"there?")
                self.assertEqual(events.read_pongs(1), (b"there?",))

            # The node that a client sticks to dies while it has the renewal of a lease.
            lease = {"ID": self.assert_status(client.post("/v3beta/lease/grant", {"TTL": 600}), 200).json()["ID"]}
            node = cluster.node(client.ask("GET", "/health").headers["x-patronus-node"])
            if node is cluster.leader():
                self.assert_status(node.post("/api/v1/admin/force-election"), 200)
            with ThreadPoolExecutor(2) as pool:
                node.pause()
                renewed = pool.submit(client.post, "/v3/lease/keepalive", lease)
                written = pool.submit(client.post, "/v3/kv/put", {"key": "YQ=="})
                wait_for("both to be on their way", lambda: sum(
                    line.count(f"srv={node.name} ") for line in cluster.balancer.command("show sess")) >= 2)
                node.kill()
                self.assertEqual(self.assert_status(renewed.result(), 200).json()["result"]["TTL"], "600")
                if written.result().status != 200:  # unless it had no connection yet
                    self.assertEqual(json.loads(written.result().body)["code"], 14)
            for other in cluster.running():
                other.kill()
            self.assertEqual(json.loads(client.post("/v3/kv/put", {"key": "YQ=="}).body)["code"], 14)
            self.assertEqual(client.ask("GET", "/api/v1/state").problem()["code"], "no_node")


if __name__ == "__main__":
    main()
