"""Libraries for Node.js and PHP, and a client of Sentinel, through the real HAProxy while nodes are killed."""

from __future__ import annotations

import sys

from case import main
from offsite import installed
from redis_uses import PROGRAMS, Broadcast, Bulk, Limit, Lock, LockedCount, Queue, Store, UsesCase

IN_PYTHON = PROGRAMS / "in_python.py"
PHP_SETTINGS = (
    "session.save_handler=redis", "redis.session.locking_enabled=1",
    'session.save_path="tcp://127.0.0.1:${REDIS_PORT}?auth[user]=app&auth[pass]=${REDIS_PASSWORD}"',
    # Under a web server a lock lasts as long as a request may, but the command line has no such limit.
    "redis.session.lock_expire=3")


class Programs(UsesCase):
    def test_node(self) -> None:
        home = str(installed("clients"))
        node = ["node", str(PROGRAMS / "in_node.js")]
        self.run_through_kills(Lock("redlock", *[[*node, "redlock"]] * 2, PACKAGES_HOME=home),
                               Limit("rate-limiter-flexible", *[[*node, "limiter", Limit.POINTS]] * 2, PACKAGES_HOME=home),
                               Broadcast("socket.io", [*node, "socketio"], PACKAGES_HOME=home),
                               Queue("BullMQ", [*node, "bullmq", "work"], [*node, "bullmq", "submit"], PACKAGES_HOME=home))

    def test_bullmq_adds_5000_flows_or_none(self) -> None:
        self.run_through_kills(Bulk("BullMQ", 5000, ["node", PROGRAMS / "in_node.js", "bullmqBulk", "flows"],
                                    PACKAGES_HOME=str(installed("clients"))))

    def test_stores(self) -> None:
        php = ["php", *(word for setting in PHP_SETTINGS for word in ("-d", setting)), PROGRAMS / "in_php.php"]
        self.run_through_kills(Store("Sentinel", [sys.executable, IN_PYTHON, "sentinel"]),
                               Store("Jedis's way", [sys.executable, IN_PYTHON, "listener"]),
                               LockedCount("PHP", php, php, php))


if __name__ == "__main__":
    main()
