"""patronusctl redis import and export with --follow: the cut-over, and when the command must stop."""

from __future__ import annotations

import contextlib
import os
import pty
import random
import threading
from typing import Any, Callable, Iterator, Sequence

from case import main
from redis_moving import MoveCase, contents_of
from waiting import wait_for


def random_write(chance: random.Random) -> Sequence[Any]:
    number = chance.randrange(1500)
    return chance.choice([("SET", f"key:{number}", chance.random()), ("DEL", f"key:{number}"), ("INCR", "counter"),
                          ("SET", f"brief:{number}", 1, "PX", 1 + number % 20), ("EXPIRE", f"key:{number}", 3600),
                          ("RPUSH", "queue", number), ("LPOP", "queue"), ("HSET", f"hash:{number % 9}", number, 1),
                          ("HDEL", f"hash:{number % 9}", number), ("ZADD", "ranks", number, number % 50)])


@contextlib.contextmanager
def writing(write: Callable[[Sequence[Any]], object]) -> Iterator[None]:
    stop = threading.Event()
    chance = random.Random(1)

    def run() -> None:
        while not stop.wait(0.001):
            write(random_write(chance))
    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
        assert thread.is_alive()
    finally:
        stop.set()
        thread.join()


class Follow(MoveCase):
    def to_redis(self, command: Sequence[Any]) -> None:
        self.source.execute_command(*command)

    def exported(self, database: int = 0) -> dict[bytes, Any]:
        port = self.start_redis()
        self.move(0, "export", port=port)
        return contents_of(self.client(port, database))

    def test_an_import_follows_a_writer(self) -> None:
        self.source.mset({f"key:{number}": number for number in range(1500)})
        self.source.xadd("stream", {"job": 1}, id="1-1")
        self.source.xgroup_create("stream", "workers", "0")
        self.over_http("write", ("SET", "rehearsed", 1), ("SET", "key:1", "old"))
        settings = self.source.config_get()
        with writing(self.to_redis):
            following = self.follow("import", "--mirror").ready()
            self.client(self.port, 4).set("key:1", "in a new database")
            wait_for("the new database", lambda: self.node.list_all(f"{self.namespace}-4"))
        # Redis sends no notification of these.
        self.source.xreadgroup("workers", "first", {"stream": ">"})
        self.source.xgroup_create("stream", "late", "$")
        wait_for("expiry", lambda: not self.source.keys("brief:*") and self.source.dbsize() == len(self.source.keys()))
        report = following.cut_over()
        self.assertEqual((report["differences"], report["verified"]), ([], len(self.source.keys()) + 1))
        self.assertEqual(self.exported(), contents_of(self.source))
        self.assertEqual(self.source.config_get(), settings)

    def test_an_export_follows_a_writer(self) -> None:
        self.over_http("write", ("MSET", *(word for number in range(1500) for word in (f"key:{number}", number))))
        # Keys of another database are none of the export's business.
        other = self.client(self.port, 17)
        with writing(lambda command: (self.over_http("write", command), other.set("counter", 0))):
            following = self.follow("export").ready()
            self.over_http("write", ("SET", "late", 1), namespace=f"{self.namespace}-2")
        wait_for("expiry", lambda: self.over_http("read", ("KEYS", "brief:*")) == b"*0\r\n" and not self.source.keys("brief:*"))
        self.assertEqual(following.cut_over()["differences"], [])
        self.assertEqual(contents_of(self.source), self.exported())
        self.assertEqual(self.client(self.port, 2).keys(), [b"late"])

    def test_keys_may_expire_during_the_cut_over(self) -> None:
        pipeline = self.source.pipeline(transaction=False)
        for number in range(4000):
            pipeline.set(f"session:{number}", 1, px=1 + 2 * number)
        pipeline.execute()
        self.assertEqual(self.follow("import").ready().cut_over()["differences"], [])
        self.assertEqual(self.follow("export", port=self.start_redis()).ready().cut_over()["differences"], [])

    def test_no_cut_over_while_a_client_writes(self) -> None:
        self.source.set("k", "v")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        with writing(lambda _: self.source.incr("counter")):
            report = self.follow("import").ready().cut_over(6, "a client is still writing to the source")
            self.assertEqual((report["finished"], [one["key"] for one in report["differences"]]), (False, ["counter"]))
            following = self.follow("import", "--mirror", terminal=theirs).ready()
            os.write(ours, b"\n")
            following.wait_said("press Enter", times=2)
        os.write(ours, b"\n")
        following.ended(0, "cutover complete")
        self.assertEqual(self.node.get(self.namespace, "counter").body, self.source.get("counter"))


