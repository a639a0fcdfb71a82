"""Clients that cache keys: the same replies and invalidations as from Redis 7.0, at any node, and through kills of nodes."""

import random
import re
import sys
import tempfile
from contextlib import ExitStack, closing
from pathlib import Path

from case import main
from cluster import Cluster
from offsite import installed
from operators import run_at
from ports import Ports
from proxy import Mode
from redis_uses import PROGRAMS, Use, UsesCase
from redis_references import start_reference
from redis_wire import Reply, Wire

STEPS = 3000  # of the comparison
KEYS = ("a:1", "a:2", "b:1", "ab")
OPTIONS = ("redirect TARGET", "redirect TARGET", "bcast", "bcast", "optin", "optout", "prefix a:", "prefix b", "prefix a",
           "nonsense", "prefix")
READS = ("get K", "mget K K", "exists K", "ttl nothing", "type K", "strlen K", "hget hash f", "zcard K:z", "zunion 2 K:z K:z",
         "multi; ttl nothing; get K; exec", "multi; get K; set other 1; exec", "eval return(redis.call('get',KEYS[1])) 1 K", "ping")
# Each changes its key, or is no write to Redis either.
WRITES = ("set K 1", "incr K", "del K", "mset K 1 K 2", "hincrby hash f 1", "zincrby K:z 1 m", "setnx K 1", "flushdb", "flushall")
OTHERS = ("client caching yes", "client caching no", "client caching maybe", "client caching", "client getredir", "client trackinginfo",
          "client tracking off", "client tracking off", "client tracking", "client tracking perhaps", "client tracking on redirect x",
          "client tracking off; client tracking on redirect 99999999", "client tracking on redirect TARGET redirect TARGET", "client info")


def ask(wire, text):
    return wire.ask(*text.encode().split())


def keys_in(message):
    """Of an invalidation in either version of the protocol; [None] for all keys."""
    keys = message.value[-1].value
    return [None] if keys is None else [key.value for key in keys]


class Side:
    """A client that tracks, its target, and another client, all at one server."""

    def __init__(self, connect, protocols):
        self.client, self.target, self.other = connect(), connect(), connect()
        self.target_id = ask(self.target, "client id").value
        for wire, protocol in zip((self.client, self.target), protocols):
            ask(wire, f"hello {protocol}")
        ask(self.target, "subscribe __redis__:invalidate")

    def run(self, text, by_client):
        """The replies, and the keys of which client and target are told. Redis may put keys together in another way."""
        told = {self.client: set(), self.target: set()}

        def reply_to(wire, command):
            wire.send(command.encode().replace(b"TARGET", self.target_id).split())
            while (reply := wire.read()).kind == ">" or (wire is self.target and reply.value[0] == Reply("$", b"message")):
                told[wire].update((reply.kind, reply.value[0].value, key) for key in keys_in(reply))
            return reply

        replies = [reply_to(self.client if by_client else self.other, command) for command in text.split("; ")]
        # Unlike PING, this doesn't end the effect of CLIENT CACHING.
        reply_to(self.client, "client getname")
        reply_to(self.target, "ping")
        if text == "client info":
            replies = re.findall(rb" (?:flags|redir)=\S+", replies[0].value)
        return re.sub(rf"(?<=[=']){int(self.target_id)}'", "TARGET'", repr(replies)) if "client" in text else replies, list(told.values())


class Cache(Use):
    """`fresh N`: the program's cache has come to show the N that it has written by another connection. `hit`: a read that the cache has
    served. A program whose cache stays stale makes no steps."""

    sign = "fresh"

    def check(self):
        assert ["hit"] in self.lines(), f"{self.name} has not used its cache"


