"""Real applications use three nodes, which are killed and cut off in turn. Nothing that was acknowledged may be lost, and memory,
disk and descriptors must level off. It ends with a drill from a kit that was made at the start. For an hour: `make soak SECONDS=3600`."""

from __future__ import annotations

import argparse
import itertools
import time
from collections import Counter
from contextlib import ExitStack
from typing import Sequence

from archived import wait_archived
from cluster import Node
from ports import Ports
from prometheus import metric
from proxy import Mode
from redis_uses import STEPS, Use
from soak_gauges import Gauge, gauges_of, table
from soak_uses import MEMORY_LIMIT_MIB, Ledger, SoakCluster, applications
from waiting import wait_for

FAULT_INTERVAL = 30.0
PROGRESS_SECONDS = 60.0
# What grows up to a limit must reach it in the first third. Stored responses and the figures of activity take a quarter of an hour.
LEVELLING_SECONDS = 3600.0


class Faults:
    """A restart would hide a leak, so the node `steady` is cut off like the others, but never killed."""

    def __init__(self, cluster: SoakCluster, outage_seconds: float) -> None:
        self._cluster, self._outage_seconds = cluster, outage_seconds
        self.steady = cluster.nodes[0]
        self.kinds = (self._kill_leader, self._kill_follower, self._cut_next_off)
        self.counts: Counter[str] = Counter()
        self._cuts = itertools.cycle(itertools.product((Mode.BLACKHOLE, Mode.RESET, Mode.FREEZE), cluster.nodes))

    def _kill_leader(self) -> None:
        while (leader := self._cluster.leader()) is self.steady:
            self._cut_off(leader, Mode.BLACKHOLE)
        self._kill(leader, "leaders killed")

    def _kill_follower(self) -> None:
        self._kill(self._cluster.others(self.steady, self._cluster.leader())[0], "followers killed")

    def _cut_next_off(self) -> None:
        mode, node = next(self._cuts)
        self._cut_off(node, mode)

    def _kill(self, node: Node, counted_as: str) -> None:
        node.kill()
        self._go_on_without(node)
        node.start()
        self._wait_until_whole(counted_as)

    def _cut_off(self, node: Node, mode: Mode) -> None:
        counted_as = "leaders cut off" if node.is_leader() else "followers cut off"
        self._cluster.isolate(node, mode)
        self._go_on_without(node)
        wait_for(f"{node} to notice that it is cut off", lambda: not node.is_ready())
        self._cluster.heal()
        self._wait_until_whole(counted_as)

    def _go_on_without(self, node: Node) -> None:
        time.sleep(self._outage_seconds)
        self._cluster.leader(self._cluster.others(node))

    def _wait_until_whole(self, counted_as: str) -> None:
        time.sleep(self._outage_seconds / 2)  # Polling all the time would cost more than the applications do.
        self._cluster.wait_ready(self._cluster.nodes)
        self._cluster.balancer.wait_all_up()
        self.counts[counted_as] += 1


def report(faults: Faults, uses: Sequence[Use]) -> str:
    work = [f"{use.name} {len(use.numbers('stored'))} writes" if isinstance(use, Ledger) else
            f"{use.name} {len(use.numbers('accepted'))} jobs" for use in uses]
    return ", ".join(f"{count} {kind}" for kind, count in sorted(faults.counts.items())) + "; " + ", ".join(work)


def endure(seconds: float, interval: float, faults: Faults, uses: Sequence[Use], gauges: Sequence[Gauge]) -> None:
    """Causes each kind of fault at least once. The samples are taken between the faults."""
    began = time.monotonic()
    next_word = began + PROGRESS_SECONDS
    for number, fault in enumerate(itertools.cycle(faults.kinds), 1):
        next_fault = time.monotonic() + interval
        fault()
        targets = [use.steps() + STEPS for use in uses]
        time.sleep(max(0.0, next_fault - time.monotonic()))
        for use, target in zip(uses, targets):
            use.wait_for_steps(target)
        for gauge in gauges:
            gauge.samples.append(gauge.read())
        if time.monotonic() >= next_word:
            next_word += PROGRESS_SECONDS
            print(f"  {time.monotonic() - began:.0f} s: {report(faults, uses)}\n      "
                  + "; ".join(f"{gauge.name} {gauge.samples[-1]:.1f}" for gauge in gauges), flush=True)
            for use in uses:
                if isinstance(use, Ledger):  # A job may be late, so queues are checked only at the end.
                    use.check()
        if number >= len(faults.kinds) and time.monotonic() >= began + seconds:
            return


def check_nothing_is_lost(cluster: SoakCluster, uses: Sequence[Use]) -> None:
    for use in uses:
        use.check()
        use.stop()
    for use, node in itertools.product(uses, cluster.nodes):
        if isinstance(use, Ledger):
            use.check_last_writes(node)
    # The nodes compare hashes of their states, and remember each difference, also one that has healed.
    revision = cluster.wait_caught_up()
    for node in cluster.nodes:
        wait_for(f"{node} to compare its state", lambda: metric(node, "patronus_state_compared_index") >= revision)
        for name in ("diverged", "disputed", "divergences"):
            assert metric(node, f"patronus_state_{name}") == 0, f"{node} reports patronus_state_{name}"
    leader = cluster.leader()
    wait_archived(leader, revision)
    print(f"  the nodes agree at revision {revision}; the archive: {cluster.must('backup', 'verify', '--node', leader.name)}", flush=True)


def run(seconds: float, failover: str = "standard") -> str:
    with ExitStack() as stack:
        ports = Ports()
        stack.callback(ports.release)
        cluster = stack.enter_context(SoakCluster(ports, failover).start())
        kit = str(cluster.directory / "recovery.kit")
        wait_archived(cluster.leader(), cluster.wait_caught_up())
        cluster.must("backup", "kit", kit, "--no-passphrase", "--authority", str(cluster.directory / "tls"))
        uses = applications(cluster)
        for use in uses:
            stack.callback(use.stop)
            use.start(cluster.directory, {})
        for use in uses:
            use.wait_for_steps(STEPS)
        interval = min(FAULT_INTERVAL, seconds / 3)
        faults = Faults(cluster, interval / 4)
        gauges = gauges_of(faults.steady, cluster.archive)
        endure(seconds, interval, faults, uses, gauges)
        print(f"{faults.steady}, which was never killed:\n{table(gauges)}", flush=True)
        assert max(gauges[0].samples) < MEMORY_LIMIT_MIB, f"{faults.steady} has exceeded its memory limit"
        check_nothing_is_lost(cluster, uses)
        print(cluster.must("backup", "drill", kit), flush=True)
        seen = f"{report(faults, uses)}; nothing was lost"
    if seconds < LEVELLING_SECONDS:
        return f"{seen}; growth is judged only in runs of {LEVELLING_SECONDS:.0f} s or more"
    growing = [gauge.name for gauge in gauges if gauge.grows()]
    assert not growing, f"{seen}, but these don't level off: {growing}"
    return f"{seen}, and everything levels off"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=LEVELLING_SECONDS)
    parser.add_argument("--failover", choices=("standard", "fast"), default="standard")
    arguments = parser.parse_args()
    print(run(arguments.seconds, arguments.failover))


if __name__ == "__main__":
    main()
