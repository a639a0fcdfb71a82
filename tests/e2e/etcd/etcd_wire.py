"""A client of etcd's gRPC API whose messages are dictionaries. It knows the fields that the tests use."""

from __future__ import annotations

import queue
import threading
from typing import Any, Iterator

import grpc

Message = dict[str, Any]

# Number, name and type of each field: a message, i (a number, flag or choice) or b (bytes). With * it is a list.
SCHEMA = {
    "Empty": "", "Header": "3 revision i", "Done": "1 header Header",
    "Kv": "1 key b 2 create_revision i 3 mod_revision i 4 version i 5 value b 6 lease i",
    "Range": "1 key b 2 range_end b 3 limit i 4 revision i 5 sort_order i 6 sort_target i 8 keys_only i 9 count_only i "
             "10 min_mod_revision i 11 max_mod_revision i 12 min_create_revision i 13 max_create_revision i",
    "Ranged": "1 header Header 2 kvs *Kv 3 more i 4 count i",
    "Put": "1 key b 2 value b 3 lease i 4 prev_kv i 5 ignore_value i 6 ignore_lease i", "Putted": "1 header Header 2 prev_kv Kv",
    "Delete": "1 key b 2 range_end b 3 prev_kv i", "Deleted": "1 header Header 2 deleted i 3 prev_kvs *Kv",
    "Compare": "1 result i 2 target i 3 key b 4 version i 5 create_revision i 6 mod_revision i 7 value b 8 lease i 64 range_end b",
    "Op": "1 range Range 2 put Put 3 delete Delete 4 txn Txn", "Result": "1 range Ranged 2 put Putted 3 delete Deleted 4 txn Transacted",
    "Txn": "1 compare *Compare 2 success *Op 3 failure *Op", "Transacted": "1 header Header 2 succeeded i 3 responses *Result",
    "Compact": "1 revision i",
    "Create": "1 key b 2 range_end b 3 start_revision i 5 filters *i 6 prev_kv i 7 watch_id i", "Cancel": "1 watch_id i",
    "Watch": "1 create Create 2 cancel Cancel 3 progress Empty", "Event": "1 type i 2 kv Kv 3 prev_kv Kv",
    "Watched": "1 header Header 2 watch_id i 3 created i 4 canceled i 5 compact_revision i 6 cancel_reason b 11 events *Event",
    "Grant": "1 TTL i 2 ID i", "Granted": "1 header Header 2 ID i 3 TTL i",
    "Lease": "1 ID i 2 keys i", "Leased": "1 header Header 2 ID i 4 grantedTTL i 5 keys *b",
    "Campaign": "1 name b 2 lease i 3 value b", "Locked": "1 header Header 2 key b", "Unlock": "1 key b",
    "Leader": "1 name b 2 key b 3 rev i 4 lease i", "Elected": "1 header Header 2 leader Leader",
    "Proclaim": "1 leader Leader 2 value b", "Led": "1 header Header 2 kv Kv", "Health": "1 status i",
}
METHODS = {
    "range": ("/etcdserverpb.KV/Range", "Range", "Ranged"), "put": ("/etcdserverpb.KV/Put", "Put", "Putted"),
    "delete": ("/etcdserverpb.KV/DeleteRange", "Delete", "Deleted"), "txn": ("/etcdserverpb.KV/Txn", "Txn", "Transacted"),
    "compact": ("/etcdserverpb.KV/Compact", "Compact", "Done"), "grant": ("/etcdserverpb.Lease/LeaseGrant", "Grant", "Granted"),
    "revoke": ("/etcdserverpb.Lease/LeaseRevoke", "Lease", "Done"), "lease": ("/etcdserverpb.Lease/LeaseTimeToLive", "Lease", "Leased"),
    "renew": ("/etcdserverpb.Lease/LeaseKeepAlive", "Lease", "Granted"),
    "lock": ("/v3lockpb.Lock/Lock", "Campaign", "Locked"), "unlock": ("/v3lockpb.Lock/Unlock", "Unlock", "Done"),
    "campaign": ("/v3electionpb.Election/Campaign", "Campaign", "Elected"), "leader": ("/v3electionpb.Election/Leader", "Campaign", "Led"),
    "proclaim": ("/v3electionpb.Election/Proclaim", "Proclaim", "Done"), "resign": ("/v3electionpb.Election/Resign", "Proclaim", "Done"),
    "health": ("/grpc.health.v1.Health/Check", "Empty", "Health"),
}
FIELDS = {name: [(int(number), field, kind) for number, field, kind in zip(*[iter(text.split())] * 3)] for name, text in SCHEMA.items()}


def _varint(number: int) -> bytes:
    number %= 1 << 64
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def _take_varint(data: bytes, at: int) -> tuple[int, int]:
    end = next(place for place in range(at, len(data)) if data[place] < 128) + 1
    return sum((byte & 127) << 7 * place for place, byte in enumerate(data[at:end])), end


def encode(kind: str, message: Message) -> bytes:
    assert set(message) <= {name for _, name, _ in FIELDS[kind]}, message
    data = b""
    for number, name, inner in FIELDS[kind]:
        for value in message.get(name, []) if inner.startswith("*") else [message[name]] if name in message else []:
            if isinstance(value, int):
                data += _varint(number << 3) + _varint(value)
            else:
                content = value if inner == "b" else encode(inner.lstrip("*"), value)
                data += _varint(number << 3 | 2) + _varint(len(content)) + content
    return data


def decode(kind: str, data: bytes) -> Message:
    message: Message = {}
    at = 0
    while at < len(data):
        tag, at = _take_varint(data, at)
        value: Any
        value, at = _take_varint(data, at)
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        elif value >> 63:
            value -= 1 << 64
        for _, name, inner in (field for field in FIELDS[kind] if field[0] == tag >> 3):
            item = decode(inner.lstrip("*"), value) if inner.lstrip("*") in FIELDS else value
            if inner.startswith("*"):
                message.setdefault(name, []).append(item)
            else:
                message[name] = item
    return message


class WatchStream:
    """`responses` grows in the background."""

    def __init__(self, channel: grpc.Channel, metadata: list[tuple[str, str]]) -> None:
        self._requests: queue.Queue[Any] = queue.Queue()
        self._call = channel.stream_stream("/etcdserverpb.Watch/Watch")(iter(self._requests.get, None), metadata=metadata)
        self.responses: queue.Queue[Message] = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        try:
            for data in self._call:
                self.responses.put(decode("Watched", data))
        except grpc.RpcError as error:
            self.responses.put({"error": str(error)})

    def send(self, request: Message) -> None:
        self._requests.put(encode("Watch", request))

    def close(self) -> None:
        self._requests.put(None)
        self._call.cancel()


class GrpcClient:
    def __init__(self, port: int, token: str = "") -> None:
        self._channel = grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1)])
        self._metadata = [("token", token)] if token else []

    def ask(self, method: str, request: Message) -> Message:
        """The response, or the `error`."""
        path, asked, answered = METHODS[method]
        try:
            replies: Iterator[bytes] = self._channel.unary_stream(path)(encode(asked, request), 50, self._metadata, wait_for_ready=True)
            [reply] = replies
        except grpc.RpcError as error:
            return {"error": f"{error.code().name} {error.details()}"}
        return decode(answered, reply)

    def watch(self) -> WatchStream:
        return WatchStream(self._channel, self._metadata)

    def close(self) -> None:
        self._channel.close()
