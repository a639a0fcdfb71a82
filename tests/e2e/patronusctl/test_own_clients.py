"""patronusctl and the dashboard neither lose nor change what users give them, and read input as it was meant."""

from __future__ import annotations

import json
import subprocess
import tempfile
import unicodedata
from pathlib import Path

from balanced import BalancedCluster
from browser import Browser
from case import SharedClusterCase, main
from certificates import patronusctl
from cluster import ADMIN, PASSWORD, Cluster, clean_environment
from operators import USAGE, Ctl
from waiting import wait_for


class OneCluster(SharedClusterCase, Ctl):
    def setUp(self) -> None:
        self.me = self.operator(self.cluster)
        self.node = self.cluster.nodes[0]
        self.ok(self.me.run("login", "--email", ADMIN, *self.me.flags(), PATRONUS_PASSWORD=PASSWORD))

    def test_an_empty_value_is_not_an_absent_one(self) -> None:
        self.assert_status(self.node.put("empty", "key", b"first"), 201)
        for words in (["--if-match", ""], ["--if-match="], ["--ttl", ""], ["--token", ""], ["--endpoint", ""]):
            self.ok(self.me.run("state", "put", "empty", "key", "second", *words), USAGE)
        self.ok(self.me.run("state", "put", "empty", "key", "second", PATRONUS_TOKEN=""), USAGE)
        self.assert_status(self.node.batch("empty", {"then": [{"op": "put", "key": "key", "value": None}]}), 400)
        self.assertEqual(self.node.get("empty", "key").body, b"first")
        for value in ("", "[1,2]", "[]"):
            self.ok(self.me.run("state", "put", "empty", "key", value))
            self.assertEqual(self.node.get("empty", "key").body, value.encode())

    def test_values_as_people_write_them(self) -> None:
        token = self.ok(self.me.run("token", "add", "robot", "--role", "operator", "--expires", "2030-01-31"))
        self.assertRegex(token, r"\A\S+\n\Z", "the token alone")
        self.ok(self.me.run("state", "put", "forms", "key", "value", "--ttl", "1h30m", "--token", token.strip() + "\r\n"))
        self.assertAlmostEqual(self.node.get("forms", "key", meta=1).json()["ttl_seconds"], 5400, delta=600)
        self.assert_status(self.node.ask("GET", "/health/"), 200)

    def test_one_address_is_one_account(self) -> None:
        password = "zwölf große Boxkämpfer"
        user = {"email": "Jörg@example.org", "name": "J", "role": "viewer", "password": password}
        self.assert_status(self.node.post("/api/v1/users", user), 201)
        for email in ("JÖRG@example.org", unicodedata.normalize("NFD", "jörg@example.org")):
            self.assert_status(self.node.post("/api/v1/users", {**user, "email": email}), 409)
            self.assert_status(self.node.post("/api/v1/auth/login", {
                "email": email, "password": unicodedata.normalize("NFD", password)}), 200)

    def test_names_stay_text(self) -> None:
        name = "a\u202eb\u009b2Jc"
        self.assert_status(self.node.post("/api/v1/users", {
            "email": "odd@example.org", "name": name, "role": "viewer", "password": PASSWORD}), 201)
        self.assert_status(self.node.put("odd", name, b"value"), 201)
        for words, field in ((("user", "list"), "name"), (("state", "list", "odd"), "key")):
            self.assertIn("a\\u202eb\\u009b2Jc", self.ok(self.me.run(*words)))
            self.assertIn(name, [one[field] for one in self.shown(self.me.run(*words, "-o", "json"))["items"]])

    def test_a_key_named_watch(self) -> None:
        value = '{"id":732189744448016455,"2":[1.10,{}],"1":"a, \\"b\\": {"}'
        self.ok(self.me.run("state", "put", "named", "watch", value))
        self.assertEqual(self.ok(self.me.run("state", "get", "named", "watch")), value)
        with Browser() as browser:
            page = browser.open(f"http://{self.node.address}/#/state/named/watch")
            page.fill({"email": ADMIN, "password": PASSWORD})
            page.click("form button")
            self.assertEqual(page.wait_text("7321897", selector="pre"),
                             '{\n  "id": 732189744448016455,\n  "2": [\n    1.10,\n    {}\n  ],\n  "1": "a, \\"b\\": {"\n}')


