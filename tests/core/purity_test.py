#!/usr/bin/env python3
"""Includes go one way: core <- io <- sim. The core also knows only the standard library and itself: no clock, thread, I/O or
randomness of it. And within it, consensus does not know what is replicated, nor the state who replicates it."""

import pathlib
import re
import sys
from typing import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
ALLOWED = {
    "algorithm", "array", "bit", "charconv", "chrono", "cmath", "compare", "cstddef", "cstdint", "cstdlib", "cstring", "deque",
    "functional", "iterator", "limits", "map", "memory", "optional", "set", "span", "string", "string_view",
    "tuple", "type_traits", "utility", "variant", "vector",
}
# Which folders a folder of the core may include besides itself.
MAY_KNOW = {
    "base": set(),
    "raft": {"base"},
    "wal": {"base", "raft"},
    "state": {"base", "raft"},
    "snapshot": {"base", "raft", "state"},
    "node": {"base", "raft", "state", "snapshot"},
}
# The folders of io that use the network or start processes. The simulator may include the others: they do no I/O, or are the
# storage, whose files it compares with its own disks. It may also include all limits, and the archive's tasks with the interface that
# they have to a target.
NOT_FOR_SIM = {"agents", "archive", "client", "curl", "dev", "offsite", "patronusctl", "tls", "uv"}
FOR_SIM = {"io/storage/archive/objects.h", "io/storage/archive/tasks.h"}
INCLUDE = re.compile(r'\s*#\s*include\s*([<"])([^>"]+)[>"]')
FORBIDDEN_WORDS = re.compile(r"\b(steady_clock|system_clock|high_resolution_clock|random_device|unordered_\w+|"
                             r"thread|mutex|printf|fopen)\b")


def target_of(path: pathlib.Path, name: str) -> tuple[str, ...]:
    """The included file's path in the project. Names are relative to the project, or to the file that includes them."""
    beside = (path.parent / name).resolve()
    target = beside if beside.exists() else (ROOT / name).resolve()
    return target.relative_to(ROOT).parts if target.is_relative_to(ROOT) else ()


def is_not_for_sim(path: tuple[str, ...]) -> bool:
    return bool(NOT_FOR_SIM & set(path)) or path[1:3] == ("programs", "sdwan")


def broken_rule(path: pathlib.Path, is_system: bool, name: str) -> str:
    """The rule that this include breaks, if any."""
    top, own = path.relative_to(ROOT).parts[:2]
    to = target_of(path, name)
    if top == "core":
        if to[:1] in (("io",), ("sim",), ("tests",)):
            return "core never includes io, sim or tests"
        if is_system:
            return "" if name in ALLOWED else "core includes only these standard headers: " + ", ".join(sorted(ALLOWED))
        if to[:1] != ("core",):
            return "core includes only core"
        if path.is_relative_to(ROOT / "core/state/kv") and to[1:3] == ("state", "redis"):
            return "core/state/redis builds on core/state/kv, which never includes it"
        known = MAY_KNOW.get(own, set()) | {own}
        if to[1] not in known:
            return f"core/{own} includes only " + ", ".join(f"core/{folder}" for folder in sorted(known))
    if top == "io" and to[:1] in (("sim",), ("tests",)):
        return "io never includes sim or tests"
    if top == "sim" and to[:1] == ("tests",):
        return "sim never includes tests"
    if top == "sim" and to[:1] == ("io",) and is_not_for_sim(to) and to[-1] != "limits.h" and "/".join(to) not in FOR_SIM:
        return f"sim doesn't include {'/'.join(to[:-1])}, only parts of io that do no I/O, and the local storage"
    return ""


def faults(path: pathlib.Path) -> Iterator[str]:
    for number, line in enumerate(path.read_text().splitlines(), 1):
        where = f"{path.relative_to(ROOT)}:{number}"
        include = INCLUDE.match(line)
        if include and (rule := broken_rule(path, include[1] == "<", include[2])):
            yield f"{where} includes {include[2]}, but {rule}"
        word = FORBIDDEN_WORDS.search(line.split("//")[0])
        if word and where.startswith("core/"):
            yield f"{where} uses {word[0]}, but core has no clock, thread, I/O, randomness or unordered container"


def main() -> int:
    files = sorted(path for top in ("core", "io", "sim") for path in (ROOT / top).rglob("*") if path.suffix in (".h", ".cpp"))
    found = [fault for path in files for fault in faults(path)]
    print("\n".join(found) or f"{len(files)} files include only what they may")
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
