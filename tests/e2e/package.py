"""The Debian package with the programs under test."""

from __future__ import annotations

from pathlib import Path

from cluster import binary


def package() -> Path:
    """`make test` and `make test-full` put it beside the programs."""
    found = list(binary().parent.glob("patronus_*.deb"))
    assert len(found) == 1, f"there is no package beside the programs; run deploy/package/build.sh {binary().parent} {binary().parent}"
    return found[0]
