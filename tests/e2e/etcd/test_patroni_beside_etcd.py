"""What test_patroni.py shows, and a switchover and a partition, beside the same with three members of etcd. Prints the times."""

from __future__ import annotations

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Iterator

from case import Case, main
from cluster import Cluster
from etcd_server import EtcdCluster
from patroni import TTL_SECONDS, Postgres, PostgresCluster
from ports import Ports
from proxy import Link, Mode, Proxies
from test_patroni import patroni_section
from waiting import holds_for, wait_for

Store = tuple[dict[str, Any], Callable[[], None]]  # Patroni's section, and what kills the store's leader


@contextlib.contextmanager
def stored_in_patronus() -> Iterator[Store]:
    with Cluster() as cluster:
        section = patroni_section(cluster.start())
        yield section, lambda: cluster.leader().kill()


@contextlib.contextmanager
def stored_in_etcd() -> Iterator[Store]:
    with EtcdCluster(3) as cluster:
        yield {"hosts": [f"127.0.0.1:{member.port}" for member in cluster.members]}, lambda: cluster.leader().kill()


class BesideEtcd(Case):
    def setUp(self) -> None:
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.proxies = Proxies()
        self.addCleanup(self.proxies.close)

    def test_failovers(self) -> None:
        """Both drills run at once, since they mostly wait for Patroni's lease."""
        with stored_in_patronus() as ours, stored_in_etcd() as theirs, ThreadPoolExecutor() as threads:
            drills = {"patronus": threads.submit(self._drill, *ours), "etcd": threads.submit(self._drill, *theirs)}
            for name, drill in drills.items():
                with self.subTest(name):
                    self.saw(f"{name}: " + ", ".join(f"{what} {seconds:.1f} s" for what, seconds in drill.result().items()))

    def _drill(self, section: dict[str, Any], kill_leader: Callable[[], None]) -> dict[str, float]:
        links = [[self.proxies.add(self.ports.take(), int(host.split(":")[1])) for host in section["hosts"]] for _ in range(2)]
        sections = [{**section, "use_proxies": True, "hosts": [f"127.0.0.1:{link.listen_port}" for link in ours]} for ours in links]
        times: dict[str, float] = {}
        began = time.monotonic()
        with PostgresCluster(sections) as postgres:
            times["bootstrap"] = time.monotonic() - began
            first, second = postgres.machines
            first.sql("CREATE TABLE orders(id int)")
            times["switchover"] = self._switch(first, second)
            times["partition"] = self._cut_off(second, first, links[1])
            kill_leader()
            holds_for("the primary to stay when the store's leader dies", first.is_primary, 2 * TTL_SECONDS)
            began = time.monotonic()
            first.kill()
            wait_for("a failover", second.is_primary)
            times["failover"] = time.monotonic() - began
        return times

    def _switch(self, old: Postgres, new: Postgres) -> float:
        began = time.monotonic()
        answer = wait_for("a switchover to be accepted", lambda: (
            lambda asked: asked if asked.status == 200 else None)(old.post("/switchover", {"leader": old.name, "candidate": new.name})))
        self.assertIn("Successfully switched over", answer.text())
        wait_for("the candidate to be the primary", new.is_primary)
        took = time.monotonic() - began
        wait_for("the old primary to follow", lambda: new.feeds(old), 60)
        return took

    def _cut_off(self, primary: Postgres, other: Postgres, links: list[Link]) -> float:
        """The primary doesn't reach the store: it must step down before the other one takes over."""
        began = time.monotonic()
        self.proxies.set_modes(links, Mode.BLACKHOLE)
        wait_for("the other one to take over", other.is_primary)
        took = time.monotonic() - began
        self.assertFalse(primary.is_primary(), "there are two primaries")
        self.proxies.set_modes(links, Mode.OPEN)
        # Until then, Patroni may still read from another node of the store that the old one has the lock: it permits stale reads.
        wait_for("the old primary to follow", lambda: other.feeds(primary), 60)
        return took


if __name__ == "__main__":
    main()
