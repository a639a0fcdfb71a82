"""Describes the machine on which a benchmark ran, and measures its disk."""

from __future__ import annotations

import json
import os
import platform
import subprocess
import time
from pathlib import Path
from statistics import median
from typing import Any

from interruption import BenchError
from systems import end_with_parent


def filesystem_of(path: Path) -> str:
    """The type and device of the file system that contains the data: the longest matching mount point."""
    best = ("", "unknown")
    for line in Path("/proc/mounts").read_text().splitlines():
        device, point, kind = line.split()[:3]
        if path.is_relative_to(point) and len(point) > len(best[0]):
            best = (point, f"{kind} on {device}")
    return best[1]


def describe_machine(data: Path) -> dict[str, Any]:
    return {"cpus": os.cpu_count(), "kernel": f"{platform.system()} {platform.release()}",
            "filesystem": filesystem_of(data), "started": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}


def stolen_seconds() -> float:
    """How long the host of this virtual machine has kept its processors from running, all added up."""
    return int(Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK")


def etcd_version(binary: str) -> str:
    version = subprocess.run([binary, "--version"], capture_output=True, text=True, check=True).stdout
    return version.splitlines()[0].split(":")[-1].strip()


def measure_disk(binary: str, directory: Path, at_once: int = 1) -> list[dict[str, float]]:
    """What patronus-disk reports, of so many processes that sync at the same time."""
    syncing = [subprocess.Popen([binary, "--dir", str(directory)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                preexec_fn=end_with_parent) for _ in range(at_once)]
    reports = []
    for process in syncing:
        out, errors = process.communicate()
        if process.returncode != 0:
            raise BenchError(errors.strip())
        reports.append(json.loads(out))
    return reports


def disk_line(reports: list[dict[str, float]]) -> str:
    floor, tail = (median(one[name] for one in reports) for name in ("p50_us", "p99_us"))
    return f"The machine's own fdatasync of 400 bytes appended: p50 {floor:,.0f} us, p99 {tail:,.0f} us"
