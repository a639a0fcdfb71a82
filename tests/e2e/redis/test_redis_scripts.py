"""Scripts that never end or take all memory get an error and do nothing, and their process is confined and goes with its node. One
that scans and deletes very many keys succeeds."""

from __future__ import annotations

import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import redis  # type: ignore[import]

from case import Case, main
from ports import Ports
from redis_cluster import RedisCluster
from waiting import wait_for

ENDLESS = "while true do end"
RUNAWAYS = (ENDLESS,
            "return string.find(('a'):rep(5000), ('.-'):rep(20) .. 'b')",
            "local t = {} while true do pcall(function() t[#t + 1] = ('x'):rep(1000) .. #t end) end",
            "local s, t = ('x'):rep(2^20), {} for i = 1, 5000 do t[i] = s end return #cjson.encode(t)")
# The calls of the flush in WordPress's plugin Redis Object Cache. It spares the keys that contain one of KEYS.
FLUSH = """
local deleted, cursor = 0, 0
repeat
    local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1])
    cursor = tonumber(page[1])
    for _, key in pairs(page[2]) do
        local is_spared = false
        for _, group in pairs(KEYS) do is_spared = is_spared or key:find(group, 1, true) end
        if not is_spared then deleted = deleted + redis.call('del', key) end
    end
until cursor == 0
return deleted
"""
CACHED = {"posts": 90_000, "terms": 5_000, "sessions": 5_000}


def add_application(cluster: RedisCluster, script_seconds: int) -> str:
    """Returns its token."""
    made = cluster.nodes[0].post("/api/v1/applications", {"name": "app", "redis": True, "script_seconds": script_seconds})
    assert made.status == 201, made
    return str(made.json()["token"])


def status_of(process: int) -> dict[str, str]:
    """Empty if the process is gone."""
    try:
        lines = Path(f"/proc/{process}/status").read_text().splitlines()
    except (FileNotFoundError, ProcessLookupError):
        return {}
    return {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}


def children_of(parent: int) -> list[int]:
    return [int(entry) for entry in os.listdir("/proc") if entry.isdigit() and status_of(int(entry)).get("PPid") == str(parent)]


class Scripts(Case):
    def test_runaway_scripts_harm_nobody(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        cluster = RedisCluster(ports)
        with cluster.start(), ThreadPoolExecutor(1) as pool:
            url = cluster.url(add_application(cluster, script_seconds=1))
            client, other = redis.Redis.from_url(url, socket_timeout=30), redis.Redis.from_url(url, socket_timeout=30)
            for script in RUNAWAYS:
                reply = pool.submit(client.eval, "redis.call('set', 'touched', 1) " + script, 0)
                while not reply.done():
                    self.assertTrue(other.ping())
                    self.assertEqual(cluster.nodes[0].get("app", "touched").status, 404)
                with self.assertRaisesRegex(redis.ResponseError, "nothing was done", msg=script):
                    reply.result()
                self.assertEqual(client.eval("return redis.call('exists', 'touched')", 0), 0)

            leader = cluster.leader()
            assert leader.process is not None
            node = leader.process.pid
            wait_for("killed processes to be reaped", lambda: len(children_of(node)) == 1)
            idle, = children_of(node)
            self.assertEqual(int(status_of(idle)["Seccomp_filters"]), int(status_of(node)["Seccomp_filters"]) + 1)
            self.assertEqual(status_of(idle)["Threads"], "1")
            os.kill(idle, signal.SIGKILL)
            wait_for("the node to notice", lambda: not children_of(node))
            self.assertEqual(client.eval("return 1", 0), 1)

            busy, = children_of(node)
            pool.submit(client.eval, ENDLESS, 0)
            wait_for("the script to run", lambda: status_of(busy).get("State", "R").startswith("R"))
            leader.kill()
            wait_for("the process to die with its node", lambda: status_of(busy).get("State", "Z").startswith("Z"))
            leader.start()
            cluster.wait_ready()
        self.saw(f"{len(RUNAWAYS)} scripts without an end or a bound got an error and did nothing, while the nodes served others")

    def test_the_cache_of_wordpress_is_flushed(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        cluster = RedisCluster(ports)
        with cluster.start():
            client = redis.Redis.from_url(cluster.url(add_application(cluster, script_seconds=30)), socket_timeout=120)
            client.set("other:posts:1", "kept")
            for group, count in CACHED.items():
                client.eval("for i = 1, ARGV[2] do redis.call('setex', 'wp:' .. ARGV[1] .. ':' .. i, 3600, 'a:0:{}') end", 0, group, count)
            self.assertEqual(client.dbsize(), 100_001)
            self.assertEqual(client.eval(FLUSH, 0, "wp*:terms:*"), CACHED["terms"])
            self.assertEqual(client.eval(FLUSH, 1, ":sessions:", "wp:*"), CACHED["posts"])
            self.assertEqual(client.eval(FLUSH, 0, "wp:*"), CACHED["sessions"])
            self.assertEqual(client.keys(), [b"other:posts:1"])
        self.saw("scripts scanned 100,000 keys, and deleted one group, all but one group, and the rest")


if __name__ == "__main__":
    main()