class Failing(Ctl):
    def test_a_watch_misses_nothing_when_its_node_hangs(self) -> None:
        with Cluster().start() as cluster, tempfile.NamedTemporaryFile("r") as output:
            me = self.operator(cluster)
            leader, followers = cluster.leader(), cluster.followers()
            settings = clean_environment({"HOME": str(me.home), "PATRONUS_TOKEN": str(leader.token)})
            with subprocess.Popen([str(patronusctl()), "state", "watch", "watched", "--timeout", "2s", "-o", "json",
                                   *me.flags(followers)], env=settings, stdout=output.fileno()) as watch:
                try:
                    def printed() -> list[str]:
                        return [json.loads(line)["key"] for line in Path(output.name).read_text().split("\n")[:-1]]

                    wait_for("the watch to begin", lambda: leader.put("watched", "key0", b"value") and printed())
                    wanted: list[str] = []
                    for round_, node in enumerate(followers):
                        node.pause()
                        wanted += [f"key{round_}-{number}" for number in range(20)]
                        for key in wanted[-20:]:
                            self.assert_status(leader.put("watched", key, b"value"), 201)
                        wait_for("the last change", lambda: wanted[-1] in printed())
                        node.resume()
                        cluster.wait_caught_up()
                    self.assertEqual([key for key in printed() if key != "key0"], wanted)
                finally:
                    watch.kill()

    def test_snapshots_pass_a_balancer_and_name_what_is_lost(self) -> None:
        cluster = BalancedCluster()
        for node in cluster.nodes:
            node.environment["PATRONUS_ADVERTISE_ADDR"] = "127.0.0.1:1"  # as if only the balancer could be reached
        with cluster.start():
            assert cluster.authority is not None
            node = cluster.nodes[0]
            self.assert_status(node.put("app", "large", bytes(1_000_000)), 201)
            self.assert_status(node.put("app", "larger", bytes(1_000_001)), 201)
            self.assert_status(node.put("redis", "sess:1", b"x", ttl_seconds=86_400), 201)
            lease = node.post("/api/v1/leases", {"ttl_seconds": 3_600}).json()["id"]
            self.assert_status(node.put("app", "leased", b"x", lease=lease), 201)
            me = self.operator(cluster)
            settings = {"PATRONUS_TOKEN": str(node.token)}
            there = ["--endpoint", cluster.balancer.url, "--ca", str(cluster.authority.certificate)]
            saved = subprocess.run([str(patronusctl()), "snapshot", "save", "-", *there], capture_output=True, check=False,
                                   env=clean_environment({"HOME": str(me.home), **settings}), cwd=me.home)
            self.assertEqual(saved.returncode, 0, saved.stderr)
            self.assert_status(node.delete("app", "large"), 204)
            self.assert_status(node.delete("redis", "sess:1"), 204)
            self.assert_status(node.ask("DELETE", f"/api/v1/leases/{lease}"), 204)
            restore = ["snapshot", "restore", "-", "--into-cluster", "--keep-sessions", *there]
            plan = self.ok(me.run(*restore, "--dry-run", stdin=saved.stdout, **settings))
            self.assertIn("1 key with an expired or revoked lease (1 in app)", plan)
            told = self.ok(me.run(*restore, "--yes", stdin=saved.stdout, **settings))
            self.assertEqual(told.count("1 key with an expired or revoked lease (1 in app)"), 2, told)
            self.assert_status(node.get("app", "leased"), 404)
            self.assertLessEqual(node.ask("GET", "/api/v1/state/redis/sess:1?meta=1").json()["ttl_seconds"], 86_400)
            self.assert_status(node.get("app", "large"), 200)
            self.saw(told.splitlines()[-2])


if __name__ == "__main__":
    main()
