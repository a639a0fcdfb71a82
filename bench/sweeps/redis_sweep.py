"""The CPU time of each shape of Redis command, on the leader and on Valkey."""

from __future__ import annotations

import socket
from collections import Counter
from statistics import median
from typing import Any, Iterable, Iterator

import hiredis  # type: ignore

from interruption import BenchError, say
from sharing.clients import PATIENCE, command
from sweeps.redis_shapes import Shape, Size, data_of
from sweeps.rows import Row, cpu_nanoseconds, wait_for_rest
from systems import Node

CLIENTS = 8
PIPELINE = 4
SAMPLES = 3
# A sample takes about so much CPU time, and has at most so many pipelines of each client.
SAMPLE_MICROSECONDS = 4_000
WAVES_MAX = 4
LONE_WRITE_NANOSECONDS_MAX = 700_000


class Client:
    def __init__(self, address: str, token: str) -> None:
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.reader = hiredis.Reader()
        self.do([command("AUTH", token)])

    def receive(self, count: int, may_fail: bool = False) -> None:
        for _ in range(count):
            reply: Any
            while (reply := self.reader.gets()) is False:
                more = self.socket.recv(1 << 20)
                if not more:
                    raise BenchError("the server has closed the connection")
                self.reader.feed(more)
            if isinstance(reply, hiredis.ReplyError) and not may_fail:
                raise BenchError(str(reply))

    def do(self, commands: Iterable[bytes]) -> None:
        batch = list(commands)
        for first in range(0, len(batch), 1_000):
            self.socket.sendall(b"".join(batch[first:first + 1_000]))
            self.receive(len(batch[first:first + 1_000]))


class Server:
    def __init__(self, node: Node, address: str, token: str) -> None:
        self.node = node
        self.token = token
        self.repeated: Counter[str] = Counter()  # by the key that is changed
        self.address = address
        self.connect()

    def connect(self) -> None:
        self.clients = [Client(self.address, self.token) for _ in range(CLIENTS)]

    def fill(self, size: Size) -> None:
        self.clients[0].do([command("FLUSHALL"), *data_of(size)])
        self.settle()

    def sample(self, shape: Shape, clients: int = 1, pipeline: int = 1, waves: int = 1) -> float:
        """Microseconds of CPU time for one repetition."""
        first = self.repeated[shape.source]
        self.repeated[shape.source] += clients * pipeline * waves
        repetitions = range(first, self.repeated[shape.source])
        self.clients[0].do(shape.preparation(repetitions))
        pipelines = [b"".join(part for number in repetitions[at:at + pipeline] for part in shape.commands(number))
                     for at in range(0, len(repetitions), pipeline)]
        before = wait_for_rest(self.node)
        for wave in range(waves):
            for number, client in enumerate(self.clients[:clients]):
                client.socket.sendall(pipelines[wave * clients + number])
            for client in self.clients[:clients]:
                client.receive(pipeline * len(shape.parts), shape.may_fail)
        return (cpu_nanoseconds(self.node) - before) / 1e3 / len(repetitions)

    def settle(self) -> None:
        """What was deleted is freed by later writes, which must not be those of another shape."""
        while True:
            before = cpu_nanoseconds(self.node)
            for _ in range(PIPELINE):
                self.clients[0].do([command("DEL", "t")])
            if cpu_nanoseconds(self.node) - before < PIPELINE * LONE_WRITE_NANOSECONDS_MAX:
                return

    def measure(self, text: str, size: Size) -> float:
        shape = Shape(text, size, self.token)
        first = self.repeated[shape.source]
        samples = [min(self.sample(shape), self.sample(shape))]
        # A slow command gains nothing from company, and copies of a large collection take long.
        if samples[0] < SAMPLE_MICROSECONDS and not (shape.needs_copies and size.elements > 1_000 and shape.source[1] in "hg"):
            waves = int(SAMPLE_MICROSECONDS / (CLIENTS * PIPELINE * self.sample(shape, CLIENTS, PIPELINE)))
            samples = [self.sample(shape, CLIENTS, PIPELINE, max(1, min(WAVES_MAX, waves))) for _ in range(SAMPLES)]
        self.clients[0].do(shape.cleaning(range(first, self.repeated[shape.source])))
        self.settle()
        return median(samples)


def sweep(ours: Server, valkey: Server, size: Size, shapes: list[str]) -> Iterator[Row]:
    # FLUSHALL would delete the data of the others.
    yield from compare(ours, valkey, size, [text for text in shapes if "flushall" in text])
    for server in (ours, valkey):
        server.fill(size)
    yield from compare(ours, valkey, size, [text for text in shapes if "flushall" not in text])


def compare(ours: Server, valkey: Server, size: Size, shapes: list[str]) -> Iterator[Row]:
    for text in shapes:
        try:
            yield Row(f"{text} ({size.name})", ours.measure(text, size), valkey.measure(text, size))
        except BenchError as error:
            say(f"  {text} has failed: {error}")
            for server in (ours, valkey):
                server.connect()