class Tracking(UsesCase):
    def setUp(self):
        self.stack = ExitStack()
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.addCleanup(self.stack.close)

    def start(self, cluster):
        self.port_of = {node: self.ports.take() for node in cluster.nodes}
        for node, port in self.port_of.items():
            node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{port}"
        self.cluster = self.stack.enter_context(cluster.start())
        made = cluster.nodes[0].post("/api/v1/tokens", {"name": "app", "role": "operator", "redis_namespace": "redis"})
        self.token = made.json()["token"]

    def connect(self, node, *commands):
        wire = self.stack.enter_context(closing(Wire(self.port_of[node])))
        for command in (f"auth app {self.token}", *commands):
            self.assertNotEqual(ask(wire, command).kind, "-", command)
        return wire

    def test_same_as_redis(self):
        self.start(Cluster(size=1))
        port = self.ports.take()
        start_reference(self, "redis", port, self.cluster.directory)
        dice, told = random.Random(1), 0
        # Redis sends a null in the client's version, whatever the target's is.
        for protocols in ((2, 2), (3, 3)):
            sides = (Side(lambda: self.connect(self.cluster.nodes[0]), protocols),
                     Side(lambda: self.stack.enter_context(closing(Wire(port))), protocols))
            for _ in range(STEPS // 2):
                for text, by_client in self._draw(dice):
                    ours, theirs = (side.run(text, by_client) for side in sides)
                    self.assertEqual(ours, theirs, text)
                    told += sum(map(len, ours[1]))
        self.assertGreater(told, 100)
        self.saw(f"{STEPS} random steps with the same replies and the same {told} invalidations as Redis")

    @staticmethod
    def _draw(dice):
        way = dice.random()
        if way < 0.12:
            # Redis replies twice if two new prefixes overlap and neither is the first.
            options = dice.sample(OPTIONS[:-1], dice.randint(0, 3)) + [OPTIONS[-1]] * (way < 0.005)
            options = [option for option in options if option != "prefix a" or "prefix b" not in options]
            return [("client tracking on " + " ".join(options), True)]
        text = re.sub(r"\bK\b", lambda _: dice.choice(KEYS), dice.choice(OTHERS if way < 0.3 else READS if way < 0.7 else WRITES))
        steps = [(text, way < 0.8)]
        # Redis remembers what a client has read before it turned tracking off, until the keys change.
        return [*steps, ("flushall", False)] if "tracking off" in text else steps

    def test_at_any_node(self):
        self.start(Cluster(proxied=True, election_timeout="1s", settings={"PATRONUS_REDIS_READS": "stale"}))
        leader = self.cluster.leader()
        near, far = self.cluster.others(leader)
        writer = self.connect(leader)
        target = self.connect(far)
        redirect = f"client tracking on redirect {int(ask(target, 'client id').value)}"
        ask(target, "subscribe __redis__:invalidate")
        own = self.connect(far, "hello 3", "client tracking on")
        source, pushed = self.connect(near, redirect), self.connect(near, "hello 3", redirect)
        self.assertIn(b"tracking_clients:3", ask(writer, "info clients").value)
        self.assertEqual(re.findall(rb"flags=t", ask(writer, "client list").value), [b"flags=t"] * 3)

        def expect(change, keys=(b"k",)):
            for wire in (own, source):
                ask(wire, "exists k")
            change()
            self.assertEqual([tuple(keys_in(wire.read())) for wire in (own, target)], [keys] * 2)

        home = Path(self.stack.enter_context(tempfile.TemporaryDirectory(prefix="patronus-e2e-")))

        def ctl(*arguments):
            done = run_at([leader], home, *arguments)
            self.assertEqual(done.returncode, 0, done.stderr)

        expect(lambda: leader.put("redis", "k", b"by HTTP"))
        ctl("snapshot", "save", str(home / "saved"))
        expect(lambda: ask(writer, "pexpire k 1500"))
        expect(lambda: None)
        expect(lambda: ctl("snapshot", "restore", str(home / "saved"), "--into-cluster", "--yes", "--keep-sessions"), (None,))
        expect(lambda: ask(writer, "flushdb"), (None,))

        self.cluster.isolate(far, Mode.BLACKHOLE)
        self.assertEqual([wire.input.read() for wire in (own, target, source)], [b""] * 3)
        self.assertEqual(pushed.read().value[0].value, b"tracking-redir-broken")
        self.assertEqual(ask(self.connect(near), redirect).value, b"ERR The client ID you want redirect to does not exist")
        self.cluster.heal()

    def test_programs(self):
        python = [sys.executable, PROGRAMS / "caches.py"]
        home = str(installed("clients"))
        self.run_through_kills(Cache("node-redis", ["node", PROGRAMS / "in_node.js", "nodeRedisCache"], PACKAGES_HOME=home),
                               Cache("Frappe's way", [*python, "frappe"]), Cache("rueidis's way", [*python, "rueidis"]))


if __name__ == "__main__":
    main()
