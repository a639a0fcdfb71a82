"""Applications that share a cluster don't meet: each has its own rights, quota and history. All is set up with patronusctl."""

from __future__ import annotations

import json
import shlex
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import redis

from case import SharedClusterCase, main
from client import Answer, state_path
from cluster import Cluster
from operators import ERROR, OK, USAGE, run_at
from ports import Ports
from raw import Raw
from waiting import wait_for

PASSWORD = "nine slow green herons"


class Namespaces(SharedClusterCase):
    redis_ports: list[int]
    home: Path

    @classmethod
    def setUpClass(cls) -> None:
        ports = Ports()
        cls.addClassCleanup(ports.release)
        home = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        cls.addClassCleanup(home.cleanup)
        cls.home = Path(home.name)
        cls.cluster = Cluster(election_timeout="1s")
        cls.redis_ports = [ports.take() for _ in cls.cluster.nodes]
        for node, port in zip(cls.cluster.nodes, cls.redis_ports):
            node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{port}"
        cls.cluster.start()

    def ctl(self, line: str, code: int = OK) -> str:
        """What it prints, or after a failure its error."""
        done = run_at(self.cluster.nodes[:1], self.home, *shlex.split(line))
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout}{done.stderr}")
        return done.stdout.strip() if code == OK else done.stderr

    def shown(self, line: str) -> Any:
        return json.loads(self.ctl(f"-o json {line}"))

    def client(self, name: str, options: str = "") -> tuple[redis.Redis, str]:
        """A Redis client with private databases of its own, unless the options differ, and its token."""
        token = self.ctl(f"token create {name} --role operator {options or f'--redis {name} --private'}")
        client = redis.Redis(port=self.redis_ports[1], host="127.0.0.1", username=name, password=token)
        self.addCleanup(client.close)
        return client, token

    def user(self, role: str) -> str:
        """Creates ROLE@example.org, and returns an access token."""
        node = self.cluster.nodes[0]
        account = {"email": f"{role}@example.org", "password": PASSWORD}
        self.assert_status(node.post("/api/v1/users", {**account, "name": role, "role": role}), 201)
        return str(self.assert_status(node.post("/api/v1/auth/login", account), 200).json()["access_token"])

    def ask(self, token: str, method: str, path: str, body: bytes | None = None) -> Answer:
        """Through another node than patronusctl's."""
        return self.cluster.nodes[2].ask(method, path, body, {"Authorization": f"Bearer {token}"})

    def test_people_read_sessions_only_with_a_grant(self) -> None:
        shared, _ = self.client("shared", "--namespace redis")
        shared.set("session", "secret")
        member, operator = self.user("member"), self.user("operator")
        path = state_path("redis", "session")
        self.assert_status(self.ask(member, "GET", path), 403)
        self.assert_status(self.ask(operator, "GET", path), 403)
        self.ctl("namespace set redis --public")
        self.assert_status(self.ask(operator, "GET", path), 200)
        findings = json.loads(run_at(self.cluster.nodes, self.home, "doctor", "-o", "json").stdout)["findings"]
        [command] = [one["command"] for one in findings if one["code"] == "keys_exposed"]
        self.ctl(command.split(" ", 1)[1])
        for method in ("GET", "DELETE"):
            self.assert_status(self.ask(operator, method, path), 403)
        self.assertEqual(shared.get("session"), b"secret")
        self.assertNotIn("exposed_namespaces", self.cluster.nodes[0].status())

        self.assertEqual(self.ctl("group add support member@example.org"), "group support has 1 user")
        self.ctl("namespace grant redis --group support --access read")
        self.assertEqual(self.assert_status(self.ask(member, "GET", path), 200).body, b"secret")
        self.assert_status(self.ask(member, "DELETE", path), 403)
        self.ctl("group remove support member@example.org")
        self.assert_status(self.ask(member, "GET", path), 403)
        self.saw("the command of doctor closes the database, and a group opens it")

    def test_a_token_for_redis_cannot_end_a_lease_of_etcd(self) -> None:
        patroni = self.ctl("token add patroni --role operator --namespace etcd --private")
        _, other = self.client("other")
        self.assert_status(self.ask(patroni, "POST", "/v3/lease/grant", b'{"ID": 5, "TTL": 60}'), 200)
        lease = f"/api/v1/leases/{5:016x}"
        for method in ("POST", "DELETE"):
            self.assert_status(self.ask(other, method, lease), 403)
        self.assert_status(self.ask(patroni, "DELETE", lease), 204)
        self.saw("403 for the other token")

    def test_two_applications_use_database_0(self) -> None:
        self.ctl("namespace set wiki-15 --quota '2 MB'")
        (shop, _), (wiki, _) = self.client("shop"), self.client("wiki")
        for key in ("session", b"\xff\x00", "two\nlines"):
            shop.set(key, "of the shop")
        wiki.set("session", "of the wiki")
        self.assertEqual((shop.get("session"), wiki.get("session"), wiki.dbsize()), (b"of the shop", b"of the wiki", 1))
        last = self.shown("namespace show wiki-15")
        self.assertEqual((last["private"], last["quota_bytes"]), (True, 2_000_000))
        listed = [line.split("  ")[0] for line in self.ctl("state list shop").splitlines()]
        self.assertEqual(listed, ["KEY", "session", "two\\u000alines", "(base64) /wA="])
        self.saw("each has its own keys")

    def test_a_full_cache_leaves_sessions_alone(self) -> None:
        self.assertIn("quota_bytes  16 MiB", self.ctl("config set quota_bytes 16MiB"))
        (cache, _), (sessions, _) = self.client("cache"), self.client("sessions")
        self.ctl("namespace set cache --quota 4MiB --eviction expiring --history 0")
        for number in range(40):
            cache.set(f"page{number}", bytes(500_000), ex=1000 + number)
            sessions.set(f"user{number}", "x", ex=60)
        self.assertEqual((cache.exists("page0"), cache.exists("page39"), cache.dbsize(), sessions.dbsize()), (0, 1, 8, 40))
        self.assertIn(b'\npatronus_namespace_evicted_keys_total{name="cache"} 32\n', self.cluster.nodes[1].ask("GET", "/metrics").body)
        self.assertIn("quota_bytes  384 MiB (default)", self.ctl("config unset quota_bytes"))
        self.saw("20 MB into a cache of 4 MiB, in a cluster of 16 MiB")

    def test_a_busy_key_leaves_the_history_of_others_alone(self) -> None:
        node = self.cluster.nodes[1]
        first = node.put("quiet", "key", b"old").json()["mod_revision"]
        node.put("quiet", "key", b"new")
        busy, _ = self.client("busy")
        busy.set("large", bytes(100_000))
        for number in range(400):
            busy.expire("large", 1000 + number)
        with Raw(node.port) as watch:
            watch.send(f"GET /api/v1/state/quiet/watch?from_revision={first} HTTP/1.1\r\nHost: a\r\n"
                       f"Authorization: Bearer {node.token}\r\n\r\n".encode())
            wait_for("both changes", lambda: watch.read_some(0.1) and watch.input.count(b"event: put") == 2)
        self.assertEqual(self.ctl(f"state get quiet key --revision {first}"), "old")
        self.assertEqual(self.shown(f"state list quiet --revision {first}")["items"][0]["mod_revision"], first)
        self.saw("a watch resumes after 400 EXPIREs of 100 kB")

    def test_a_noisy_neighbour_costs_no_write_key_or_history(self) -> None:
        node = self.cluster.nodes[1]
        noisy, _ = self.client("noisy")
        self.ctl("namespace set noisy --quota 2MiB")
        first = node.put("calm", "0", b"kept").json()["mod_revision"]

        def watch(ns: str, query: str = "") -> Raw:
            stream = Raw(node.port)
            self.addCleanup(stream.close)
            stream.send(f"GET /api/v1/state/{ns}/watch{query} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {node.token}\r\n\r\n".encode())
            return stream

        def churn() -> int:
            """Until the namespace is full and has overrun the history that it shares. Returns how many writes were refused."""
            stream, refused = watch("noisy"), 0
            for turn in range(45):
                pipeline = noisy.pipeline(transaction=False)
                for number in range(50):
                    pipeline.set(f"k{number}", bytes([turn]) * 20_000)
                pipeline.execute()
                refused += isinstance(noisy.pipeline(transaction=False).set(f"more{turn}", bytes(100_000)).execute(False)[0], Exception)
                stream.read_some(0.001)
            return refused

        with ThreadPoolExecutor(1) as pool:
            churning, written = pool.submit(churn), 1
            while not churning.done():
                self.assert_status(node.put("calm", str(written), b"kept"), 201)
                written += 1
        self.assertGreater(churning.result(), 0)
        self.assertGreater(self.shown("namespace show noisy")["usage"]["oldest_revision"], first)
        self.assertEqual(self.shown("namespace show calm")["usage"]["keys"], written)
        calm = watch("calm", f"?from_revision={first}")
        wait_for("all changes", lambda: calm.read_some(0.1) and calm.input.count(b"event: put") == written)
        self.saw(f"{written} writes beside 45 MB of churn")

    def test_one_command_empties_a_large_namespace(self) -> None:
        client, _ = self.client("large")
        for part in range(24):
            client.mset({f"{part}-{number}": "x" for number in range(500)})
        self.assertEqual(self.ctl("namespace clear large --dry-run"), "would delete 12000 keys from namespace large")
        self.assertEqual(self.shown("namespace clear large --yes")["deleted"], 12_000)
        self.assertEqual((client.dbsize(), self.shown("namespace show large")["private"]), (0, True))
        self.ctl("namespace set large --quota 1MiB")
        self.ctl("namespace remove large --yes")
        self.assertIn("neither keys nor settings", self.ctl("namespace remove large --yes", ERROR))
        self.saw("12,000 keys")

    def test_changes_at_the_same_time_all_count(self) -> None:
        for number in range(4):
            self.ctl(f"group add g{number}")
        lines = [f"namespace grant team --group g{number}" for number in range(4)] + ["namespace set team --quota 1GiB"]
        with ThreadPoolExecutor(len(lines)) as pool:
            list(pool.map(self.ctl, lines))
        self.ctl("namespace revoke team --group g0")
        team = self.shown("namespace show team")
        self.assertEqual((sorted(one["group"] for one in team["grants"]), team["quota_bytes"]), (["g1", "g2", "g3"], 1 << 30))
        self.assertIsNone(self.shown("namespace set team --quota none")["quota_bytes"])
        self.assertIn("has no grant", self.ctl("namespace revoke team --group g0", ERROR))
        self.assertIn("expected a size", self.ctl("namespace set team --quota lots", USAGE))
        self.saw(f"{len(lines)} commands")

    def test_a_setting_turns_scripts_off(self) -> None:
        client, _ = self.client("scripts")
        self.ctl("config set redis_scripts No")
        self.addCleanup(self.ctl, "config unset redis_scripts")
        self.assertIsNone(client.get("the node has caught up"))
        with self.assertRaisesRegex(redis.ResponseError, "scripting is disabled"):
            client.eval("return 1", 0)


if __name__ == "__main__":
    main()