class Safeguards(MoveCase):
    KEYS = {"a", "b", "c"}

    def test_a_source_that_loses_its_keys(self) -> None:
        def restart() -> None:
            self.servers[self.port].kill()
            self.servers[self.port].wait()
            self.start_redis(port=self.port)

        def swap() -> None:
            self.source.pipeline().swapdb(0, 9).set("a", "new").delete("a").execute()
        base = self.namespace
        for number, (lose, text) in enumerate(((self.source.flushall, "was flushed"), (restart, "Redis at"), (swap, "swapped"))):
            self.namespace = f"{base}{number}"
            self.source.mset(dict.fromkeys(self.KEYS, "1"))
            following = self.follow("import").ready()
            lose()
            self.assertFalse(following.ended(1, text)["finished"])
            self.assertEqual(set(self.node.list_all(self.namespace)), self.KEYS)

    def test_a_namespace_that_is_cleared(self) -> None:
        self.over_http("write", *(("SET", key, 1) for key in self.KEYS))
        following = self.follow("export").ready()
        self.ctl(0, "--yes", "namespace", "clear", self.namespace)
        following.ended(1, "was cleared")
        self.assertEqual(self.source.dbsize(), 3)

    def test_another_client_writes_to_the_cluster(self) -> None:
        self.source.mset(dict.fromkeys(self.KEYS, "1"))
        for command in (("SET", "a", "theirs"), ("DEL", "b"), ("SET", "new", "theirs")):
            following = self.follow("import", "--mirror").ready()
            self.over_http("write", command)
            following.ended(6, f"another client is writing to namespace {self.namespace}, or keys are being evicted "
                               f"(database 0, key '{command[1]}")
        self.assertEqual(self.node.get(self.namespace, "new").body, b"theirs")

    def test_another_client_writes_to_redis(self) -> None:
        self.over_http("write", ("SET", "a", 1), ("XADD", "stream", "1-1", "job", 1), ("XGROUP", "CREATE", "stream", "workers", 0))
        following = self.follow("export").ready()
        self.source.xreadgroup("workers", "early", {"stream": ">"})
        following.cut_over(6, "key 'stream'")
        following = self.follow("export", "--mirror").ready()
        self.source.set("a", "theirs")
        following.ended(6, "another client is writing to Redis")
        self.assertEqual(self.source.get("a"), b"theirs")

    def test_the_same_command_after_the_cut_over(self) -> None:
        self.source.set("a", "1")
        self.follow("import").ready().cut_over()
        self.over_http("write", ("SET", "order", "new"))
        self.follow("import").ended(6, "requires an empty destination")
        self.assertIn(("problem", "destination"), self.check(1, "import", "--follow"))
        with writing(lambda _: self.over_http("write", ("INCR", "a"))):
            self.follow("import", "--mirror").ended(6, "another client is writing")
        self.assertEqual(self.node.get(self.namespace, "order").body, b"new")

    def test_a_side_that_cannot_report_changes(self) -> None:
        self.source.execute_command("ACL", "SETUSER", "default", "resetchannels")
        self.follow("import").ended(5, "__redis__:invalidate")
        self.ctl(0, "namespace", "set", self.namespace, "--history", "0")
        self.assertIn("--history", self.check(1, "export", "--follow")["problem", "follow"])


if __name__ == "__main__":
    main()
