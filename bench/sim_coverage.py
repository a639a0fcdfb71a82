#!/usr/bin/env python3
"""Which lines and branches of core/, and of the code in io/ that nodes share with the simulator, a number of seeds reach:
sim_coverage.py BUILD, a directory that was built with the preset coverage. Exit code: 0, or 1 if it could not be measured."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import collections
import json
import os
import re
import subprocess
from pathlib import Path

# Files of io/ that are linked and that no simulated node runs.
OUTSIDE = re.compile(r"io/(storage/(?!snapshot/|history/)|.*/(uv|tls|offsite|probes|web)/|contract/settings/)")
COUNTS = "counts.profdata"


def run_seeds(build: Path, seeds: str, jobs: int) -> str | None:
    """Runs the seeds in as many processes, each of which writes its counts to a file. Returns an error."""
    first, last = (int(number) for number in seeds.split(".."))
    size = -(-(last - first + 1) // jobs)
    ranges = [f"{at}..{min(at + size - 1, last)}" for at in range(first, last + 1, size)]
    print(f"running seeds {seeds}; the progress is that of {ranges[0]}", file=sys.stderr)
    running = [subprocess.Popen([build / "patronus-sim", "--seeds", part, "--jobs", "1", "--check-every", "0"],
                                env={**os.environ, "LLVM_PROFILE_FILE": str(build / f"seeds-{part}.profraw")}, text=True,
                                stdout=subprocess.PIPE, stderr=None if part == ranges[0] else subprocess.STDOUT)
               for part in ranges]
    ends = [(process.communicate()[0], process.returncode) for process in running]
    return next((text.strip()[-300:] or f"exit code {code}" for text, code in ends if code != 0), None)


class Counts:
    """How often each line, and each way out of a branch, was taken; a template's are added up over its instances."""

    def __init__(self) -> None:
        self.lines: dict[int, int] = {}
        self.branches: dict[int, list[int]] = collections.defaultdict(list)


def read_counts(build: Path, source: Path) -> dict[str, Counts]:
    export = subprocess.run(["llvm-cov-22", "export", "--skip-functions", "--format=lcov",
                             f"--instr-profile={build / COUNTS}", build / "patronus-sim", source / "core", source / "io"],
                            capture_output=True, text=True, check=True).stdout
    files: dict[str, Counts] = {}
    for record in export.split("end_of_record"):
        name = re.search(r"^SF:(.*)", record, re.MULTILINE)
        path = os.path.relpath(name[1], source) if name else ""
        if not path or OUTSIDE.match(path):
            continue
        counts = files[path] = Counts()
        counts.lines = {int(line): int(count) for line, count in re.findall(r"^DA:(\d+),(\d+)", record, re.MULTILINE)}
        for line, count in re.findall(r"^BRDA:(\d+),\d+,\d+,(\d+|-)", record, re.MULTILINE):
            counts.branches[int(line)].append(0 if count == "-" else int(count))
    return files


def ranges(numbers: list[int]) -> str:
    parts: list[list[int]] = []
    for number in numbers:
        if parts and number <= parts[-1][1] + 1:
            parts[-1][1] = number
        else:
            parts.append([number, number])
    return ", ".join(str(a) if a == b else f"{a}-{b}" for a, b in parts)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--seeds", default="1..2000", help="that it runs (%(default)s)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1)
    parser.add_argument("--keep", action="store_true", help="add to the counts of earlier runs")
    parser.add_argument("--report-only", action="store_true", help="run no seeds; report the counts of the last run")
    parser.add_argument("--show", metavar="FILE", help="print this file with the lines that no seed reaches marked")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    options = parser.parse_args()
    build, source = options.build.resolve(), Path(__file__).resolve().parent.parent
    if not options.show and not options.report_only:
        if not options.keep:
            for data in build.glob("*.profraw"):
                data.unlink()
        if error := run_seeds(build, options.seeds, options.jobs):
            print(f"sim_coverage: {error}", file=sys.stderr)
            return 1
        subprocess.run(["llvm-profdata-22", "merge", "-o", build / COUNTS, *build.glob("*.profraw")], check=True)
    files = read_counts(build, source)
    if options.show:
        counts = files[options.show]
        for number, text in enumerate((source / options.show).read_text().splitlines(), 1):
            one_way = 0 in counts.branches.get(number, []) and counts.lines.get(number, 0) > 0
            mark = "####" if counts.lines.get(number) == 0 else "  ?:" if one_way else "    "
            print(f"{mark} {number:4} {text}")
        return 0
    rows = []
    for path, counts in sorted(files.items()):
        ways = [way for line in counts.branches.values() for way in line]
        missed = sorted(number for number, count in counts.lines.items() if count == 0)
        rows.append({"file": path, "lines": len(counts.lines), "missed": missed, "branches": len(ways), "missed_branches": ways.count(0)})
    if options.output == "json":
        print(json.dumps(rows, indent=1))
        return 0
    for row in rows:
        if row["missed"]:
            print(f"{row['file']}: {len(row['missed'])} of {row['lines']} lines: {ranges(row['missed'])}")
    for part in ("core", "io"):
        own = [row for row in rows if row["file"].startswith(part + "/")]
        lines, branches = sum(row["lines"] for row in own), sum(row["branches"] for row in own)
        print(f"{part}: {100 * (1 - sum(len(row['missed']) for row in own) / lines):.1f}% of {lines} lines, "
              f"{100 * (1 - sum(row['missed_branches'] for row in own) / branches):.1f}% of {branches} branches")
    return 0


if __name__ == "__main__":
    sys.exit(main())
