"""The programs of earlier releases, built from the repository's history and kept in the user's cache."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
# The commits of the releases, the oldest first. deploy/docs/reference/upgrades.md has their formats.
RELEASES = ("d320393", "20a673b", "34eabf7e", "ee0a7a89", "b0cd6f70")
# Only the latest release can run beside this one.
TOO_OLD, LATEST = RELEASES[-2:]


def source_of(release: str) -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "patronus" / "releases" / release


def version_of(source: Path) -> str:
    return re.findall(r"project\(patronus VERSION (\S+)", (source / "CMakeLists.txt").read_text())[0]


def cluster_version_of(source: Path) -> int:
    return int(re.findall(r"kNewest = (\d+)", (source / "core/base/protocol.h").read_text())[0])


def programs_of(release: str) -> Path:
    """The directory with its patronusd and patronusctl. They are not optimised: to build them takes minutes even so."""
    source = source_of(release)
    source.parent.mkdir(parents=True, exist_ok=True)
    with source.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (source / "built").exists():
            _build(release, source)
    return source / "build"


def _build(release: str, source: Path) -> None:
    print(f"building release {release} in {source}; this takes some minutes, once", file=sys.stderr, flush=True)
    archive = subprocess.run(["git", "-C", str(ROOT), "archive", release], capture_output=True, check=False)
    assert archive.returncode == 0, f"commit {release} is not in this clone; run git fetch --unshallow"
    subprocess.run([str(ROOT / "deploy/deps.sh"), "build", "releases"], check=True, stdout=sys.stderr)
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir()
    subprocess.run(["tar", "-x", "-C", str(source)], input=archive.stdout, check=True)
    # -w: a later library's warnings would be errors.
    subprocess.run(["cmake", "-G", "Ninja", "-B", "build", "-DCMAKE_CXX_FLAGS_RELEASE=-O0 -w", "-DPATRONUS_UNITY=ON",
                    "-DPATRONUS_UNITY_FILES=30", "-DCMAKE_C_COMPILER=gcc-12", "-DCMAKE_CXX_COMPILER=g++-12", "--no-warn-unused-cli"],
                   cwd=source, check=True, stdout=subprocess.DEVNULL)
    jobs = os.environ.get("JOBS") or str(os.cpu_count())
    subprocess.run(["ninja", "-C", "build", "-j", jobs, "patronusd", "patronusctl"], cwd=source, check=True, stdout=sys.stderr)
    (source / "built").touch()


if __name__ == "__main__":
    for wanted in sys.argv[1:] or (TOO_OLD, LATEST):
        print(programs_of(wanted))
