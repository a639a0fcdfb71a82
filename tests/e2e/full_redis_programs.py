#!/usr/bin/env python3
"""Django and Celery from conda-forge, through the real HAProxy while nodes are killed."""

from __future__ import annotations

from case import main
from offsite import from_conda
from redis_uses import PROGRAMS, CeleryQueue, Store, UsesCase

IN_PYTHON = PROGRAMS / "in_python.py"


class Programs(UsesCase):
    def test_django(self) -> None:
        self.run_through_kills(Store("Django", [from_conda("django", "redis-py") / "python", "-I", IN_PYTHON, "django"]))

    def test_celery(self) -> None:
        celery = [from_conda("celery", "redis-py") / "python", "-I", IN_PYTHON, "celery"]
        self.run_through_kills(CeleryQueue("Celery", [*celery, "work"], [*celery, "submit"]))


if __name__ == "__main__":
    main()
