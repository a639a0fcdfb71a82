"""Django, Celery, RQ, BullMQ and clients of Sentinel in their current versions, through the real HAProxy while nodes are killed."""

from __future__ import annotations

import subprocess
from contextlib import closing

from case import main
from offsite import from_conda, installed
from ports import Ports
from redis_cluster import RedisCluster
from redis_uses import PROGRAMS, Bulk, PipelinedBulk, Queue, Store, UsesCase
from redis_wire import Wire
from test_redis_tracking import Cache

IN_PYTHON = PROGRAMS / "in_python.py"
BULKS = PROGRAMS / "bulks_in_python.py"


class Programs(UsesCase):
    def test_django(self) -> None:
        self.run_through_kills(Store("Django", [from_conda("django", "redis-py") / "python", "-I", IN_PYTHON, "django"]))

    def test_celery(self) -> None:
        celery = [from_conda("celery", "redis-py") / "python", "-I", IN_PYTHON, "celery"]
        self.run_through_kills(Queue("Celery", [*celery, "work"], [*celery, "submit"]), rounds=5)

    def test_workers_outlive_a_lost_majority(self) -> None:
        celery, rq = ([from_conda(name, "redis-py") / "python", "-I", IN_PYTHON, name] for name in ("celery", "rq"))
        self.run_through_kills(Queue("Celery", [*celery, "work"], [*celery, "submit"]), Queue("RQ", [*rq, "work"], [*rq, "submit"]),
                               loses_majority=True)

    def test_sentinel(self) -> None:
        home = str(installed("clients"))
        self.run_through_kills(Store("redis-py", [from_conda("rq", "redis-py") / "python", "-I", IN_PYTHON, "sentinel"]),
                               *(Store(name, ["node", PROGRAMS / "in_node.js", name], PACKAGES_HOME=home)
                                 for name in ("ioredis", "nodeRedis")))

    def test_the_cache_of_redis_py(self) -> None:
        self.run_through_kills(Cache("redis-py", [from_conda("rq", "redis-py") / "python", "-I", PROGRAMS / "caches.py", "redis-py"]))

    def test_valkey_cli_lists_and_measures_keys(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        with RedisCluster(ports).start() as cluster, closing(Wire(cluster.node_ports[0])) as wire:
            token = cluster.token(["redis"])
            for command in (f"auth {token}", "set page hello", "rpush jobs a b c"):
                wire.ask(*command.encode().split())
            url = f"redis://app:{token}@127.0.0.1:{cluster.node_ports[1]}"
            cli = [from_conda("valkey-server") / "valkey-cli", "--no-auth-warning", "-u", url]
            for option, expected in (("--scan", r"jobs\npage"), ("--bigkeys", r"Biggest +list found .*jobs.* has 3 items"),
                                     ("--memkeys", r"Biggest +list found .*jobs.* has \d+ bytes")):
                self.assertRegex(subprocess.run([*cli, option], capture_output=True, text=True, check=True).stdout, expected)


class LargeRequests(UsesCase):
    def test_bullmq_adds_5000_jobs(self) -> None:
        self.run_through_kills(PipelinedBulk("BullMQ", 5000, ["node", PROGRAMS / "in_node.js", "bullmqBulk", "queue"],
                                             PACKAGES_HOME=str(installed("clients"))))

    def test_rq_enqueues_5000_jobs_or_none(self) -> None:
        self.run_through_kills(Bulk("RQ", 5000, [from_conda("rq", "redis-py") / "python", "-I", BULKS, "rq"]))

    def test_django_sets_2000_keys_or_none(self) -> None:
        self.run_through_kills(Bulk("Django", 2000, [from_conda("django", "redis-py") / "python", "-I", BULKS, "set_many"]))

    def test_django_caches_a_page_of_2_mb(self) -> None:
        self.run_through_kills(Bulk("Django", 2000, [from_conda("django", "redis-py") / "python", "-I", BULKS, "cache_page"]))

    def test_celery_has_an_argument_and_a_result_of_2_mb(self) -> None:
        celery = [from_conda("celery", "redis-py") / "python", "-I", BULKS, "celery"]
        self.run_through_kills(Bulk("Celery", 2000, [*celery, "work"], [*celery, "submit"]))


if __name__ == "__main__":
    main()
