"""The beginning of a soak (soak.py): each kind of fault once, or as many as fit into SOAK_SECONDS."""

from __future__ import annotations

import os

from case import Case, main
from soak import run


class Soak(Case):
    def test_nothing_is_lost(self) -> None:
        self.saw(run(float(os.environ.get("SOAK_SECONDS", "15"))))


if __name__ == "__main__":
    main()
