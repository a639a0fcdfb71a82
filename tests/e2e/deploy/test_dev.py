"""patronusd --dev: one node with one command, which patronusctl finds by itself."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from case import Case, main
from cluster import ADMIN, PASSWORD, Cluster
from dev_node import DevNode, User
from waiting import DEADLINE_SECONDS, wait_for


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Dev(Case):
    def setUp(self) -> None:
        home = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(home.cleanup)
        self.user = User(Path(home.name))

    def refusal(self, code: int, *arguments: str) -> str:
        done = self.user.run("patronusd", *arguments)
        self.assertEqual((done.returncode, done.stdout, len(done.stderr.splitlines())), (code, "", 1), done.stderr)
        return done.stderr

    def cluster_id(self, *options: str) -> str:
        return json.loads(self.user.ctl(*options, "api", "GET", "/api/v1/cluster/status"))["cluster_id"]

    def test_everything_that_it_prints_works(self) -> None:
        with DevNode(self.user) as node:
            self.assertIn("Do not use it in production", node.text().splitlines()[0])
            self.assertRegex(node.printed("dashboard"), r"^http://127\.0\.0\.1:\d+$")
            client = node.client()
            self.assertIn("text/html", self.assert_status(client.ask("GET", "/"), 200).headers["content-type"])
            login = {"email": node.printed("user"), "password": node.printed("password")}
            self.assert_status(client.post("/api/v1/auth/login", login), 200)

            self.user.ctl(*node.text().split("Try it: patronusctl ")[1].splitlines()[0].split())
            client.token = node.printed("token")
            self.assertEqual(self.assert_status(client.ask("GET", "/api/v1/state/demo/greeting"), 200).body, b"hello")
            redis = subprocess.run(["redis-cli", "--no-auth-warning", "-u", node.printed("Redis"), "incr", "visits"],
                                   capture_output=True, text=True, check=True)
            self.assertEqual(redis.stdout, "1\n")
            etcd = subprocess.run([*node.printed("etcd").split(), "put", "a", "1"], capture_output=True, text=True, check=True)
            self.assertEqual(etcd.stdout, "OK\n")

            sockets = subprocess.run(["ss", "-Hltunp"], capture_output=True, text=True, check=True).stdout.splitlines()
            listeners = [line.split()[4] for line in sockets if f"pid={node.child()}," in line]
            self.assertEqual({address.rsplit(":", 1)[0] for address in listeners} - {"127.0.0.1"}, set())
            self.saw(f"page, login, token, Redis and etcd; listens on {listeners}")

    def test_every_way_to_stop_it_deletes_its_data(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            with self.subTest(number.name), DevNode(self.user) as node:
                self.assertTrue(list(self.user.temporary.iterdir()))
                node.process.send_signal(number)
                self.assertEqual(node.process.wait(DEADLINE_SECONDS), 0, node.text())
                self.assertEqual(list(self.user.temporary.iterdir()), [])
        with DevNode(self.user) as node:
            os.kill(node.child(), signal.SIGKILL)
            self.assertEqual(node.process.wait(DEADLINE_SECONDS), 1)
            self.assertIn("terminated by signal 9", node.text())
            self.assertEqual(list(self.user.temporary.iterdir()), [])

    def test_a_data_directory_keeps_values_password_and_token(self) -> None:
        arguments = ["--data-dir", "my data"]
        with DevNode(self.user, arguments) as first:
            self.user.ctl("state", "put", "demo", "greeting", "hello")
            self.assertEqual(self.user.run("patronusd", "--dev", *arguments).returncode, 1, "one node for one directory")
        with DevNode(self.user, arguments) as second:
            for name in ("password", "token"):
                self.assertEqual(second.printed(name), first.printed(name))
            self.assertEqual(self.user.ctl("state", "get", "demo", "greeting"), "hello")
            (token,) = json.loads(self.user.ctl("api", "GET", "/api/v1/tokens"))["items"]
            self.user.ctl("token", "revoke", token["id"])
        with DevNode(self.user, arguments) as third:
            self.assertNotEqual(third.printed("token"), first.printed("token"))
            client = third.client()
            login = {"email": third.printed("user"), "password": third.printed("password")}
            client.token = client.post("/api/v1/auth/login", login).json()["access_token"]
            change = {"current_password": login["password"], "new_password": PASSWORD}
            self.assert_status(client.post("/api/v1/auth/change-password", change), 200, 204)
        with DevNode(self.user, arguments) as fourth:
            self.assertEqual(fourth.printed("password"), "(changed)")
            self.assertEqual(self.user.ctl("state", "get", "demo", "greeting"), "hello")

    def test_nodes_that_start_together_take_the_next_free_ports(self) -> None:
        with ExitStack() as stack:
            nodes = [DevNode(self.user) for _ in range(3)]
            for node in nodes:
                stack.push(node)
            for node in nodes:
                node.__enter__()
            for name, first in (("dashboard", 8080), ("Redis", 6379)):
                ports = {node.port(name) for node in nodes}
                self.assertEqual(len(ports), 3)
                self.assertLessEqual(ports, set(range(first, first + 100)))
            self.assertEqual(len({self.cluster_id("--endpoint", node.printed("dashboard")) for node in nodes}), 3)
            for node in nodes:
                self.user.ctl("--endpoint", node.printed("dashboard"), "token", "list")

    def test_patronusctl_prefers_it_to_a_login_only_while_it_runs(self) -> None:
        with Cluster(size=1).start() as cluster:
            endpoint = f"http://{cluster.nodes[0].address}"
            self.user.ctl("--endpoint", endpoint, "login", "--email", ADMIN, PATRONUS_PASSWORD=PASSWORD)
            of_login = self.cluster_id()
            with DevNode(self.user) as node:
                self.assertNotEqual(self.cluster_id(), of_login)
                self.assertIn(f"add --endpoint {endpoint}", self.user.run("patronusctl", "token", "list").stderr)
                self.user.ctl("--endpoint", endpoint, "token", "list")
                # Its file stays behind.
                node.process.kill()
                node.process.wait()
                wait_for("the node to end with its parent", lambda: not is_listening(node.port()))
            self.assertEqual(self.cluster_id(), of_login)

    def test_a_login_at_it_counts_until_it_stops(self) -> None:
        with DevNode(self.user) as node:
            self.user.ctl("login", "--email", node.printed("user"), PATRONUS_PASSWORD=node.printed("password"))
            self.assertIn(node.printed("user"), self.user.ctl("api", "GET", "/api/v1/auth/me"))
        with DevNode(self.user, ["--listen-plain", f"127.0.0.1:{node.port()}"]):
            self.user.ctl("token", "list")

    def test_settings_in_the_environment_are_named_and_ignored(self) -> None:
        production = self.user.home / "production"
        with DevNode(self.user, environment={"PATRONUS_DATA_DIR": str(production), "PATRONUS_PEERS": "a=127.0.0.1:1"}) as node:
            self.assertIn("PATRONUS_DATA_DIR is ignored", node.text())
            self.assertFalse(production.exists())

    def test_without_a_home_it_prints_the_options_for_patronusctl(self) -> None:
        with DevNode(self.user, environment={"HOME": ""}) as node:
            self.user.ctl(*node.text().split("Try it: patronusctl ")[1].splitlines()[0].split(), HOME="")

    def test_refusals_name_the_cause(self) -> None:
        self.assertRegex(self.refusal(2), "patronusd --dev.*patronusctl setup")
        self.assertIn("--peers can't be used with --dev", self.refusal(2, "--dev", "--peers", "a=127.0.0.1:1"))
        self.assertIn("--config", self.refusal(2, "--dev", "--config", "file"))
        self.assertIn("not a loopback address", self.refusal(2, "--dev", "--listen-plain", "0.0.0.0:8080"))
        self.assertIn("not a loopback address", self.refusal(2, "--dev", "--redis-addr", "0.0.0.0:6379"))
        self.assertIn("--data-dir is empty", self.refusal(1, "--dev", "--data-dir", ""))
        self.assertIn("contains files not created by patronusd --dev", self.refusal(1, "--dev", "--data-dir", "."))
        with socket.create_server(("127.0.0.1", 0)) as other:
            self.assertIn("can't listen", self.refusal(1, "--dev", "--listen-plain", f"127.0.0.1:{other.getsockname()[1]}"))
        self.assertEqual(list(self.user.temporary.iterdir()), [])


if __name__ == "__main__":
    main()
