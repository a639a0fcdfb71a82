"""Django, Celery, RQ and clients of Sentinel in their current versions, through the real HAProxy while nodes are killed."""

from __future__ import annotations

from case import main
from offsite import from_conda, installed, node_js
from redis_uses import PROGRAMS, CeleryQueue, Queue, Store, UsesCase

IN_PYTHON = PROGRAMS / "in_python.py"


class Programs(UsesCase):
    def test_django(self) -> None:
        self.run_through_kills(Store("Django", [from_conda("django", "redis-py") / "python", "-I", IN_PYTHON, "django"]))

    def test_celery(self) -> None:
        celery = [from_conda("celery", "redis-py") / "python", "-I", IN_PYTHON, "celery"]
        self.run_through_kills(CeleryQueue("Celery", [*celery, "work"], [*celery, "submit"]))

    def test_workers_outlive_a_lost_majority(self) -> None:
        celery, rq = ([from_conda(name, "redis-py") / "python", "-I", IN_PYTHON, name] for name in ("celery", "rq"))
        self.run_through_kills(CeleryQueue("Celery", [*celery, "work"], [*celery, "submit"]), Queue("RQ", [*rq, "work"], [*rq, "submit"]),
                               loses_majority=True)

    def test_sentinel(self) -> None:
        home = str(installed("redis", "6.4.0", "ioredis@6.2.0"))
        self.run_through_kills(Store("redis-py", [from_conda("rq", "redis-py") / "python", "-I", IN_PYTHON, "sentinel"]),
                               *(Store(name, [node_js(), PROGRAMS / "in_node.js", name], PACKAGES_HOME=home)
                                 for name in ("ioredis", "nodeRedis")))


if __name__ == "__main__":
    main()
