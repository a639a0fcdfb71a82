"""The three ways in which a cluster loses its leader, one round each, while clients write through the other nodes."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from dataclasses import dataclass, field
from typing import Any, Callable, ContextManager, Iterator, Optional

from interruption import BenchError
from network import Wire
from systems import Cluster
from writer import PATIENCE_SECONDS, Writer

# The impatient client abandons an attempt after this time and starts another. So a request that a server holds or has
# lost delays the measurement by no more than this.
IMPATIENCE_SECONDS = 0.1
VALUE_BYTES = 256
WRITES_BEFORE = 100
WRITES_AFTER = 20
# If writes don't work again within this time, the outage counts as infinite.
ROUND_SECONDS = 40.0
SETTLE_SECONDS = 60.0


@dataclass
class Seen:
    """The results of one client in one round, in seconds; None if it took longer than ROUND_SECONDS."""

    next_write: Optional[float]  # from the failure to the first acknowledgement of a write that began after it
    gap: Optional[float]  # the longest time without an acknowledgement, around the failure
    usual: Optional[float]  # the median time of a write before the failure
    failures: dict[str, int] = field(default_factory=dict)

    def as_json(self) -> dict[str, Any]:
        def ms(seconds: Optional[float]) -> Optional[float]:
            return None if seconds is None else round(1000 * seconds, 3)

        return {"next_write_ms": ms(self.next_write), "gap_ms": ms(self.gap), "usual_write_ms": ms(self.usual),
                "failures": self.failures}


class Round:
    """Clients write, the leader fails, and the clients continue until the cluster works again."""

    def __init__(self, cluster: Cluster, number: int, patiences: list[float],
                 clients_inside: Callable[[], ContextManager[None]] = contextlib.nullcontext) -> None:
        self.cluster = cluster
        with clients_inside():
            self.leader = cluster.leader()
            survivors = [address for address in cluster.addresses if address != self.leader]
            self.writers = []
            for i, patience in enumerate(patiences):
                address = survivors[(number + i) % len(survivors)]  # alternate: no client always has the next leader
                write = cluster.write_request(f"writer-{i}", os.urandom(VALUE_BYTES))
                self.writers.append(Writer(address, write, cluster.context, patience))
            for writer in self.writers:
                writer.start()

    @contextlib.contextmanager
    def clients(self) -> Iterator[None]:
        try:
            began = time.monotonic()
            for writer in self.writers:
                if not writer.wait_for_writes(WRITES_BEFORE, began, ROUND_SECONDS):
                    raise BenchError(f"{self.cluster.name}: no {WRITES_BEFORE} writes through {writer.address} "
                                     f"before the strike: {writer.failures_since(began)}")
            yield
        finally:
            for writer in self.writers:
                writer.finish()

    def wait(self, after: float) -> None:
        end = time.monotonic() + ROUND_SECONDS
        for writer in self.writers:
            writer.wait_for_writes(WRITES_AFTER, after, max(0.0, end - time.monotonic()))

    def seen(self, struck: float, done: float) -> list[Seen]:
        """`struck`: when the failure began; `done`: a time at which it was complete."""
        result = []
        for writer in self.writers:
            first = writer.first_after(done)
            gap = writer.longest_gap(struck, writer.acknowledged[-1].seen) if first else None
            result.append(Seen(first.seen - struck if first else None, gap, writer.usual_seconds(struck),
                               writer.failures_since(struck)))
        return result


def settle(cluster: Cluster) -> None:
    cluster.wait_for("all nodes to be ready and equal again", cluster.is_settled, SETTLE_SECONDS)


def kill_leader(cluster: Cluster, number: int) -> list[Seen]:
    """kill -9, with a patient client at one survivor and an impatient one at the other."""
    turn = Round(cluster, number, [PATIENCE_SECONDS, IMPATIENCE_SECONDS])
    node = cluster.node_at(turn.leader)
    with turn.clients():
        struck = time.monotonic()
        node.kill()
        # Only now it is certain that the old leader acknowledges nothing more.
        gone = time.monotonic()
        turn.wait(gone)
    node.start()
    settle(cluster)
    return turn.seen(struck, gone)


def hand_over(cluster: Cluster, number: int) -> list[Seen]:
    """SIGTERM, as a service manager sends it: the leader exits in an orderly way."""
    turn = Round(cluster, number, [PATIENCE_SECONDS, IMPATIENCE_SECONDS])
    node = cluster.node_at(turn.leader)
    assert node.process is not None
    with turn.clients():
        struck = time.monotonic()
        node.process.send_signal(signal.SIGTERM)
        told = time.monotonic()
        try:
            code = node.process.wait(ROUND_SECONDS)
        except subprocess.TimeoutExpired:
            raise BenchError(f"{node.name} has not ended {ROUND_SECONDS:.0f} s after SIGTERM") from None
        turn.wait(time.monotonic())
    seen = turn.seen(struck, told)
    if code not in (0, -signal.SIGTERM):  # etcd ends itself with the signal when it has finished.
        seen[0].failures[f"exit code {code}"] = 1
    node.start()
    settle(cluster)
    return seen


def drop_packets(cluster: Cluster, number: int, wire: Wire) -> list[Seen]:
    """The leader's machine disappears from the network: no reset, no end of stream, no answer."""
    turn = Round(cluster, number, [PATIENCE_SECONDS, IMPATIENCE_SECONDS], wire.clients.inside)
    machine = cluster.addresses.index(turn.leader) + 1
    with turn.clients():
        struck = time.monotonic()
        wire.cut(machine)
        cut = time.monotonic()
        try:
            turn.wait(cut)
        finally:
            wire.heal()
    with wire.clients.inside():
        settle(cluster)
    return turn.seen(struck, cut)
