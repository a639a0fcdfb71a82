"""Scans of a large database through changing nodes, and commands on collections that are too large for one entry of the log."""

from __future__ import annotations

import itertools
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing

from case import Case, main
from cluster import Cluster
from ports import Ports
from redis_wire import Wire
from waiting import wait_for

KEYS = 30_000
ELEMENTS = 300_000
BATCH = 10_000


class LargeData(Case):
    def setUp(self):
        self.stack = ExitStack()
        self.addCleanup(self.stack.close)
        ports = Ports()
        self.stack.callback(ports.release)
        cluster = Cluster()
        self.port_of = {node: ports.take() for node in cluster.nodes}
        for node, port in self.port_of.items():
            node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{port}"
        self.cluster = self.stack.enter_context(cluster.start())

    def connect_to_all(self, name: str, **settings) -> list[Wire]:
        made = self.cluster.nodes[0].post("/api/v1/applications", {"name": name, "redis": True, **settings})
        token = self.assert_status(made, 201).json()["token"].encode()
        wires = [self.stack.enter_context(closing(Wire(port))) for port in self.port_of.values()]
        self.assertEqual([wire.ask(b"auth", token).value for wire in wires], [b"OK"] * 3)
        return wires

    def test_each_call_of_a_scan_goes_to_another_node(self):
        wires = self.connect_to_all("pages", history_bytes=0)
        names = [b"page:%06d" % number for number in range(KEYS)]
        for first in range(0, KEYS, BATCH):
            wires[0].ask(b"mset", *(word for name in names[first:first + BATCH] for word in (name, b"v")))

        def scan(wire, cursor):
            reply = wire.ask(b"scan", cursor, b"count", b"1000")
            self.assertEqual(reply.kind, "*", reply)
            self.assertLess(int(reply.value[0].value), 2**53)
            return reply.value[0].value, [key.value for key in reply.value[1].value]

        # The key that each cursor names is deleted before the next call, and no history has it.
        cursor, listed, deleted = b"0", [], set()
        for wire in itertools.cycle(wires):
            cursor, keys = scan(wire, cursor)
            listed += keys
            if cursor == b"0":
                break
            deleted.add(following := names[int(keys[-1][5:]) + 1])
            wire.ask(b"del", following)
        self.assertEqual(listed, [name for name in names if name not in deleted])

        leader = self.cluster.leader()
        at_leader = wires.pop(self.cluster.nodes.index(leader))
        for _ in range(25):
            cursor, keys = scan(at_leader, cursor)
        leader.kill()
        wait_for("a new leader", lambda: wires[0].ask(b"dbsize").kind == ":")
        self.assertEqual(scan(wires[0], cursor)[1], listed[25_000:26_000])
        self.saw(f"{len(listed)} keys, each once; a cursor outlived its node")

    def test_commands_on_300000_elements(self):
        wires = self.connect_to_all("jobs")
        other = self.connect_to_all("other")[0]
        writer = wires[1]
        for first in range(0, ELEMENTS, BATCH):
            numbers = [b"%d" % number for number in range(first, first + BATCH)]
            writer.ask(b"zadd", b"z", *(word for number in numbers for word in (number, number)))
            writer.ask(b"sadd", b"s%d" % (first // BATCH % 2), *numbers)
            writer.ask(b"rpush", b"l", *numbers)
        waits = []
        with ThreadPoolExecutor(1) as pool:
            for command, reply, look, before, after in (("copy z c", b"1", "zcard c", 0, ELEMENTS),
                                                        ("zremrangebyscore z -inf (150000", b"150000", "zcard z", ELEMENTS, 150_000),
                                                        ("ltrim l 0 149999", b"OK", "llen l", ELEMENTS, 150_000),
                                                        ("sunionstore s s0 s1", b"300000", "scard s", 0, ELEMENTS)):
                began = time.monotonic()
                done = pool.submit(writer.ask, *command.encode().split())
                while not done.done():
                    asked = time.monotonic()
                    self.assertEqual(other.ask(b"incr", b"n").kind, ":")
                    waits.append(time.monotonic() - asked)
                    wires[2].send(look.encode().split())
                self.assertEqual(done.result().value, reply, command)
                took = time.monotonic() - began
                wires[2].send([b"ping"])
                seen = {int(size.value) for size in itertools.takewhile(lambda size: size.kind != "+", iter(wires[2].read, None))}
                self.assertLessEqual(seen, {before, after}, f"a reader saw a part of {command}")
                self.assertEqual([int(wire.ask(*look.encode().split()).value) for wire in wires], [after] * 3)
                self.saw(f"{command}: {took:.1f} s")
        self.saw(f"the writes of another application waited at most {max(waits) * 1000:.0f} ms")


if __name__ == "__main__":
    main()
