"""patronusctl redis import and export, between Debian's Redis and a cluster whose Redis port is closed."""

from __future__ import annotations

import json
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import redis

from case import SharedClusterCase, main
from certificates import Authority, patronusctl
from cluster import Cluster, clean_environment
from ports import Ports
from processes import end_with_parent
from programs import require_program
from waiting import wait_for

SECRET = "s3cr@t/word"
LOGIN = ":s3cr%40t%2Fword@"
MIB = 1 << 20
HOUR_MS = 3_600_000


def content_of(client: Any, key: bytes) -> Any:
    kind = client.type(key).decode()
    if kind == "stream":
        info = client.xinfo_stream(key)
        groups = [(group, [(one["name"], one["pending"]) for one in client.xinfo_consumers(key, group["name"])],
                   [(one["message_id"], one["consumer"], one["times_delivered"], one["time_since_delivered"] // HOUR_MS)
                    for one in client.xpending_range(key, group["name"], min="-", max="+", count=9999)])
                  for group in client.xinfo_groups(key)]
        return client.xrange(key), groups, [info[name] for name in ("last-generated-id", "entries-added", "max-deleted-entry-id")]
    return kind, {"string": client.get, "hash": client.hgetall, "set": client.smembers,
                  "list": lambda name: client.lrange(name, 0, -1),
                  "zset": lambda name: client.zrange(name, 0, -1, withscores=True)}[kind](key)


def contents_of(client: Any) -> dict[bytes, Any]:
    return {key: content_of(client, key) for key in client.keys()}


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


class Move(SharedClusterCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.node = self.cluster.followers()[0]
        self.namespace = self._testMethodName[5:40]
        self.port = self.start_redis()
        self.source = self.client(self.port)

    def start_redis(self, *options: str) -> int:
        port = self.ports.take()
        process = subprocess.Popen([require_program("redis-server"), "--bind", "127.0.0.1", "--port", str(port), "--save", "",
                                    "--requirepass", SECRET, "--databases", "20", *options],
                                   cwd=self.directory, stdout=subprocess.DEVNULL, preexec_fn=end_with_parent)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def answers() -> bool:
            try:
                return bool(self.client(port).ping())
            except redis.ConnectionError:
                return False
        wait_for("Redis", answers)
        return port

    def client(self, port: int, database: int = 0) -> Any:
        client = redis.Redis("127.0.0.1", port, database, SECRET)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def ctl(self, code: int, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
        settings = {"PATRONUS_TOKEN": str(self.node.token), "XDG_STATE_HOME": str(self.directory), **environment}
        done = subprocess.run([str(patronusctl()), "--endpoint", f"http://{self.node.address}", *arguments],
                              env=clean_environment(settings), capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, code, done.stdout[-2000:] + done.stderr)
        self.assertNotIn("s3cr", done.stdout + done.stderr)
        return done

    def move(self, code: int, verb: str, *options: str, port: int = 0, path: str = "") -> Any:
        url = f"redis://{LOGIN}127.0.0.1:{port or self.port}{path}"
        return json.loads(self.ctl(code, "-o", "json", "redis", verb, url, "--namespace", self.namespace, *options).stdout)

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

    def test_large_values_wait_for_an_upgrade(self) -> None:
        self.node = self.enterContext(Cluster(1, settings={"PATRONUS_PROTOCOL_MAX": "2"}).start()).nodes[0]
        self.source.mset({"fine": "1", "text": b"t" * (2 * MIB)})
        self.source.rpush("list", "small", b"l" * (2 * MIB))
        differences = self.move(1, "import")["differences"]
        self.assertEqual({one["key"]: "upgraded" in one["reason"] for one in differences}, {"text": True, "list": True})
        self.assertEqual(set(self.node.list_all(self.namespace)), {"fine"})

    def test_what_does_not_fit_is_named(self) -> None:
        self.source.mset({"fine": "1", "": "1", "..": "1", "k" * 5000: "1", "huge": b"v" * (32 * MIB + 1)})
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
        self.assertEqual(set(found), {"", "..", "k" * 5000, "huge", "huge element", "jobs", 17})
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
        self.assertIn("needs a password", self.ctl(5, *verb, f"redis://127.0.0.1:{port}").stderr)
        self.ctl(5, *verb, f"redis://:s3cr-wrong@127.0.0.1:{port}")
        self.ctl(2, *verb, f"redis://{LOGIN}127.0.0.1:{port}/first")
        self.ctl(2, *verb, f"redis://{LOGIN}127.0.0.1:{port}", f"redis://{LOGIN}127.0.0.1:{port}")
        self.assertIn("certificate", self.ctl(1, *verb, f"rediss://{LOGIN}127.0.0.1:{tls_port}").stderr)
        done = self.ctl(0, *verb, f"rediss://reader:s3cr-2@127.0.0.1:{tls_port}", "--redis-ca", ca, "--redis-cert", certificate,
                        "--redis-key", key)
        self.assertIn("1 copied", done.stdout)
        self.assertIn("1 there already", self.ctl(0, *verb, f"redis://127.0.0.1:{port}", REDISCLI_AUTH=SECRET).stdout)

    def test_state_verbs_show_collections(self) -> None:
        self.source.rpush("list", *range(1500))
        self.source.set("text", "t")
        self.move(0, "import")
        self.assertIn("list of 1500", self.ctl(0, "state", "list", self.namespace).stdout)
        self.assertEqual(self.ctl(0, "state", "get", self.namespace, "list").stdout.split()[-2:], ["1499", "1499"])
        whole = json.loads(self.ctl(0, "-o", "json", "state", "get", self.namespace, "list").stdout)
        self.assertEqual(whole["elements"], [{"value": str(number)} for number in range(1500)])
        exported = self.ctl(0, "state", "export", self.namespace, "-")
        self.assertEqual([one["key"] for one in json.loads(exported.stdout)["items"]], ["text"])
        self.assertIn("Redis collections: 1", exported.stderr)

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
        exported = self.ctl(0, "state", "export", self.namespace, "-")
        self.assertEqual(json.loads(exported.stdout)["items"][0]["value"], "b" + "\0" * 9999 + "@")
        self.assertIn("or changed meanwhile: 1", exported.stderr)


if __name__ == "__main__":
    main()
