"""A moment under attack (attack.py): whoever behaves is served throughout."""

from __future__ import annotations

from attack import run
from case import Case, main

SECONDS = 20.0


class Attacked(Case):
    def test_others_are_served(self) -> None:
        self.saw(run(SECONDS))


if __name__ == "__main__":
    main()
