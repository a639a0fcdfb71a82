#!/usr/bin/env python3
"""deploy/docs/reference/promises.md names a test for each guarantee and limit, and these tests exist."""

from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Iterator

ROOT = Path(__file__).resolve().parents[1]
# A file, a file with one of its tests, or a further test of the file before it.
NAMED = re.compile(r"`(?:((?:test|full)_\w+\.py)(?:: )?)?(test_\w+)?`")
ROW = re.compile(r"^\| (.*) \| (.*) \|$", re.MULTILINE)


def tests_in(cell: str) -> Iterator[tuple[str, str]]:
    file = ""
    for named_file, name in NAMED.findall(cell):
        file = named_file or file
        yield file, name


def fault_of(file: str, name: str) -> str:
    path = next(ROOT.glob(f"tests/e2e/*/{file}"), None)
    if path is None or not path.is_file():
        return f"there is no {file} in tests/e2e"
    return "" if not name or f"def {name}(" in path.read_text() else f"{path.relative_to(ROOT)} has no {name}"


def main() -> int:
    page = (ROOT / "deploy/docs/reference/promises.md").read_text()
    rows = [(promise, list(tests_in(cell))) for promise, cell in ROW.findall(page) if cell != "test"]
    named = [test for _, tests in rows for test in tests]
    faults = [f"no test is named for: {promise}" for promise, tests in rows if not tests]
    faults += [fault for file, name in named if (fault := fault_of(file, name))]
    print("\n".join(faults) or f"all {len(named)} tests exist")
    return 1 if faults or not named else 0


if __name__ == "__main__":
    sys.exit(main())
