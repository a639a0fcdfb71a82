"""Floods of Redis's long writes, bitmaps, HyperLogLogs, consumer groups and tracking, each at its largest."""

from __future__ import annotations

import select
import time
from typing import Iterator

from interruption import BenchError
from sharing.clients import command
from sharing.floods import MIB, MILLION, Flood, Greedy

REQUEST_BYTES = 32 * MIB
# Connections that send the largest requests. Each has its own copy of the request, and the cluster runs one at a time anyway.
SENDERS = 12
SMALL_VALUE = b"v" * 56
KEYS = 100_000
SCAN_AND_DELETE = """
local cursor = '0'
repeat
  local page = redis.call('SCAN', cursor, 'MATCH', 'k*', 'COUNT', 1000)
  cursor = page[1]
  for _, key in ipairs(page[2]) do redis.call('DEL', key) end
until cursor == '0'
"""


def accepted(greedy: Greedy, commands: bytes, count: int = 0) -> Flood:
    """Sends the commands once beforehand, since a flood that is always refused would measure nothing."""
    if error := greedy.cluster.redis(greedy.token).send(commands):
        raise BenchError(error.decode())
    return greedy.commands(commands, count)


def transaction(commands: bytes) -> bytes:
    return command("MULTI") + commands + command("EXEC")


def mset(count: int, value: bytes = b"v") -> bytes:
    return command("MSET", *(word for number in range(count) for word in (b"k%07d" % number, value)))


def set_largest(greedy: Greedy, *keys: str, size: int = REQUEST_BYTES) -> None:
    for key in keys:
        greedy.cluster.redis(greedy.token).do("SET", key, b"v" * size)


def long_sets(greedy: Greedy) -> Flood:
    return accepted(greedy, command("SET", "large", b"v" * REQUEST_BYTES), SENDERS)


def long_gets(greedy: Greedy) -> Flood:
    set_largest(greedy, "large")
    return accepted(greedy, command("GET", "large"))


def long_msets(greedy: Greedy) -> Flood:
    pair_bytes = len(command("k0000000", SMALL_VALUE)) - len(command())
    return accepted(greedy, mset(greedy.share_of(REQUEST_BYTES) // pair_bytes, SMALL_VALUE), SENDERS)


def long_multis(greedy: Greedy) -> Flood:
    count = greedy.share_of(REQUEST_BYTES) // len(command("SET", "k0000000", SMALL_VALUE))
    return accepted(greedy, transaction(b"".join(command("SET", b"k%07d" % number, SMALL_VALUE) for number in range(count))), SENDERS)


def long_pushes(greedy: Greedy) -> Flood:
    return accepted(greedy, transaction(command("DEL", "list") + command("RPUSH", "list", *range(MILLION))), SENDERS)


def bitmap_writes(greedy: Greedy) -> Flood:
    set_largest(greedy, "a", "b", size=greedy.share_of(REQUEST_BYTES))
    return accepted(greedy, command("BITOP", "AND", "c", "a", "b"))


def bitmap_reads(greedy: Greedy) -> Flood:
    set_largest(greedy, "a")
    return accepted(greedy, command("BITCOUNT", "a"))


def dense_counters(greedy: Greedy) -> list[str]:
    client, keys = greedy.cluster.redis(greedy.token), [f"counter{number}" for number in range(1000)]
    client.do("PFADD", keys[0], *range(20_000))
    for key in keys[1:]:
        client.do("COPY", keys[0], key)
    return keys


def hll_merges(greedy: Greedy) -> Flood:
    return accepted(greedy, command("PFMERGE", "all", *dense_counters(greedy)))


def hll_counts(greedy: Greedy) -> Flood:
    return accepted(greedy, command("PFCOUNT", *dense_counters(greedy)))


def deliver_all(greedy: Greedy) -> bytes:
    """Fills a stream. Returns the commands that deliver all its entries to a consumer, also if they are pending."""
    client = greedy.cluster.redis(greedy.token)
    for _ in range(KEYS // 5000):
        client.send(command("XADD", "jobs", "*", "field", "value") * 5000)
    client.do("XGROUP", "CREATE", "jobs", "workers", 0)
    return command("XGROUP", "SETID", "jobs", "workers", 0) + command(
        "XREADGROUP", "GROUP", "workers", "first", "COUNT", KEYS, "STREAMS", "jobs", ">")


def group_reads(greedy: Greedy) -> Flood:
    return accepted(greedy, transaction(deliver_all(greedy)))


def group_claims(greedy: Greedy) -> Flood:
    if error := greedy.cluster.redis(greedy.token).send(deliver_all(greedy)):
        raise BenchError(error.decode())
    return accepted(greedy, b"".join(command("XAUTOCLAIM", "jobs", "workers", name, 0, 0, "COUNT", KEYS) for name in ("second", "first")))


def script_flushes(greedy: Greedy) -> Flood:
    return accepted(greedy, mset(KEYS) + command("EVAL", SCAN_AND_DELETE, 0), 3)


def trackers(greedy: Greedy, options: list[str], read: bytes) -> Flood:
    """Each client turns tracking on, and sends `read` every second. Three others write all keys."""
    def track(number: int) -> Iterator[None]:
        client = greedy.cluster.redis(greedy.token, number)
        client.do("HELLO", 3)
        client.do("CLIENT", "TRACKING", "ON", *options)

        def listen() -> Iterator[None]:
            while True:
                client.socket.sendall(read)
                end = time.monotonic() + 1
                while (left := end - time.monotonic()) > 0:
                    if select.select([client.socket], [], [], left)[0] and not client.socket.recv(MIB):
                        return
                yield
        return listen()
    return greedy.listen(track, accepted(greedy, mset(KEYS, SMALL_VALUE), 3))


def key_trackers(greedy: Greedy) -> Flood:
    return trackers(greedy, [], command("EXISTS", *(b"k%07d" % number for number in range(10_000))))


def prefix_trackers(greedy: Greedy) -> Flood:
    return trackers(greedy, ["BCAST"], b"")


REDIS_FLOODS = {one.__name__.replace("_", "-"): one for one in (
    long_sets, long_gets, long_msets, long_multis, long_pushes, bitmap_writes, bitmap_reads, hll_merges, hll_counts, group_reads,
    group_claims, script_flushes, key_trackers, prefix_trackers)}
