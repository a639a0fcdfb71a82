"""The Debian package with the programs under test."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

from cluster import ROOT, binary


def package() -> Path:
    """`make test-package` puts it beside the programs. It has their test hooks, and serves tests alone."""
    found = list(binary().parent.glob("patronus_*.deb"))
    assert len(found) == 1, f"there is no package beside the programs; run deploy/package/build.sh {binary().parent} {binary().parent}"
    return found[0]


def assert_no_test_hooks(programs: Path) -> None:
    subprocess.run([sys.executable, ROOT / "tests/core/stripped_test.py", programs / "patronusd", programs / "patronusctl"], check=True)
