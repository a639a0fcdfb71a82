"""All nodes and their disks are destroyed again and again, under load of all protocols, with MinIO as the target. For make test-full.

Every write up to the restored revision must be back. How old the oldest lost write was is a duration, so it is only reported.
ARCHIVE_LOSSES and ARCHIVE_AWAY_SECONDS change the numbers.
"""

from __future__ import annotations

import itertools
import json
import os
import random
import threading
import time
from typing import Callable

from archived import SECRET, Archived, archive_of, destroy, start_restored, wait_archived
from case import main
from client import Client, Unreachable
from cluster import Cluster
from etcd_wire import GrpcClient
from offsite import Program, cluster_id, from_conda
from redis_wire import Wire
from waiting import wait_for

LOSSES = int(os.environ.get("ARCHIVE_LOSSES", 20))
AWAY_SECONDS = float(os.environ.get("ARCHIVE_AWAY_SECONDS", 600))
KEYS = {"AWS_ACCESS_KEY_ID": "patronus", "AWS_SECRET_ACCESS_KEY": "a-secret-for-tests"}


class Load:
    """A client of each protocol writes new keys to one node, and notes when each was acknowledged."""

    def __init__(self, writes: dict[str, Callable[[str], bool]], prefix: str) -> None:
        self.times: dict[str, dict[str, float]] = {namespace: {} for namespace in writes}
        self.pause = 0.002
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(write, self.times[name], prefix), daemon=True)
                         for name, write in writes.items()]
        for thread in self._threads:
            thread.start()

    def _run(self, write: Callable[[str], bool], times: dict[str, float], prefix: str) -> None:
        for number in itertools.count():
            try:
                if write(f"{prefix}-{number:07}"):
                    times[f"{prefix}-{number:07}"] = time.monotonic()
            except (OSError, Unreachable, AssertionError):  # the node is gone
                return
            if self._stopping.wait(self.pause):
                return

    def go_on(self, seconds: float) -> None:
        counts = {name: len(times) for name, times in self.times.items()}
        time.sleep(seconds)
        wait_for("writes by each protocol", lambda: all(len(times) > counts[name] for name, times in self.times.items()))

    def stop(self) -> None:
        self._stopping.set()


