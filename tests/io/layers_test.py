#!/usr/bin/env python3
"""The folders of io don't include each other in a circle. A folder within another counts as one of its own, and so does each
file directly in io, with its header. And the code for clients' keys knows the gateway, not the node."""

import collections
import pathlib
import re
import sys
from typing import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)
# Folders and files that serve clients' keys, and what they leave to the gateway.
BEHIND_GATEWAY = re.compile(r"io/(calls/|redis/|etcd/|http/server/|streams/|api/(keys|key_json|batches|leases|locks|watch)\.)")
GATEWAYS_OWN = {
    "sees the node": re.compile(r'"core/node/node\.h"|\bNode[&*]|(node|services)_?\.node\b'),
    "sees more than a view of the state": re.compile(r'"core/state/store\.h"|\bStore[&*]'),
    "judges a caller's rights": re.compile(r"(\.|->)namespaces\b|\bapi_token\("),
    "names a write's authority": re.compile(r"\bAuthority\{"),
}

# For each folder, the others that it includes, with the includes that do so.
Graph = dict[str, dict[str, list[str]]]


def folder_of(path: pathlib.Path) -> str:
    name = path.relative_to(ROOT)
    return str(name.with_suffix("") if len(name.parts) == 2 else name.parent)


def includes_of(path: pathlib.Path) -> Iterator[pathlib.Path]:
    """Names are relative to the project, or to the file that includes them."""
    for name in INCLUDE.findall(path.read_text()):
        beside = path.parent / name
        yield (beside if beside.exists() else ROOT / name).resolve()


def graph_of(files: list[pathlib.Path]) -> Graph:
    graph: Graph = {folder_of(path): {} for path in files}
    known = set(files)
    for path in files:
        for target in includes_of(path):
            if target in known and folder_of(target) != folder_of(path):
                graph[folder_of(path)].setdefault(folder_of(target), []).append(
                    f"{path.relative_to(ROOT)} includes {target.relative_to(ROOT)}")
    return graph


def shortest_cycle(graph: Graph, start: str) -> list[str]:
    """The folders from `start` until the one that includes it again; empty if there is none."""
    ways = collections.deque([[start]])
    seen = {start}
    while ways:
        way = ways.popleft()
        if start in graph[way[-1]]:
            return way
        further = sorted(set(graph[way[-1]]) - seen)
        seen.update(further)
        ways.extend(way + [folder] for folder in further)
    return []


def cycles(graph: Graph) -> Iterator[str]:
    told: set[frozenset[str]] = set()
    for start in sorted(graph):
        way = shortest_cycle(graph, start)
        if not way or frozenset(way) in told:
            continue
        told.add(frozenset(way))
        yield "a cycle: " + " -> ".join(way + [start])
        for folder, included in zip(way, way[1:] + [start]):
            yield from ("  " + include for include in graph[folder][included])


def ways_around_gateway(path: pathlib.Path) -> Iterator[str]:
    name = str(path.relative_to(ROOT))
    if not BEHIND_GATEWAY.match(name):
        return
    for number, line in enumerate(path.read_text().splitlines(), 1):
        for what, pattern in GATEWAYS_OWN.items():
            if found := pattern.search(line.split("//")[0]):
                yield f"{name}:{number} has {found[0]}, but only the gateway {what}"


def main() -> int:
    files = sorted(path for path in (ROOT / "io").rglob("*") if path.suffix in (".h", ".cpp"))
    graph = graph_of(files)
    found = [*cycles(graph), *(fault for path in files for fault in ways_around_gateway(path))]
    print("\n".join(found) or f"{len(graph)} folders of io include each other in one direction only")
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
