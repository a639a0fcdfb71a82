#!/usr/bin/env python3
"""Finds the files of the programs and the simulator that use something without including it. In a unity build, a neighbour's includes hide
that until the files are grouped in another way. Parsing each file by itself is slow. So clang parses the files of a target together, but
takes each source and header for a module, which sees only what it includes."""

from __future__ import annotations

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tidy import with_includes

PROJECT = Path(__file__).resolve().parents[2]
SYSTEM_INCLUDE = re.compile(r"^#include <([^>]+)>", re.MULTILINE)
# These share so much that they count as one header. Otherwise their common parts would be parsed for each of them.
STANDARD = """algorithm array charconv chrono cstdint deque filesystem functional map memory optional set span string string_view utility
    variant vector""".split()
# A module doesn't see the macros that are defined before it is included, such as the option of picojson.
CLANG = ("clang++-22", "-fsyntax-only", "-w", "-I.", "-DPICOJSON_USE_INT64", "-fmodule-map-file=module.map", "-fmodule-name=project",
         "-Xclang", "-fmodules-local-submodule-visibility")


def targets_in(build: Path, root: Path) -> dict[str, tuple[list[str], list[str]]]:
    """The options and sources of each target."""
    targets: dict[str, tuple[list[str], list[str]]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source, words = Path(entry["file"]), shlex.split(entry["command"])
        if source.suffix == ".cpp" and not source.is_relative_to(build) and not source.is_relative_to(root / "tests"):
            options, sources = targets.setdefault(re.findall(r"CMakeFiles/([^/]+)\.dir/", entry["command"])[-1], ([], []))
            given = [word for word in words if word.startswith(("-D", "-I", "-std=")) and word != f"-I{root}"]
            given += [word + path for word, path in zip(words, words[1:]) if word == "-isystem"]
            options += [word for word in given if word not in options]
            sources.append(str(source.relative_to(root)))
    return targets


def write_modules(root: Path, sources: list[str], directory: Path) -> None:
    """Copies of the files, which reach each header of the system through a module of its own."""
    files = {"system/standard": "".join(f"#include <{name}>\n" for name in STANDARD)}

    def through_module(include: re.Match[str]) -> str:
        # The headers of these two libraries work only in a common module.
        header = re.sub(r"^(openssl|prometheus)/.*", r"\1", include[1])
        name = "system/" + ("standard" if header in STANDARD else header.replace("/", "-"))
        if include[0] not in files.setdefault(name, '#include "system/standard"\n'):
            files[name] += include[0] + "\n"
        return f'#include "{name}"'

    for path in sorted({path for source in sources for path in with_includes(root, source)}):
        # Only the first module that opens an unnamed namespace would see into it.
        text = path.read_text().replace("namespace {", "inline namespace unnamed {")
        files[str(path.relative_to(root))] = SYSTEM_INCLUDE.sub(through_module, text)
    modules = "".join(f'module "{name}" {{ header "{name}" export * }}\n' for name in files)
    files |= {"module.map": f"module project {{\n{modules}}}\n", "all.cpp": "".join(f'#include "{name}"\n' for name in sources)}
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


def is_complete(root: Path, target: str, options: list[str], sources: list[str]) -> bool:
    with tempfile.TemporaryDirectory(prefix="patronus-includes-") as directory:
        write_modules(root, sources, Path(directory))
        done = subprocess.run([*CLANG, *options, "all.cpp"], cwd=directory, capture_output=True, text=True, check=False)
    print(f"{done.stderr}{target}: {'complete' if done.returncode == 0 else 'an include is missing'}", flush=True)
    return done.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("targets", nargs="*", help="of CMake, such as patronus_raft (all)")
    parser.add_argument("--root", type=Path, default=PROJECT, help="the checkout (this one)")
    parser.add_argument("--compile-commands", type=Path, default=PROJECT / "build-lint", help="the preset lint's directory")
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    targets = targets_in(arguments.compile_commands.resolve(), root)
    chosen = arguments.targets or sorted(targets, key=lambda name: -len(targets[name][1]))
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return 0 if all(list(pool.map(lambda name: is_complete(root, name, *targets[name]), chosen))) else 1


if __name__ == "__main__":
    sys.exit(main())
