"""The servers whose replies Patronus follows: the current Redis and Valkey, from conda-forge."""

from __future__ import annotations

import unittest
from pathlib import Path

from offsite import Program, from_conda
from redis_wire import Reply, Wire, Words
from waiting import wait_for

PACKAGES = {"redis": "redis-server=8.8", "valkey": "valkey-server=9.1"}


def start_reference(case: unittest.TestCase, name: str, port: int, directory: Path) -> None:
    """It ends with the test."""
    command = [str(from_conda(PACKAGES[name]) / f"{name}-server"), "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--hz", "500"]
    server = Program(command, {"LC_ALL": "C"}, directory / f"{name}.log", directory)
    case.addCleanup(server.kill)
    wait_for(f"{name} to listen", lambda: "Ready to accept" in server.tail())


class References:
    """Sends each command to both servers. It returns Redis's reply, and keeps Valkey's in `second`."""

    def __init__(self, redis: Wire, valkey: Wire) -> None:
        self.wires = redis, valkey
        self.second = Reply("_", None)

    def close(self) -> None:
        for wire in self.wires:
            wire.close()

    def send(self, *commands: Words) -> None:
        for wire in self.wires:
            wire.send(*commands)

    def read(self) -> Reply:
        first, self.second = (wire.read() for wire in self.wires)
        return first

    def ask(self, *words: bytes) -> Reply:
        self.send(words)
        return self.read()
