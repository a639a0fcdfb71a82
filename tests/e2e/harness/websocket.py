"""A WebSocket client that can also break the protocol (RFC 6455)."""

from __future__ import annotations

import base64
import json
import os
import socket
import struct
import time
from types import TracebackType
from typing import Any, Mapping, Optional

from client import TIMEOUT_SECONDS, Client, Unreachable

CONTINUATION, TEXT, BINARY, CLOSE, PING, PONG = 0, 1, 2, 8, 9, 10
FINAL, COMPRESSED = 0x80, 0x40


class Refused(Unreachable):
    """The response is not 101."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status} {text[:300]}")
        self.status = status


class WebSocket:
    """One connection. Frames that come together with the response are kept."""

    def __init__(self, client: Client, path: str, headers: Optional[Mapping[str, str]] = None, source: str = "") -> None:
        self.socket = socket.create_connection((client.host, client.port), TIMEOUT_SECONDS, (source, 0) if source else None)
        if client.context is not None:
            self.socket = client.context.wrap_socket(self.socket, server_hostname=client.host)
        self.input = b""
        self.code: Optional[int] = None  # with which the server has closed
        self.reason = ""
        lines = {"Host": f"{client.host}:{client.port}", "Connection": "Upgrade", "Upgrade": "websocket",
                 "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)).decode(),
                 **(headers if headers is not None else client.with_token())}
        head = f"GET {path} HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in lines.items())
        self.socket.sendall(head.encode() + b"\r\n")
        while b"\r\n\r\n" not in self.input:
            self._read()
        answer, _, self.input = self.input.partition(b"\r\n\r\n")
        self.head = answer.decode().lower()
        status = int(answer.split(b" ")[1])
        if status != 101:
            self.socket.close()
            raise Refused(status, (answer + self.input).decode("utf-8", "replace"))

    def __enter__(self) -> WebSocket:
        return self

    def __exit__(self, _kind: Optional[type[BaseException]], _error: Optional[BaseException],
                 _trace: Optional[TracebackType]) -> None:
        self.socket.close()

    def _read(self) -> None:
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionError("the server has closed the connection")
        self.input += data

    def _take(self, size: int) -> bytes:
        while len(self.input) < size:
            self._read()
        taken, self.input = self.input[:size], self.input[size:]
        return taken

    def send(self, first: int, payload: bytes = b"", mask: bool = True) -> None:
        """`first` has the flags and the opcode."""
        size = len(payload)
        flag = 0x80 if mask else 0
        head = struct.pack("!BB", first, flag | size) if size < 126 else struct.pack("!BBH", first, flag | 126, size)
        if mask:
            key = os.urandom(4)
            head += key
            payload = bytes(byte ^ key[at % 4] for at, byte in enumerate(payload))
        self.socket.sendall(head + payload)

    def send_bytes(self, sent: bytes, chop: int = 0) -> None:
        """In pieces of `chop` bytes, or at once. The server may close the connection before the last one."""
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            for at in range(0, len(sent), chop or len(sent) or 1):
                self.socket.sendall(sent[at:at + (chop or len(sent))])
        except OSError:
            pass

    def read_frame(self) -> tuple[int, bytes]:
        """Its opcode and payload. The server sends no fragments and no masks."""
        first, size = self._take(2)
        if size == 126:
            size = struct.unpack("!H", self._take(2))[0]
        elif size == 127:
            size = struct.unpack("!Q", self._take(8))[0]
        assert first & 0xF0 == FINAL, f"the server sends a frame that begins with {first:#x}"
        return first & 0x0F, self._take(size)

    def read_message(self) -> dict[str, Any]:
        """The next one. Pings are answered; a close is an error here."""
        while True:
            opcode, payload = self.read_frame()
            if opcode == TEXT:
                message: dict[str, Any] = json.loads(payload)
                return message
            if opcode == PING:
                self.send(FINAL | PONG, payload)
            if opcode == CLOSE:
                self._note_close(payload)
                raise ConnectionError(f"closed: {self.code} {self.reason}")

    def read_until(self, what: str, **fields: Any) -> dict[str, Any]:
        """The next message of this type whose data has these fields."""
        end = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < end:
            message = self.read_message()
            data = message.get("data", {})
            if message["type"] == what and all(data.get(name) == value for name, value in fields.items()):
                return message
        raise AssertionError(f"no {what} with {fields}")

    def _note_close(self, payload: bytes) -> None:
        self.code = struct.unpack("!H", payload[:2])[0] if payload else 1005
        self.reason = payload[2:].decode()

    def read_pongs(self, count: int) -> tuple[bytes, ...]:
        """The next ones, and what they say."""
        pongs: list[bytes] = []
        while len(pongs) < count:
            opcode, payload = self.read_frame()
            assert opcode != CLOSE, f"the server closes after {pongs}"
            if opcode == PONG:
                pongs.append(payload)
        return tuple(pongs)

    def read_close(self) -> int:
        """Reads up to the server's close, answers it, and waits for the end of the connection. There must be no pong before."""
        while self.code is None:
            opcode, payload = self.read_frame()
            assert opcode != PONG, f"an unexpected pong with {payload!r}"
            if opcode == CLOSE:
                self._note_close(payload)
        try:
            self.send(FINAL | CLOSE, b"\x03\xe8")
            while True:
                self._read()
        except OSError:
            return self.code