class Losses(Archived):
    def setUp(self) -> None:
        super().setUp()
        (self.home / "minio" / "backups").mkdir(parents=True)
        self.port = self.ports.take()
        self.target = f"s3://backups/patronus?endpoint=http://127.0.0.1:{self.port}"
        self.start_minio()
        self.cluster = Cluster()
        self.redis_ports = {node: self.ports.take() for node in self.cluster.nodes}
        self.etcd_ports = {node: self.ports.take() for node in self.cluster.nodes}
        for node in self.cluster.nodes:
            node.environment |= {"PATRONUS_REDIS_ADDR": f"127.0.0.1:{self.redis_ports[node]}",
                                 "PATRONUS_ETCD_ADDR": f"127.0.0.1:{self.etcd_ports[node]}"}
        self.enterContext(self.cluster.start())
        self.tokens = {name: self.cluster.nodes[0].post("/api/v1/tokens", {"name": name, "role": "operator", **scope}).json()["token"]
                       for name, scope in (("redis", {"redis_namespace": "redis"}), ("etcd", {"etcd_namespace": "etcd"}), ("http", {}))}
        self.ctl(self.cluster, "backup", "set", self.target, **KEYS)

    def start_minio(self) -> None:
        self.minio = Program([str(from_conda("minio-server") / "minio"), "server", "--quiet", "--address", f"127.0.0.1:{self.port}",
                              str(self.home / "minio")],
                             {"MINIO_ROOT_USER": KEYS["AWS_ACCESS_KEY_ID"], "MINIO_ROOT_PASSWORD": KEYS["AWS_SECRET_ACCESS_KEY"],
                              "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "HOME": str(self.home)}, self.home / "minio.log")
        self.addCleanup(self.minio.kill)
        wait_for("MinIO to be ready", lambda: Client(self.port).ask("GET", "/minio/health/cluster").status == 200)

    def start_load(self, prefix: str) -> Load:
        self.cluster.wait_caught_up()
        wait_archived(self.cluster.leader(), 1)
        node = self.cluster.followers()[0]
        http, redis, etcd = Client(node.port), Wire(self.redis_ports[node]), GrpcClient(self.etcd_ports[node], self.tokens["etcd"])
        self.addCleanup(redis.socket.close)
        self.addCleanup(etcd.close)
        http.token = self.tokens["http"]
        wait_for("the token to be known", lambda: redis.ask(b"AUTH", self.tokens["redis"].encode()).value == b"OK")
        load = Load({"http": lambda key: http.put("http", key, b"value").status == 201,
                     "redis": lambda key: redis.ask(b"SET", key.encode(), b"value").value == b"OK",
                     "etcd": lambda key: "error" not in etcd.ask("put", {"key": key.encode(), "value": b"value"})}, prefix)
        self.addCleanup(load.stop)
        return load

    def lose(self, load: Load) -> float:
        """Returns how long before the loss the oldest lost write was acknowledged."""
        lost = cluster_id(self.cluster)
        archived = archive_of(self.cluster.leader())["revision"]
        at = time.monotonic()
        destroy(self.cluster)
        load.stop()
        acknowledged = {name: dict(times) for name, times in load.times.items()}
        restored = self.ctl(None, "backup", "restore", "--from", self.target, "--cluster", lost, "--data-dir",
                            str(self.cluster.nodes[0].data), "-o", "json", **SECRET, **KEYS)
        self.assertGreaterEqual(json.loads(restored.stdout)["revision"], archived)
        first = start_restored(self.cluster)
        oldest = at
        for name, times in acknowledged.items():
            stored = first.list_all(name)
            is_back = [key in stored for key in times]
            self.assertEqual(is_back, sorted(is_back, reverse=True), f"{name}: a write is back, and an earlier one is not")
            oldest = min([oldest, *(when for key, when in times.items() if key not in stored)])
        return at - oldest

    def repeat(self, before_loss: Callable[[Load], None]) -> None:
        ages = []
        for number in range(LOSSES):
            load = self.start_load(f"round{number}")
            load.go_on(2)
            before_loss(load)
            ages.append(self.lose(load))
        self.saw(f"{LOSSES} losses; the oldest lost write was acknowledged {max(ages):.2f} s before, "
                 f"in the median {sorted(ages)[LOSSES // 2]:.2f} s")

    def test_under_load(self) -> None:
        self.repeat(lambda load: load.go_on(random.uniform(0, 1)))

    def test_after_a_killed_leader(self) -> None:
        def kill_leader(load: Load) -> None:
            self.cluster.leader().kill()
            load.go_on(random.uniform(0, 2.5))
        self.repeat(kill_leader)

    def test_after_the_target_was_away(self) -> None:
        load = self.start_load("away")
        load.pause = 0.02
        load.go_on(2)
        self.minio.kill()
        load.go_on(AWAY_SECONDS)
        self.cluster.log_in()
        problem = wait_for("a problem", lambda: archive_of(self.cluster.leader())["problem"])
        self.assertIn(problem[:30], self.ctl(self.cluster, "doctor", code=3).stdout)
        self.start_minio()
        began = time.monotonic()
        wait_archived(self.cluster.leader(), self.cluster.leader().applied_index())
        took = time.monotonic() - began
        self.assertIsNone(archive_of(self.cluster.leader())["last_gap_before"])
        load.go_on(2)
        self.saw(f"away for {AWAY_SECONDS:.0f} s, caught up in {took:.1f} s without a gap; the oldest lost write was acknowledged "
                 f"{self.lose(load):.2f} s before; {problem}")


if __name__ == "__main__":
    main()
