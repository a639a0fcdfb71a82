"""A cluster that serves all three protocols, and clients that don't parse large responses, since that would take longer than
the nodes need for them."""

from __future__ import annotations

import base64
import json
import re
import socket
from pathlib import Path
from typing import Any, Iterable, Optional

from interruption import BenchError
from patronus import Patronus
from systems import Answer, connect, loopback_places

API = "/api/v1"
PATIENCE = 120
LARGEST_VALUE = b"v" * (1536 * 1024)
# A message of etcd. Each key is the number and the name of a field, such as "1 key".
Message = dict[str, Any]


def command(*words: object) -> bytes:
    texts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(texts) + b"".join(b"$%d\r\n%b\r\n" % (len(text), text) for text in texts)


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def as_protobuf(message: Message) -> bytes:
    parts = []
    for field, values in message.items():
        tag = int(field.split()[0]) << 3
        for value in values if isinstance(values, list) else [values]:
            content = as_protobuf(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else value
            parts += [varint(tag), varint(value)] if isinstance(value, int) else [varint(tag | 2), varint(len(content)), content]
    return b"".join(parts)


def as_json(value: Any) -> Any:
    if isinstance(value, dict):
        return {field.split()[1]: as_json(inner) for field, inner in value.items()}
    if isinstance(value, list):
        return [as_json(inner) for inner in value]
    return base64.b64encode(value).decode() if isinstance(value, bytes) else value


class Redis:
    END = b"the end of the replies"
    # An error begins with a code in capitals. A value can begin with a minus too, such as the argument -inf in a reply of SLOWLOG.
    ERROR = re.compile(rb"\n-([A-Z][^\r]{0,99})")

    def __init__(self, address: str, token: str) -> None:
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), PATIENCE)
        self.do("AUTH", token)

    def send(self, commands: bytes) -> bytes:
        """Waits for all replies. Returns the first error among them, or nothing."""
        self.socket.sendall(commands + command("PING", self.END))
        tail, error = b"\n", b""
        while not tail.endswith(self.END + b"\r\n"):
            more = self.socket.recv(1 << 20)
            if not more:
                raise ConnectionError("the node has closed the connection")
            tail = tail[-64:] + more
            if not error and (found := self.ERROR.search(tail)):
                error = found[1]
        return error

    def do(self, *words: object) -> None:
        if error := self.send(command(*words)):
            raise BenchError(f"{words[0]}: {error.decode()}")

    def fill(self, head: str, parts: Iterable[str], at_once: int = 5000) -> None:
        """Sends the command `head` as often as it takes for the words of all parts."""
        batch: list[str] = []
        for part in parts:
            if len(batch) == at_once:
                self.do(*f"{head} {' '.join(batch)}".encode().split())
                batch = []
            batch.append(part)
        self.do(*f"{head} {' '.join(batch)}".encode().split())


class Http:
    def __init__(self, address: str, token: str) -> None:
        self.connection = connect(address, None, PATIENCE)
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def begin(self, method: str, path: str, body: Any = None, headers: Optional[dict[str, str]] = None) -> None:
        kind = {"Content-Type": "application/json"} if isinstance(body, dict) else {}
        self.connection.request(method, path, json.dumps(body).encode() if kind else body, self.headers | kind | (headers or {}))

    def ask(self, method: str, path: str, body: Any = None) -> Answer:
        self.begin(method, path, body)
        response = self.connection.getresponse()
        return Answer(response.status, response.read(), dict(response.headers))

    def do(self, method: str, path: str, body: Any = None) -> Any:
        answer = self.ask(method, path, body)
        if answer.status >= 300:
            raise BenchError(f"{method} {path}: {answer.status} {answer.body[:400].decode(errors='replace')}")
        return answer.json() if answer.body.startswith(b"{") else answer.body


class Grpc:
    def __init__(self, address: str, token: str) -> None:
        # Only here, since its threads don't survive a fork.
        import grpc  # type: ignore
        self.error = grpc.RpcError
        self.channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1),
                                                       ("grpc.use_local_subchannel_pool", 1)])
        self.metadata = [("token", token)] if token else []

    def begin(self, method: str, messages: list[bytes]) -> Any:
        """Returns an iterator over the responses."""
        return self.channel.stream_stream(method)(iter(messages), PATIENCE, self.metadata)

    def do(self, method: str, message: bytes) -> None:
        try:
            next(self.channel.unary_stream(method)(message, PATIENCE, self.metadata))
        except self.error as error:
            raise BenchError(f"{method}: {error.details()}") from None


class SharedCluster(Patronus):
    def __init__(self, binary: str, directory: Path, nodes: int, settings: Iterable[str] = ()) -> None:
        super().__init__(binary, directory, ["PATRONUS_REDIS_ADDR=127.0.0.1:{port}", "PATRONUS_ETCD_ADDR=127.0.0.1:{port}",
                                             "PATRONUS_PROBE_INTERVAL=60s", "PATRONUS_DRAIN_GRACE=0", *settings],
                         places=loopback_places(nodes))
        self.serving = nodes  # clients go to the first so many
        self.first = 0  # the node of the client with the number 0

    def admin(self, method: str, path: str, body: Any = None) -> Any:
        self.renew_login()
        return self.http(self.token).do(method, API + path, body)

    def application(self, name: str) -> str:
        """Returns its token. All protocols have its keys in the namespace of that name."""
        wanted = {"name": name, "role": "operator", "redis_namespace": name, "etcd_namespace": name}
        return str(self.admin("POST", "/tokens", wanted)["token"])

    def address(self, protocol: str, number: int) -> str:
        return self.nodes[(self.first + number) % self.serving].environment[f"PATRONUS_{protocol}_ADDR"]

    def redis(self, token: str, number: int = 0) -> Redis:
        return Redis(self.address("REDIS", number), token)

    def grpc(self, token: str, number: int = 0) -> Grpc:
        return Grpc(self.address("ETCD", number), token)

    def http(self, token: str, number: int = 0) -> Http:
        return Http(self.addresses[(self.first + number) % self.serving], token)
