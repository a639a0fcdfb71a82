"""patronusctl redis import and export, between Debian's Redis and a cluster whose Redis port is closed."""

from __future__ import annotations

import json
import signal
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from typing import Any

import redis

from case import main
from certificates import Authority
from confirmation import UNCONFIRMED
from redis_moving import HOUR_MS, LOGIN, MIB, SECRET, MoveCase, contents_of
from waiting import wait_for


def fill(client: Any) -> None:
    client.mset({f"key:{number}": number for number in range(3000)})
    client.mset({b"\xff\x00\n": b"\x00\xfe", "empty": "", "largest": b"v" * (3 * MIB // 2)})
    client.pfadd("few visitors", *range(100))
    client.pfadd("many visitors", *range(5000))
    client.setbit("bitmap", 100_000, 1)
    client.set("session", "s", ex=3600)
    client.hset("hash", mapping={b"\xff": b"", "": "no name"})
    client.expire("hash", 7200)
    client.hset("large hash", mapping={f"f{number}": number for number in range(20000)})
    client.hset("heavy hash", mapping={f"f{number}": b"h" * MIB for number in range(10)})
    client.sadd("set", *range(20000))
    client.rpush("list", *[number % 7 for number in range(20000)])
    client.rpush("heavy list", *[bytes([number]) * MIB for number in range(10)])
    client.zadd("zset", {"low": "-inf", "high": "inf", "tenth": 0.1, **{f"m{number}": number / 3 for number in range(5000)}})
    for number in range(1, 2500):
        client.xadd("stream", {"n": number}, id=f"{number // 2 + 1}-{number}")
    client.xdel("stream", "1250-2499")
    client.execute_command("XADD", "trimmed", "MAXLEN", "0", "9-9", "a", "b")
    client.xgroup_create("no entries", "waiting", mkstream=True)
    for group in ("workers", b"\xff"):
        client.xgroup_create("stream", group, "0", entries_read=0)
    client.xreadgroup("workers", "busy", {"stream": ">"}, count=1200)
    client.xclaim("stream", "workers", "late", 0, ["2-2", "2-3"], idle=2 * HOUR_MS)
    client.xgroup_createconsumer("stream", "workers", "idle")
    # Its group has read more entries than it still has.
    for number in range(1, 11):
        client.xadd("capped", {"n": number}, id=number, maxlen=2, approximate=False)
    client.xgroup_create("capped", "workers", "9", entries_read=9)


def is_loading(client: Any) -> bool:
    try:
        return bool(client.info("persistence")["loading"])
    except redis.ConnectionError:
        return False


class Move(MoveCase):
    def test_all_types_go_there_and_back(self) -> None:
        fill(self.source)
        self.client(self.port, 3).sadd("third", "x")
        count = self.source.dbsize() + 1
        there = self.move(0, "import")
        self.assertEqual((there["copied"], there["verified"], there["differences"]), (count, count, []))
        self.assertEqual(self.node.get(f"{self.namespace}-3", "third").json()["elements"], [{"member": "x"}])
        again = self.move(0, "import")
        self.assertEqual((again["copied"], again["unchanged"]), (0, count))
        port = self.start_redis()
        self.assertEqual(self.move(0, "export", port=port)["verified"], count)
        back = self.client(port)
        self.assertTrue(contents_of(back) == contents_of(self.source))
        self.assertEqual(self.client(port, 3).smembers("third"), {b"x"})
        for key in ("session", "hash"):
            self.assertAlmostEqual(back.pexpiretime(key), self.source.pexpiretime(key), delta=10_000)
        self.assertEqual(back.ttl("list"), -1)
        self.saw(f"{count} keys are equal after import and export")

    def test_large_values_go_there_and_back(self) -> None:
        self.source.set("text", b"t" * (2 * MIB))
        self.source.rpush("list", "small", b"l" * (32 * MIB), "small")
        self.source.hset("hash", mapping={"small": "1", "large": b"h" * (2 * MIB)})
        self.source.xadd("stream", {"large": b"x" * (9 * MIB)})
        self.assertEqual(self.move(0, "import")["verified"], 4)
        port = self.start_redis()
        self.assertEqual(self.move(0, "export", port=port)["verified"], 4)
        self.assertTrue(contents_of(self.client(port)) == contents_of(self.source))

    def test_what_does_not_fit_is_named(self) -> None:
        self.source.mset({"fine": "1", "": "1", "..": "1", "k" * 5000: "1"})
        self.source.rpush("huge element", "small", b"v" * (32 * MIB + 1))
        self.source.xgroup_create("jobs", "w" * 400, mkstream=True)
        self.source.xadd("trimmed", {"n": 1})
        self.source.xgroup_create("trimmed", "workers", "0")
        self.source.xreadgroup("workers", "first", {"trimmed": ">"})
        self.source.xtrim("trimmed", 0, approximate=False)
        self.source.set("century", "1", ex=100 * 365 * 86400)
        self.client(self.port, 17).set("far", "1")
        report = self.move(1, "import")
        found = {one.get("key", one["database"]): one for one in report["differences"]}
        self.assertEqual(set(found), {"", "..", "k" * 5000, "huge element", "jobs", 17})
        self.assertEqual({one["kind"] for one in found.values()}, {"not_copied"})
        self.assertIn("at most 384 bytes", found["jobs"]["reason"])
        self.assertEqual(report["shortened"], 1)
        self.assertEqual(set(self.node.list_all(self.namespace)), {"fine", "trimmed", "century"})

    def test_existing_keys_stay_unless_replaced(self) -> None:
        self.source.set("text", "theirs")
        self.source.hset("hash", "f", "v")
        self.client(self.port, 1).set("other database", "1")
        for key in ("text", "hash"):
            self.assert_status(self.node.put(self.namespace, key, b"ours"), 201)
        for verb in ("import", "export"):
            self.assertEqual([one["kind"] for one in self.move(6, verb, path="/0")["differences"]], ["exists"] * 2)
        self.assertEqual((self.node.get(self.namespace, "hash").body, self.source.get("text")), (b"ours", b"theirs"))
        self.assertEqual(self.move(0, "import", "--replace", path="/0")["copied"], 2)
        self.assertEqual(self.node.get(self.namespace, "text").body, b"theirs")
        self.assertEqual(self.node.list_all(f"{self.namespace}-1"), {})

    def test_a_source_that_changes_is_reported(self) -> None:
        self.source.mset({f"key:{number}": number for number in range(5000)})
        self.source.set("counter", 0)
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.move, 6, "import")
            while not running.done():
                self.source.incr("counter")
        self.assertEqual([(one["key"], one["kind"]) for one in running.result()["differences"]], [("counter", "changed")])

    def test_logins_and_tls(self) -> None:
        authority = Authority(self.directory / "tls")
        authority.issue("cache")
        certificate, key, ca = str(authority.certificate_of("cache")), str(authority.key_of("cache")), str(authority.certificate)
        tls_port = self.ports.take()
        port = self.start_redis("--tls-port", str(tls_port), "--tls-cert-file", certificate, "--tls-key-file", key,
                                "--tls-ca-cert-file", ca)
        self.client(port).set("k", b"v" * MIB)
        self.client(port).execute_command("ACL", "SETUSER", "reader", "on", ">s3cr-2", "~*", "+@read", "+info")
        verb = ("redis", "import", "--namespace", self.namespace)
        self.assertIn("requires a password", self.ctl(5, *verb, f"redis://127.0.0.1:{port}").stderr)
        self.ctl(5, *verb, f"redis://:s3cr-wrong@127.0.0.1:{port}")
        self.ctl(2, *verb, f"redis://{LOGIN}127.0.0.1:{port}/first")
        self.ctl(2, *verb, f"redis://{LOGIN}127.0.0.1:{port}", f"redis://{LOGIN}127.0.0.1:{port}")
        self.assertIn("certificate", self.ctl(1, *verb, f"rediss://{LOGIN}127.0.0.1:{tls_port}").stderr)
        done = self.ctl(0, *verb, f"rediss://reader:s3cr-2@127.0.0.1:{tls_port}", "--redis-ca", ca, "--redis-cert", certificate,
                        "--redis-key", key)
        self.assertIn("1 copied", done.stdout)
        self.assertIn("1 already present", self.ctl(0, *verb, f"redis://127.0.0.1:{port}", REDISCLI_AUTH=SECRET).stdout)

    def test_state_verbs_show_collections(self) -> None:
        self.source.rpush("list", *range(1500))
        self.source.set("text", "t")
        self.move(0, "import")
        self.assertIn("list of 1500", self.ctl(0, "state", "list", self.namespace).stdout)
        self.assertEqual(self.ctl(0, "state", "get", self.namespace, "list").stdout.split()[-2:], ["1499", "1499"])
        whole = json.loads(self.ctl(0, "-o", "json", "state", "get", self.namespace, "list").stdout)
        self.assertEqual(whole["elements"], [{"value": str(number)} for number in range(1500)])
        file = self.directory / "keys.json"
        self.assertIn("'list'", self.ctl(1, "state", "export", self.namespace, str(file), "--yes").stderr)
        self.assertFalse(file.exists())
        exported = self.ctl(0, "state", "export", self.namespace, "-", "--allow-partial")
        self.assertEqual([one["key"] for one in json.loads(exported.stdout)["items"]], ["text"])
        self.assertIn("skipped 1 Redis collection", exported.stderr)

    def test_bitmaps_and_counts_go_on_after_an_import(self) -> None:
        self.source.pfadd("visitors", *range(5000))
        self.source.set("bitmap", "b")
        self.move(0, "import")

        def run(way: str, *commands: str) -> bytes:
            packed = "".join(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
                             for words in map(str.split, commands))
            path = f"/api/v1/redis/{self.namespace}/{way}"
            return self.node.ask("POST", path, packed.encode(), {"Content-Type": "application/x-resp"}).body

        run("write", "PFADD visitors a b c d", "SETBIT bitmap 80001 1", "SETRANGE huge 20000000 end")
        self.source.pfadd("visitors", *"abcd")
        self.assertEqual(run("read", "PFCOUNT visitors"), b":%d\r\n" % self.source.pfcount("visitors"))
        self.assertIn("string of 10001 bytes", self.ctl(0, "state", "list", self.namespace).stdout)
        self.assertTrue(self.ctl(0, "state", "get", self.namespace, "huge").stdout == "\0" * 20_000_000 + "end")
        self.assertEqual(self.ctl(1, "state", "export", self.namespace, "-").stdout, "")
        exported = self.ctl(0, "state", "export", self.namespace, "-", "--allow-partial")
        self.assertEqual(json.loads(exported.stdout)["items"][0]["value"], "b" + "\0" * 9999 + "@")
        self.assertIn("'huge'", exported.stderr)


class Interruptions(MoveCase):
    def test_a_write_whose_response_is_lost_is_copied_again(self) -> None:
        node, lost = self.node, []

        class Proxy(BaseHTTPRequestHandler):
            def forward(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                answer = node.ask(self.command, self.path, body or None, {"Content-Type": "application/x-resp"} if body else {})
                for command in (b"RPUSH", b"RENAME"):
                    if command in body and command not in lost:
                        return lost.append(command)
                self.send_response_only(answer.status)
                for name, value in answer.headers.items():
                    self.send_header(name, value)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(answer.body)
            do_GET = do_POST = forward
        proxy = self.enterContext(ThreadingHTTPServer(("127.0.0.1", self.ports.take()), Proxy))
        self.enterContext(ThreadPoolExecutor()).submit(proxy.serve_forever)
        self.addCleanup(proxy.shutdown)
        self.node = SimpleNamespace(address=f"127.0.0.1:{proxy.server_port}", token=node.token)
        self.source.rpush("list", *range(1500))
        self.assertEqual((self.move(0, "import")["verified"], len(lost)), (1, 2))
        self.assertEqual(set(node.list_all(self.namespace)), {"list"})


class Leaving(MoveCase):
    def test_whatever_the_cluster_stores_can_leave(self) -> None:
        members = [bytes([number]) * MIB for number in range(9)] + [b"a" * (30 * MIB), b"b" * (30 * MIB)]
        entry = [word for number in range(9) for word in (f"f{number}", b"e" * MIB)]
        commands = [*(("SADD", "set", member) for member in members), *(("HSET", "hash", member, "v") for member in members[:9]),
                    ("XADD", "stream", "1-1", *entry), ("XADD", "stream", "2-1", *entry), ("SETBIT", "bitmap", 8 * 65 * MIB, 1),
                    ("SETRANGE", "bitmap", 39 * MIB, bytes(range(256)) * 8192), ("SETBIT", "bitmap", 8 * 70_000_000 - 1, 0)]
        for command in commands:
            self.over_http("write", command)
            self.source.execute_command(*command)
        port = self.start_redis()
        self.assertEqual(self.move(0, "export", port=port)["verified"], 4)
        self.assertTrue(contents_of(self.client(port)) == contents_of(self.source))
        self.client(port).delete("set", "hash", "stream")
        self.namespace = "returned"
        self.assertLess(self.move(0, "import", "--check", port=port)["bytes"], 3 * MIB)
        self.assertEqual(self.move(0, "import", port=port)["verified"], 1)
        self.assertEqual(self.over_http("read", ("STRLEN", "bitmap"), ("BITCOUNT", "bitmap")),
                         b":70000000\r\n:%d\r\n" % self.source.bitcount("bitmap"))

    def test_nothing_is_left_out_silently(self) -> None:
        field = b"f" * (2 * MIB)
        self.over_http("write", ("HSET", "hash", field, "v"))
        self.over_http("write", ("HPEXPIRE", "hash", HOUR_MS, "FIELDS", 1, field))
        self.assertEqual([one["kind"] for one in self.move(1, "export")["differences"]], ["not_copied"])
        self.assertEqual(self.source.hget("hash", field), b"v")
        self.over_http("write", ("DEL", "hash"), ("SET", "k", "v"))
        self.ctl(0, "namespace", "set", f"{self.namespace}-3", "--private")
        viewer = self.ctl(0, "token", "add", "viewer").stdout.strip()
        for code, path in ((5, ""), (0, "/0")):
            self.ctl(code, "redis", "export", self.url() + path, "--namespace", self.namespace, PATRONUS_TOKEN=viewer)


class Replicas(MoveCase):
    def assert_refused(self, url: str, *options: str) -> None:
        for more in ((), ("--check",)):
            self.assertNotIn("differences: 0", self.ctl(1, "redis", "import", url, "--namespace", self.namespace, *options, *more).stdout)

    def test_a_replica_must_hear_from_its_primary(self) -> None:
        self.source.mset({f"key:{number}": number for number in range(3000)})
        self.source.config_set("repl-ping-replica-period", 1)
        self.source.config_set("repl-diskless-sync-delay", 0)
        port = self.start_redis("--replicaof", "127.0.0.1", str(self.port), "--masterauth", SECRET, "--replica-read-only", "no")
        replica = self.client(port)
        wait_for("the link", lambda: replica.info("replication")["master_link_status"] == "up")
        self.assertEqual(self.move(0, "import", port=port)["verified"], 3000)
        self.assertIn("replica", self.ctl(1, "redis", "export", self.url(port), "--namespace", self.namespace).stderr)
        replica.execute_command("ACL", "SETUSER", "blind", "on", ">pw", "~*", "+@all", "-info")
        blind = f"redis://blind:pw@127.0.0.1:{port}/0"
        self.assert_refused(blind)

        # The replica still reports the link as up.
        self.servers[self.port].send_signal(signal.SIGSTOP)
        wait_for("the last PING to arrive", lambda: replica.info("replication")["master_last_io_seconds_ago"] >= 1)
        self.assert_refused(self.url(port), "--timeout", "1s")

        # The link breaks during the copy.
        self.servers[self.port].send_signal(signal.SIGCONT)
        self.namespace += "-b"
        replica.config_resetstat()
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.ctl, 1, "--json", "redis", "import", self.url(port), "--namespace", self.namespace)
            while "cmdstat_scan" not in replica.info("commandstats") and not running.done():
                pass
            self.servers[self.port].kill()
        self.assertFalse(json.loads(running.result().stdout)["finished"])
        self.assert_refused(self.url(port))
        self.assertIn(("problem", "replication"), self.check(1, "import", port=port))

        replica.execute_command("REPLICAOF", "NO", "ONE")
        self.ctl(0, "redis", "import", blind, "--namespace", self.namespace)
        self.ctl(5, "redis", "import", blind, "--namespace", self.namespace, "--follow", "--mirror")

    def test_a_server_that_is_loading(self) -> None:
        self.source.mset({f"key:{number}": "v" * 20 for number in range(20000)})
        self.source.save()
        port = self.ports.take()
        loading = self.spawn_redis(port, "--key-load-delay", "5000", "--loading-process-events-interval-bytes", "1024")
        wait_for("the server to load", lambda: is_loading(self.client(port)))
        for options in ((), ("--follow",)):
            self.assertIn("loading", self.ctl(1, "redis", "import", self.url(port), "--namespace", self.namespace, *options).stderr)
        loading.kill()


class Mirror(MoveCase):
    def add_application(self, **settings: Any) -> None:
        self.namespace = self.namespace.replace("_", "-")[:20].strip("-")
        self.assert_status(self.node.post("/api/v1/applications", {"name": self.namespace, **settings}), 201)

    def test_a_rehearsal_leaves_no_deleted_key_alive(self) -> None:
        self.add_application(redis=True)
        self.source.mset({"session": "s", "user": "ada", "other": "o"})
        self.client(self.port, 2).rpush("jobs", "mail")
        self.move(0, "import")
        self.source.delete("session")
        self.source.set("user", "grace")
        self.client(self.port, 2).lpop("jobs")
        extra = [(0, "session", "extra"), (2, "jobs", "extra")]
        # A script that knows only --namespace may share the destination with other keys.
        for code, options in ((0, ()), (6, ("--app", self.namespace))):
            differences = self.move(code, "import", "--replace", *options)["differences"]
            self.assertEqual([(one["database"], one["key"], one["kind"]) for one in differences], extra)
        self.assertIn("differences: 2", self.ctl(0, "redis", "import", self.url(), "--namespace", self.namespace).stdout)
        self.assertIn("will delete 2 keys not present in the source: 'session', 'jobs' in database 2",
                      self.check(0, "import", "--mirror")["warning", "extra"])
        self.ctl(2, "redis", "import", self.url(), "--namespace", self.namespace, "--mirror", UNCONFIRMED)
        self.assertIn("session", self.node.list_all(self.namespace))
        report = self.move(0, "import", "--mirror")
        self.assertEqual((report["deleted"], report["differences"]), (2, []))
        self.assertEqual((set(self.node.list_all(self.namespace)), self.node.list_all(f"{self.namespace}-2")), ({"user", "other"}, {}))

    def test_an_export_mirrors_only_its_databases(self) -> None:
        self.over_http("write", ("SET", "kept", "new"))
        self.source.mset({"kept": "old", "gone": "1"})
        for database in (1, 17):
            self.client(self.port, database).set("other", "1")
        self.assertEqual(self.move(0, "export", "--mirror", path="/0")["deleted"], 1)
        self.assertEqual((contents_of(self.source), self.client(self.port, 1).dbsize()), ({b"kept": ("string", b"new")}, 1))
        self.assertIn("keys in database 17", self.ctl(0, "redis", "export", self.url(), "--namespace", self.namespace, "--mirror").stderr)
        self.assertEqual([self.client(self.port, database).dbsize() for database in (1, 17)], [0, 1])

    def test_a_source_that_seems_empty_deletes_nothing(self) -> None:
        self.source.mset({"mine": "1", "hidden": "2"})
        refused = self.ctl(1, "redis", "export", self.url(), "--namespace", "mistyped", "--mirror")
        self.assertIn("does not exist", refused.stderr)
        self.ctl(0, "namespace", "set", self.namespace, "--private")
        self.assertIn("has no keys", self.ctl(1, "redis", "export", self.url(), "--namespace", self.namespace, "--mirror").stderr)
        self.assertIn(("problem", "mirror"), self.check(1, "export", "--mirror"))
        self.assertEqual(self.source.dbsize(), 2)
        self.move(0, "import")
        self.ctl(1, "redis", "import", self.url(self.start_redis()), "--namespace", self.namespace, "--mirror")
        self.source.execute_command("ACL", "SETUSER", "narrow", "on", ">pw", "~mine", "+@all")
        self.ctl(1, "redis", "import", f"redis://narrow:pw@127.0.0.1:{self.port}", "--namespace", self.namespace, "--mirror")
        self.source.delete("hidden")
        self.source.execute_command("REPLICAOF", "127.0.0.1", self.ports.take())
        self.assertIn("replica", self.ctl(1, "redis", "import", self.url(), "--namespace", self.namespace, "--mirror").stderr)
        self.assertEqual(set(self.node.list_all(self.namespace)), {"mine", "hidden"})

    def test_the_namespace_must_be_one_that_clients_read(self) -> None:
        self.add_application(redis=True, etcd=True)
        self.assert_status(self.node.post("/api/v1/applications", {"name": "only-etcd", "etcd": True}), 201)
        self.source.set("k", "v")
        self.assertNotIn("warning", self.ctl(0, "redis", "import", self.url(), "--app", self.namespace).stderr)
        self.assertEqual(set(self.node.list_all(self.namespace)), {"k"})
        for code, options, text in ((1, (), "namespace redis does not exist"), (1, ("--namespace", "shpo"), "shpo does not exist"),
                                    (0, ("--namespace", f"{self.namespace}.etcd"), f"use namespace {self.namespace}, not")):
            self.assertIn(text, self.ctl(code, "redis", "export", self.url(), *options).stderr)
        self.assert_status(self.node.put("only-etcd", "/registry", b"1"), 201)
        self.assertIn("belongs to", self.ctl(1, "redis", "import", self.url(), "--namespace", "only-etcd", "--mirror").stderr)
        for options, text in ((("shpo",), "application 'shpo' not found"), (("only-etcd",), "Redis is not enabled"),
                              ((self.namespace, "--namespace", "other"), "not other")):
            self.assertIn(text, self.ctl(1, "redis", "import", self.url(), "--app", *options).stderr)

    def test_keyspace_notifications_stay_on(self) -> None:
        self.source.set("k", "v")
        self.source.config_set("notify-keyspace-events", "Ex")
        self.move(0, "import")
        for before, options, after in (("", (), "xE"), ("gK", (), "gK"), ("gK", ("--replace",), "xE")):
            self.source.config_set("notify-keyspace-events", before)
            self.move(0, "export", *options)
            self.assertEqual(self.source.config_get("notify-keyspace-events"), {"notify-keyspace-events": after})


class Check(MoveCase):
    def test_a_check_names_what_will_not_work(self) -> None:
        self.source.execute_command("FUNCTION", "LOAD", "#!lua name=shop\nredis.register_function('one', function() return 1 end)")
        self.source.execute_command("FCALL", "one", 0)
        self.source.execute_command("GEOADD", "places", 13.4, 52.5, "Berlin")
        self.source.swapdb(5, 6)
        self.source.set("k" * 5000, "1")
        self.source.xgroup_create("jobs", "w" * 400, mkstream=True)
        self.client(self.port, 17).set("far", "1")
        self.source.config_set("maxmemory", "1gb")
        self.source.config_set("maxmemory-policy", "allkeys-lru")
        found = self.check(1, "import")
        self.assertEqual({code for level, code in found if level == "problem"}, {"functions", "geo", "commands", "key_limits", "database"})
        for finding, text in ((("problem", "geo"), "geoadd (1 call)"), (("problem", "commands"), ": swapdb (1 call)"),
                              (("problem", "key_limits"), "2 keys"), (("warning", "function_libraries"), "shop"),
                              (("warning", "eviction"), "--eviction oldest")):
            self.assertIn(text, found[finding])
        lines = self.ctl(1, "redis", "import", self.url(), "--namespace", self.namespace, "--check").stdout.splitlines()
        self.assertEqual({line.split()[0] for line in lines}, {"ok", "warning", "problem"})
        self.assertEqual(self.node.list_all(self.namespace), {})

    def test_a_check_knows_the_quota_that_the_keys_need(self) -> None:
        fill(self.source)
        self.source.delete("heavy hash", "heavy list", "largest")
        checked = self.move(0, "import", "--check")
        self.move(0, "import")
        usage = self.node.ask("GET", f"/api/v1/namespaces/{self.namespace}").json()["usage"]
        self.assertEqual(checked["keys"], usage["keys"])
        self.assertAlmostEqual(checked["bytes"] / usage["bytes"], 1, delta=0.05)
        self.assertIn("adds 0 B", self.check(0, "import")["ok", "quota"])
        self.assertIn(("problem", "quota"), self.check(1, "export", port=self.start_redis("--maxmemory", "2mb")))
        self.saw(f"the check said {checked['bytes']} bytes, and the keys count {usage['bytes']}")

    def test_a_small_quota_gives_a_problem_and_few_lines(self) -> None:
        self.assert_status(self.node.post("/api/v1/applications", {"name": "small", "redis": True, "quota_bytes": 100_000}), 201)
        self.namespace = "small"
        self.source.mset({f"key:{number}": number for number in range(2000)})
        self.assertIn("patronusctl app set small --quota 1MiB", self.check(1, "import")["problem", "quota"])
        done = self.ctl(1, "redis", "import", self.url(), "--app", "small")
        self.assertLess(len((done.stdout + done.stderr).splitlines()), 20)
        self.assertRegex(done.stdout, r"\d{4} more keys: OOM")
        self.ctl(0, "app", "set", "small", "--quota", "1MiB")
        self.move(0, "import")


if __name__ == "__main__":
    main()
