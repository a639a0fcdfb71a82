"""The Redis protocol without a client's interpretation, so that replies can be compared with their types."""

from __future__ import annotations

import socket
import ssl
from typing import Any, NamedTuple, Sequence

from waiting import DEADLINE_SECONDS

Words = Sequence[bytes]


class Reply(NamedTuple):
    """`kind` is the first byte on the wire. `value` is bytes, None or a list of replies; that of a map is flat."""

    kind: str
    value: Any

    def __repr__(self) -> str:
        return self.kind + repr(self.value).removeprefix("b")


class Wire:
    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), DEADLINE_SECONDS)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.input = self.socket.makefile("rb")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def send(self, *commands: Words) -> None:
        self.socket.sendall(b"".join(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)
                                     for words in commands))

    def read(self) -> Reply:
        line = self.input.readline()
        assert line.endswith(b"\r\n"), f"the connection has ended: {line!r}"
        kind, rest = chr(line[0]), line[1:-2]
        if kind not in "$=*~>%":
            return Reply(kind, None if kind == "_" else rest)
        if rest == b"-1":
            return Reply(kind, None)
        if kind in "$=":
            return Reply(kind, self.input.read(int(rest) + 2)[:-2])
        return Reply(kind, [self.read() for _ in range(int(rest) * (2 if kind == "%" else 1))])

    def ask(self, *words: bytes) -> Reply:
        self.send(words)
        return self.read()
