"""The worst that an application can do. Each function prepares its data, and returns what runs while the quiet one is measured."""

from __future__ import annotations

import collections
import contextlib
import http.client
import threading
import time
from dataclasses import dataclass
from typing import Any, Callable

from interruption import BenchError, say
from sharing.clients import API, LARGEST_VALUE, SharedCluster, as_protobuf, command

MILLION = 1_000_000
MIB = 1 << 20
EVERYTHING = {"1 key": b"\0", "2 range_end": b"\0"}
# Returns a few words about what it has done.
Flood = Callable[[], str]


@dataclass
class Greedy:
    cluster: SharedCluster
    token: str
    connections: int
    seconds: float
    restore_mib: int
    name: str = "greedy"
    scale: float = 1  # of the largest data, which fit only the default quota

    def share_of(self, largest: int) -> int:
        return int(largest * self.scale)

    def repeat(self, connect: Callable[[str, int], Any], ask: Callable[[Any], object], count: int = 0) -> Flood:
        """Each connection asks again and again. It has failed if `ask` raises an error or returns a true value."""
        results: collections.Counter[bool] = collections.Counter()

        def run(number: int, client: Any) -> None:
            while True:
                try:
                    client = client or connect(self.token, number)
                    results[not ask(client)] += 1
                except (BenchError, OSError, http.client.HTTPException):
                    results[False] += 1
                    client = None
                    time.sleep(0.1)

        def flood() -> str:
            for pair in [(number, connect(self.token, number)) for number in range(count or self.connections)]:
                threading.Thread(target=run, args=pair, daemon=True).start()
            time.sleep(self.seconds)
            return f"{results[True]} done, {results[False]} refused"
        return flood

    def commands(self, text: bytes, count: int = 0) -> Flood:
        return self.repeat(self.cluster.redis, lambda client: client.send(text), count)

    def listen(self, begin: Callable[[int], Any], flood: Flood) -> Flood:
        """`begin` returns an iterator over what a listener hears."""
        def run(heard: Any) -> None:
            collections.deque(heard, 0)

        def both() -> str:
            threading.excepthook = lambda _: None  # The node disconnects those that can't keep up.
            for number in range(self.connections):
                with contextlib.suppress(ConnectionError):  # In the mix, it may do so at once.
                    threading.Thread(target=run, args=(begin(number),), daemon=True).start()
            return flood()
        return both

    def scores(self, count: int) -> None:
        self.cluster.redis(self.token).fill("ZADD scores", (f"{i} m{i}" for i in range(count)))

    def keys(self, count: int, size: int = 1) -> None:
        value = "v" * size
        self.cluster.redis(self.token).fill("MSET", (f"k{i:07} {value}" for i in range(count)), min(5000, MIB // size))

    def until_at_rest(self) -> None:
        """Until the nodes have removed what is deleted. The quiet application alone takes less of a processor."""
        nodes = self.cluster.nodes[:self.cluster.serving]
        while True:
            before = [node.cpu_seconds() for node in nodes]
            time.sleep(2)
            if max(node.cpu_seconds() - early for early, node in zip(before, nodes)) < 0.3:
                return


def redis_writes(greedy: Greedy) -> Flood:
    greedy.cluster.admin("PUT", "/namespaces/greedy", {"quota_bytes": 32 * MIB})
    greedy.scores(50_000)
    return greedy.commands(command("ZUNIONSTORE", "top", 1, "scores"))


def copies(greedy: Greedy) -> Flood:
    """Each command changes 100,000 rows, which wait for a checkpoint."""
    greedy.cluster.admin("PUT", f"/namespaces/{greedy.name}", {"quota_bytes": 32 * MIB})
    greedy.scores(50_000)
    greedy.cluster.redis(greedy.token).do("COPY", "scores", "top")
    return greedy.commands(command("COPY", "scores", "top", "REPLACE"), 4)


def queues(greedy: Greedy) -> Flood:
    return greedy.commands(command("RPUSH", "queue", *range(2000)) + command("LTRIM", "queue", -100, -1), 4)


def redis_reads(greedy: Greedy) -> Flood:
    greedy.scores(400_000)
    return greedy.commands(command("ZRANGE", "scores", 0, -1, "WITHSCORES"))


def redis_refusals(greedy: Greedy) -> Flood:
    greedy.scores(400_000)
    return greedy.commands(command("ZREMRANGEBYRANK", "scores", 0, 199_999))


def redis_scans(greedy: Greedy) -> Flood:
    greedy.keys(20_000)
    return greedy.commands(command("MULTI") + command("SCAN", 1) * 10_000 + command("EXEC"))


def scripts(greedy: Greedy) -> Flood:
    return greedy.commands(command("EVAL", "while true do end", 0))


def large_scripts(greedy: Greedy) -> Flood:
    return greedy.commands(command("EVAL", "local all = {} while true do all[#all + 1] = string.rep('x', 60000) .. #all end", 0))


def readers_scripts(greedy: Greedy) -> Flood:
    greedy.token = greedy.cluster.admin("POST", "/tokens", {"name": "reader", "role": "viewer", "redis_namespace": "quiet"})["token"]
    return greedy.commands(command("EVAL_RO", "while true do end", 0))


def subscribers(greedy: Greedy) -> Flood:
    def subscribe(number: int) -> Any:
        client = greedy.cluster.redis(greedy.token, number)
        client.do("PSUBSCRIBE", "*", "c*", "?")
        return iter(lambda: client.socket.recv(MIB), b"")
    return greedy.listen(subscribe, greedy.commands(command("MULTI") + command("PUBLISH", "c", "m") * 10_000 + command("EXEC"), 6))


def http_writes(greedy: Greedy) -> Flood:
    path = f"{API}/state/{greedy.name}/k"
    greedy.cluster.http(greedy.token).do("PUT", path, LARGEST_VALUE)
    return greedy.repeat(greedy.cluster.http, lambda client: client.ask("PUT", path, LARGEST_VALUE).status >= 300)


def http_reads(greedy: Greedy) -> Flood:
    greedy.keys(1000, 2000)
    path = f"{API}/state/{greedy.name}?limit=1000"
    return greedy.repeat(greedy.cluster.http, lambda client: client.ask("GET", path).status >= 300)


def many_changes(greedy: Greedy) -> Flood:
    greedy.cluster.redis(greedy.token).do("MSET", *range(20_000))
    return greedy.commands(command("MSET", *range(20_000)), 3)


def http_watchers(greedy: Greedy) -> Flood:
    def watch(number: int) -> Any:
        client = greedy.cluster.http(greedy.token, number)
        client.begin("POST", API + "/state/watch", {"watches": [{"namespace": greedy.name, "prefix": str(i)} for i in range(256)]})
        response = client.connection.getresponse()
        return iter(lambda: response.read1(MIB), b"")
    return greedy.listen(watch, many_changes(greedy))


def grpc_writes(greedy: Greedy) -> Flood:
    greedy.cluster.redis(greedy.token).do("SET", "k", LARGEST_VALUE[1024:])
    message = as_protobuf({"1 key": b"k", "2 value": LARGEST_VALUE[1024:], "4 prev_kv": True})
    return greedy.repeat(greedy.cluster.grpc, lambda client: client.do("/etcdserverpb.KV/Put", message))


def grpc_reads(greedy: Greedy) -> Flood:
    if greedy.scale == 1:  # Fewer keys fit the shared history.
        greedy.cluster.admin("PUT", "/namespaces/greedy", {"history_bytes": 128 * MIB})
    greedy.keys(1)
    revision = greedy.cluster.admin("GET", "/state/greedy")["revision"]
    greedy.keys(greedy.share_of(250_000))
    message = as_protobuf({"2 success": [{"1 request_range": {"1 key": b"a", "2 range_end": b"b", "4 revision": revision}}] * 128})
    return greedy.repeat(greedy.cluster.grpc, lambda client: client.do("/etcdserverpb.KV/Txn", message))


def grpc_watchers(greedy: Greedy) -> Flood:
    def watch(number: int) -> Any:
        client = greedy.cluster.grpc(greedy.token, number)
        yield from client.begin("/etcdserverpb.Watch/Watch", [as_protobuf({"1 create_request": EVERYTHING})] * 50)
    return greedy.listen(watch, many_changes(greedy))


def deletion(greedy: Greedy) -> Flood:
    count = greedy.share_of(MILLION)
    greedy.scores(count)
    greedy.keys(count)

    def flood() -> str:
        client = greedy.cluster.redis(greedy.token)
        client.do("DEL", "scores")
        client.fill("DEL", (f"k{i:07}" for i in range(count)), 10_000)
        greedy.until_at_rest()
        return f"{count} keys, {count} members"
    return flood


def expiry(greedy: Greedy) -> Flood:
    end = int(time.time()) + 3 + greedy.share_of(27)
    client = greedy.cluster.redis(greedy.token)
    for first in range(0, greedy.share_of(MILLION), 5000):
        if error := client.send(b"".join(b"SET k%d v EXAT %d\r\n" % (i, end) for i in range(first, first + 5000))):
            raise BenchError(error.decode())
    count = greedy.cluster.admin("GET", "/namespaces/greedy")["usage"]["keys"]
    time.sleep(max(0.0, end - 1 - time.time()))

    def flood() -> str:
        while greedy.cluster.admin("GET", "/namespaces/greedy")["usage"]["keys"] > 0:
            time.sleep(0.5)
        return f"{count} keys"
    return flood


def eviction(greedy: Greedy) -> Flood:
    greedy.cluster.admin("PUT", "/namespaces/greedy", {"quota_bytes": 3 * MIB, "eviction": "expiring"})
    small = b"".join(command("SET", i, "v", "EX", 1000) for i in range(8000))
    return greedy.commands(command("MULTI") + small + command("EXEC") + command("SET", "large", LARGEST_VALUE, "EX", 500))


def restore(greedy: Greedy) -> Flood:
    """Up to 300 MiB are sorted sets, and the rest is keys that count 400 bytes each."""
    cluster = greedy.cluster
    cluster.admin("PATCH", "/cluster/config", {"quota_bytes": (greedy.restore_mib * 9 // 8 + 16) * MIB})
    greedy.scores(50_000)
    client = cluster.redis(greedy.token)
    while (size := cluster.admin("GET", "/cluster/status")["state_bytes"]) < min(300, greedy.restore_mib) * MIB:
        client.do("COPY", "scores", size)
    greedy.keys(max(1, (greedy.restore_mib * MIB - size) // 400 + 1), 200)
    say("  taking a snapshot")
    while (made := cluster.http(cluster.token).ask("POST", API + "/snapshots")).status == 503:
        time.sleep(1)

    def flood() -> str:
        cluster.redis(greedy.token).do("FLUSHDB")
        began = time.monotonic()
        cluster.admin("POST", "/snapshots/restore", {"id": made.json()["id"]})
        while (state := cluster.admin("GET", "/snapshots/restore"))["state"] != "done":
            if state["state"] == "failed":
                raise BenchError(f"the restore has failed: {state}")
            time.sleep(1)
        took = time.monotonic() - began
        greedy.until_at_rest()
        return f"{cluster.admin('GET', '/cluster/status')['state_bytes'] // MIB} MiB in {took:.0f} s"
    return flood


FLOODS = {one.__name__.replace("_", "-"): one for one in (
    redis_writes, copies, queues, redis_reads, redis_refusals, redis_scans, scripts, large_scripts, readers_scripts, subscribers,
    http_writes, http_reads, http_watchers, grpc_writes, grpc_reads, grpc_watchers, deletion, expiry, eviction, restore)}
