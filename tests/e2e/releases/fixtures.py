"""The stored data of each release, in tests/fixtures: where it is, and how its content is compared."""

from __future__ import annotations

import json
import tarfile
from pathlib import Path
from typing import Any, Iterable

from cluster import ROOT, Node

FIXTURES = ROOT / "tests" / "fixtures"
# What this program writes. Until it is released, these fixtures may be made again.
NEXT = "next"
# Fields that change as time passes, or with a restore.
PASSING = {"ttl_seconds", "expires_at", "last_seen_at", "last_seen", "idle_expires_at", "current", "usage"}


def items_of(node: Node, path: str) -> list[Any]:
    answer = node.ask("GET", path)
    assert answer.status == 200, f"{path}: {answer}"
    body = answer.json()
    fields = {name: value for name, value in body.items() if name not in ("revision", "overrides")}
    return list(body["items"]) if "items" in body else [fields]


def contains(now: Any, then: Any) -> bool:
    """Later releases may add fields."""
    if isinstance(then, dict):
        return isinstance(now, dict) and all(
            name in now and (name in PASSING and (value is None) == (now[name] is None) or contains(now[name], value))
            for name, value in then.items())
    if isinstance(then, list):
        return isinstance(now, list) and len(now) == len(then) and all(map(contains, now, then))
    return bool(now == then)


class Fixture:
    """Unpacked into `home`: a directory for each node, `snapshot`, `backups`, and patronusctl's `state`."""

    def __init__(self, release: str, home: Path) -> None:
        self.home = home
        self.content = json.loads((FIXTURES / release / "content.json").read_text())
        with tarfile.open(FIXTURES / release / "files.tar.xz") as files:
            files.extractall(home)

    def check(self, node: Node, parts: Iterable[str]) -> int:
        """The node gives what the release itself gave for these parts of the content. Returns the number of items."""
        count = 0
        for part in parts:
            for path, stored in self.content[part].items():
                found = items_of(node, path)
                for item in stored:
                    assert any(contains(one, item) for one in found), f"{path} lacks {item}; it has {found}"
                # Logins and restores add to these.
                assert len(found) == len(stored) or "audit" in path or "sessions" in path, f"{path} has more: {found}"
                count += len(stored)
        return count
