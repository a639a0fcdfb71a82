#!/usr/bin/env python3
"""Each layer of io includes only lower ones, and folders don't include each other in a circle. Few services see
the node, the code for clients' keys knows only the gateway, and only its registrations know the SD-WAN."""

import collections
import graphlib
import pathlib
import re
import sys
from typing import Iterator

LAYERS = ["base", "protocols", "storage", "contract", "client", "node", "services", "programs"]

ROOT = pathlib.Path(__file__).resolve().parents[2]
INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)
NODE = pathlib.Path("core/node/node.h")
SOURCES_WITH_NODE_MAX = 15  # in io/services
# Folders and files that serve clients' keys and streams, and what they leave to the gateway.
BEHIND_GATEWAY = re.compile(r"io/node/(calls|http|streams)/|"
                            r"io/services/(redis/|etcd/|web/|keys/(keys|key_json|batches|leases|locks|watch)\.)")
GATEWAYS_OWN = {
    "sees the node": re.compile(r'"core/node/node\.h"|\bNode[&*]|\bClusterService\b'),
    "sees more than a view of the state": re.compile(r'"core/state/store\.h"|\bStore[&*]'),
    "judges a caller's rights": re.compile(r"(\.|->)namespaces\b|\bapi_token\("),
    "names a write's authority": re.compile(r"\bAuthority\{"),
}

SDWAN_REGISTRATIONS = {"core/state/bundled.h", "io/storage/bundled.cpp", "io/services/bundled.cpp", "io/programs/patronusd.cpp",
                       "io/programs/agents/postgres/dashboard_copy.cpp"}

# For each file, those that it includes. Paths are relative to the project.
Includes = dict[pathlib.Path, set[pathlib.Path]]


def includes_of(path: pathlib.Path) -> Iterator[pathlib.Path]:
    """Names are relative to the project, or to the file that includes them."""
    for name in INCLUDE.findall(path.read_text()):
        beside = path.parent / name
        yield (beside if beside.exists() else ROOT / name).resolve().relative_to(ROOT)


def includes_in(folder: str) -> Includes:
    return {path.relative_to(ROOT): set(includes_of(path)) for path in sorted((ROOT / folder).rglob("*")) if path.suffix in (".h", ".cpp")}


def ways_up(files: Includes) -> Iterator[str]:
    for path, targets in files.items():
        if path.parts[1] not in LAYERS:
            yield f"{path} is in none of the layers: {', '.join(LAYERS)}"
            continue
        higher = LAYERS[LAYERS.index(path.parts[1]) + 1:]
        yield from (f"{path} includes {one} of a higher layer" for one in sorted(targets) if one in files and one.parts[1] in higher)


def circle(files: Includes) -> Iterator[str]:
    """Among the folders within any folder. Each counts with its subfolders, and a file beside them as one, with its header."""
    graph: dict[pathlib.Path, dict[pathlib.Path, str]] = collections.defaultdict(dict)
    for path, targets in files.items():
        for target in sorted(one for one in targets if one.parent != path.parent):
            depth = next(i for i, (own, other) in enumerate(zip(path.parts, target.parts), 1) if own != other)
            folder, included = (pathlib.Path(*one.parts[:depth]).with_suffix("") for one in (path, target))
            graph[folder][included] = f"{path} includes {target}"
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        way = error.args[1][::-1]
        yield "a circle: " + "; ".join(graph[folder][included] for folder, included in zip(way, way[1:]))


def too_many_with_node(files: Includes) -> Iterator[str]:
    reaching = {NODE}
    while more := {path for path, targets in files.items() if targets & reaching} - reaching:
        reaching |= more
    sources = sorted(str(path) for path in reaching if path.is_relative_to("io/services") and path.suffix == ".cpp")
    if len(sources) > SOURCES_WITH_NODE_MAX:
        yield f"at most {SOURCES_WITH_NODE_MAX} sources of the services may reach {NODE}, but {len(sources)} do: {', '.join(sources)}"


def ways_around_gateway(path: pathlib.Path) -> Iterator[str]:
    if not BEHIND_GATEWAY.match(str(path)):
        return
    for number, line in enumerate((ROOT / path).read_text().splitlines(), 1):
        for what, pattern in GATEWAYS_OWN.items():
            if found := pattern.search(line.split("//")[0]):
                yield f"{path}:{number} has {found[0]}, but only the gateway {what}"


def own_system_namespaces(path: pathlib.Path) -> Iterator[str]:
    for name in re.findall(r'constexpr \S+ k\w+ = "(_[a-z][\w-]*)"', (ROOT / path).read_text()):
        yield f"{path} declares {name}, but system namespaces are rows of core/state/system_data.h"


def ways_to_sdwan(files: Includes) -> Iterator[str]:
    for path, targets in files.items():
        if "sdwan" not in path.parts and str(path) not in SDWAN_REGISTRATIONS:
            yield from (f"{path} includes {target}, but the platform doesn't know the SD-WAN"
                        for target in sorted(targets) if "sdwan" in target.parts)


def main() -> int:
    files = includes_in("io")
    found = [*ways_up(files), *circle(files), *too_many_with_node(files | includes_in("core")),
             *ways_to_sdwan(files | includes_in("core")),
             *(fault for path in files for fault in ways_around_gateway(path)),
             *(fault for path in files | includes_in("core") for fault in own_system_namespaces(path))]
    print("\n".join(found) or f"{len(files)} files of io keep to their layers")
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
