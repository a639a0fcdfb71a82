"""Moves with real programs: a working BullMQ with 100,000 keys, and other servers than Debian's Redis."""

from __future__ import annotations

import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

from case import main
from cluster import Cluster
from offsite import Program, from_conda, installed
from programs import require_program
from redis_moving import MoveCase, MoveTools, contents_of
from redis_uses import PROGRAMS
from waiting import wait_for

JOBS = 101_000  # each is a key, and some finish during the move
LONG_SECONDS = 900


class Bullmq(MoveTools):
    """The application runs on Redis, then on the cluster, and then on a new Redis."""

    def setUp(self) -> None:
        self.start_source()
        self.cluster = Cluster()
        self.redis_ports = {node.name: self.ports.take() for node in self.cluster.nodes}
        for node in self.cluster.nodes:
            node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{self.redis_ports[node.name]}"
        self.enterContext(self.cluster.start())
        self.node = self.cluster.leader()
        self.namespace = "shop"
        self.token = self.assert_status(self.node.post("/api/v1/applications", {"name": "shop", "redis": True}), 201).json()["token"]
        self.log = self.directory / "jobs"

    def application(self, url: str, *arguments: object) -> Program:
        program = Program(["node", str(PROGRAMS / "bullmq_move.js"), *map(str, arguments)],
                          {"REDIS_URL": url, "PACKAGES_HOME": str(installed("clients"))}, self.log)
        self.addCleanup(program.kill)
        return program

    def jobs(self, event: str) -> list[int]:
        return [int(line.split()[1]) for line in self.log.read_text().split("\n")[:-1] if line.startswith(event + " ")]

    def start_working(self, url: str, first_job: int) -> Program:
        before = len(self.jobs("ran"))
        program = self.application(url, "run", first_job)
        wait_for("jobs to run", lambda: len(self.jobs("ran")) > before + 20)
        return program

    def kill_leader_during(self, following: Any, copied: Any) -> None:
        before = copied()
        wait_for("the copy to be under way", lambda: copied() != before or following.process.poll() is not None, LONG_SECONDS)
        leader = self.cluster.leader()
        self.assertNotIn("ready for", following.errors.read_text())
        leader.kill()
        self.cluster.leader(self.cluster.others(leader))
        leader.start()

    def move_while_working(self, verb: str, port: int, application: Program, copied: Any, has_kills: bool) -> str:
        estimate = self.move(0, verb, "--check", "--follow", port=port)["estimated_seconds"]
        following = self.follow(verb, "--app", "shop", port=port)
        if has_kills:
            wait_for("a tenth of the copy", lambda: copied() > JOBS // 10, LONG_SECONDS)
            following.kill()
            following = self.follow(verb, "--app", "shop", "--mirror", port=port)
            wait_for("a quarter of the copy", lambda: copied() > JOBS // 4 or following.process.poll() is not None, LONG_SECONDS)
            self.kill_leader_during(following, copied)
        following.ready(LONG_SECONDS)
        self.assertEqual(application.terminate(), 0, application.tail())
        report = following.cut_over()
        self.assertEqual(report["differences"], [])
        return (f"{verb} of {report['verified']} keys: copy {report['copy_ms']} ms (estimated {estimate} s), "
                f"cut-over {report['cutover_ms']} ms, ratio {report['cutover_ms'] / report['copy_ms']:.3f}")

    def move_in_and_out(self, has_kills: bool) -> None:
        self.assertEqual(self.application(self.url(), "fill", JOBS).process.wait(LONG_SECONDS), 0)

        def keys_in_cluster() -> int:
            return int(self.node.ask("GET", "/api/v1/namespaces/shop").json().get("usage", {}).get("keys", 0))
        moved_in = self.move_while_working("import", self.port, self.start_working(self.url(), 10 * JOBS), keys_in_cluster, has_kills)
        self.cluster.wait_ready()
        # The application's own connection must outlive the leader: BullMQ repeats a job whose confirmation it has lost.
        port = self.redis_ports[self.cluster.followers()[0].name]
        self.node = self.cluster.leader()
        last = self.start_redis()
        back = self.client(last)
        moved_out = self.move_while_working("export", last, self.start_working(f"redis://shop:{self.token}@127.0.0.1:{port}", 20 * JOBS),
                                            back.dbsize, has_kills)
        draining = self.application(self.url(last), "drain", 0)
        wait_for("an empty queue", lambda: not back.exists("bull:jobs:wait", "bull:jobs:active", "bull:jobs:delayed"), LONG_SECONDS)
        self.assertEqual(draining.terminate(), 0)
        accepted, ran = Counter([*range(JOBS), *self.jobs("accepted")]), Counter(self.jobs("ran"))
        self.assertEqual((list(accepted - ran), list(ran - accepted)), ([], []), "lost and repeated jobs")
        self.saw(f"{len(ran)} jobs ran once each; {moved_in}; {moved_out}")

    def test_bullmq_moves_in_and_out(self) -> None:
        self.move_in_and_out(has_kills=False)

    def test_the_tool_and_the_leader_are_killed(self) -> None:
        self.move_in_and_out(has_kills=True)


class Servers(MoveCase):
    @staticmethod
    def current_servers() -> list[Path]:
        return [from_conda("redis-server=8") / "redis-server", from_conda("valkey-server=9") / "valkey-server"]

    def test_check_and_follow_with_each_server(self) -> None:
        for number, program in enumerate([from_conda("redis-server=6", variant="-6") / "redis-server", *self.current_servers()]):
            self.namespace = f"server{number}"
            port = self.start_redis(program=program)
            server = self.client(port)
            server.xadd("stream", {"job": 1})
            server.xgroup_create("stream", "workers", "0")
            server.script_load("return 1")
            self.assertEqual({code for level, code in self.check(0, "import", "--follow", port=port) if level != "ok"},
                             {"namespace_missing"})
            following = self.follow("import", port=port).ready()
            server.execute_command("GEOADD", "places", 13.4, 52.5, "Berlin")
            server.xreadgroup("workers", "first", {"stream": ">"})
            self.assertEqual(following.cut_over()["verified"], 2)
            self.assertIn(("problem", "geo"), self.check(1, "import", port=port))
            following = self.follow("export", "--mirror", port=port).ready()
            self.over_http("write", ("SET", "late", 1))
            self.assertEqual(following.cut_over()["verified"], 3)
            self.assertEqual((server.get("late"), server.xpending("stream", "workers")["pending"]), (b"1", 1))

    def test_fields_keep_their_expiry(self) -> None:
        for number, program in enumerate(self.current_servers()):
            self.namespace = f"fields{number}"
            first, second = self.start_redis(program=program), self.start_redis(program=program)
            server, back = self.client(first), self.client(second)
            server.hset("hash", mapping={f"f{field}": field for field in range(3000)})
            server.execute_command("HEXPIRE", "hash", 3600, "FIELDS", 1500, *(f"f{field}" for field in range(1500)))
            following = self.follow("import", port=first).ready()
            server.execute_command("HEXPIRE", "hash", 7200, "FIELDS", 1, "f0")
            server.execute_command("HPERSIST", "hash", "FIELDS", 1, "f1")
            server.execute_command("HPEXPIRE", "hash", 1000, "FIELDS", 1, "f2")
            wait_for("a field to expire", lambda: not server.hexists("hash", "f2"))
            self.assertEqual(following.cut_over()["verified"], 1)
            self.move(0, "export", port=second)
            command = ("HTTL", "hash", "FIELDS", 5, "f0", "f1", "f2", "f3", "f2999")
            for times in zip(server.execute_command(*command), back.execute_command(*command)):
                self.assertAlmostEqual(*times, delta=0 if times[0] < 0 else 10)
            server.execute_command("HPERSIST", "hash", "FIELDS", 1, "f3")
            self.assertEqual([one["kind"] for one in self.move(6, "import", port=first)["differences"]], ["exists"])
        # Debian's Redis 7.0
        self.assertIn(("problem", "field_expiry"), self.check(1, "export"))
        self.assertIn("does not support HPEXPIRE", self.move(1, "export")["differences"][0]["reason"])
        self.assertEqual(self.source.hlen("hash"), 2999)

    def test_an_rdb_file_moves_through_a_temporary_server(self) -> None:
        self.source.rpush("queue", "a", "b")
        self.source.set("session", "s", ex=3600)
        self.source.save()
        self.assertEqual(self.move(0, "import", port=self.start_redis("--dir", ".", "--dbfilename", "dump.rdb"))["verified"], 2)
        empty = self.start_redis("--dbfilename", "export.rdb")
        self.move(0, "export", port=empty)
        self.client(empty).save()
        self.assertEqual(contents_of(self.client(self.start_redis("--dbfilename", "export.rdb"))), contents_of(self.source))

    def test_redis_cli_pipes_commands_into_the_cluster(self) -> None:
        port = self.ports.take()
        cluster = self.enterContext(Cluster(1, settings={"PATRONUS_REDIS_ADDR": f"127.0.0.1:{port}"}).start())
        token = cluster.nodes[0].post("/api/v1/applications", {"name": "shop", "redis": True}).json()["token"]
        done = subprocess.run([require_program("redis-cli"), "-u", f"redis://shop:{token}@127.0.0.1:{port}", "--pipe"], text=True,
                              input="".join(f"SET key:{number} {number}\r\n" for number in range(JOBS)), capture_output=True, check=True)
        self.assertIn(f"errors: 0, replies: {JOBS}", done.stdout)
        self.assertEqual(cluster.nodes[0].ask("GET", "/api/v1/namespaces/shop").json()["usage"]["keys"], JOBS)


if __name__ == "__main__":
    main()
