"""Runs clang-tidy, which takes seconds for each file, and remembers by their content which files were clean."""

from __future__ import annotations

import hashlib
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Optional

# The first version that skips the headers of libraries, which is four times as fast.
CLANG_TIDY = "clang-tidy-22"
PROJECT_INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)


def cache_directory() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "patronus" / "clang-tidy"


def with_includes(root: Path, name: str) -> list[Path]:
    """The file and all headers of the project that it reaches."""
    found = [root / name]
    for path in found:
        for included in PROJECT_INCLUDE.findall(path.read_text(errors="replace")):
            found += [one for one in (root / included, path.parent / included) if one.is_file() and one not in found]
    return found


def mark_of(root: Path, name: str, version: bytes) -> Path:
    """The file in the cache whose existence says that exactly this content was clean."""
    digest = hashlib.sha256(version + name.encode())
    for path in (root / ".clang-tidy", *with_includes(root, name)):
        digest.update(hashlib.sha256(path.read_bytes()).digest())
    return cache_directory() / digest.hexdigest()


def check_with_tidy(root: Path, names: list[str], compile_commands: Path, files_max: Optional[int]) -> bool:
    """True if it finds nothing. Of the files that aren't known to be clean, it checks the first `files_max`."""
    version = subprocess.run([CLANG_TIDY, "--version"], capture_output=True, check=True).stdout
    marks = {name: mark_of(root, name, version) for name in names}
    unknown = [name for name in names if not marks[name].exists()]
    chosen = unknown[:files_max]
    left = f", {len(unknown) - len(chosen)} left to make lint" if chosen != unknown else ""
    print(f"clang-tidy: {len(chosen)} to check, {len(names) - len(unknown)} known to be clean{left}", flush=True)

    def is_clean(name: str) -> bool:
        # A header is checked as a file of its own, so that findings in old headers don't count.
        done = subprocess.run([CLANG_TIDY, "-p", str(compile_commands), "--quiet", "--header-filter=^$", name], cwd=root,
                              capture_output=True, text=True, check=False)
        print(f"  {name}" + (f"\n{done.stdout or done.stderr}" if done.returncode else ""), flush=True)
        if done.returncode == 0:
            marks[name].parent.mkdir(parents=True, exist_ok=True)
            marks[name].touch()
        return done.returncode == 0

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return all(list(pool.map(is_clean, chosen)))
