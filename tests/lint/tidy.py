"""Runs clang-tidy, which takes seconds for each file, and remembers by their content which files were clean."""

from __future__ import annotations

import functools
import hashlib
import json
import math
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLANG_TIDY = "clang-tidy-22"
BATCH_FILES = 120
# With huge pages for its heap, clang is faster.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}
FINDING = re.compile(r"^(.+?):(\d+):\d+: error: (.*)", re.MULTILINE)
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


@functools.cache
def gcc_directory() -> Path:
    """clang-tidy doesn't read clang's configuration file, so it would take the standard library of the GCC under /usr."""
    return Path(subprocess.run(["g++", "-print-libgcc-file-name"], capture_output=True, text=True, check=True).stdout.strip()).parent


def run_tidy(root: Path, compile_commands: Path, name: str, headers: list[str]) -> subprocess.CompletedProcess[str]:
    """Findings in other headers than these don't count."""
    header_filter = "|".join(f"/{re.escape(header)}$" for header in headers) or "^$"
    return subprocess.run([CLANG_TIDY, "-p", str(compile_commands), "--quiet", "--config-file=.clang-tidy", "--extra-arg=-ferror-limit=0",
                           f"--extra-arg=--gcc-install-dir={gcc_directory()}", f"--header-filter={header_filter}", name],
                          cwd=root, capture_output=True, text=True, check=False, env=HUGE_PAGES | os.environ)


def batches_of(root: Path, names: list[str], compile_commands: Path) -> list[list[str]]:
    """Files that are compiled with the same flags. A header counts as the source with the most similar name. Large batches come first."""
    flags = {os.path.relpath(root / entry["file"], root): entry["command"].partition(" -c ")[0].partition(" -o ")[0]
             for entry in json.loads((compile_commands / "compile_commands.json").read_text())}
    alike: dict[str, list[str]] = {}
    for name in sorted(names):
        source = name if name in flags else max(flags, key=lambda other: len(os.path.commonprefix([name, other])))
        alike.setdefault(flags[source], []).append(name)
    batches = []
    for files in alike.values():
        size = math.ceil(len(files) / math.ceil(len(files) / BATCH_FILES))
        batches += [files[at:at + size] for at in range(0, len(files), size)]
    return sorted(batches, key=len, reverse=True)


def suspects_in(root: Path, compile_commands: Path, batch: list[str]) -> list[str]:
    """Checks the files as one, since most of a file's time goes into its headers. Returns those that may have findings."""
    if len(batch) == 1:
        return batch
    headers = [name for name in batch if name.endswith(".h")]
    lines: list[tuple[str, str]] = []
    for name in batch:
        # Sources are pasted, since some checks look only at the main file. After a macro, a repeated include is no finding.
        text = f'#include "{name}"' if name in headers else (root / name).read_text()
        lines += [(name, line) for line in ("#define NEXT_FILE", *text.split("\n"))]
    with tempfile.TemporaryDirectory(prefix="patronus-tidy-") as directory:
        # clang-tidy takes the flags of the source with the most similar path.
        joined = Path(directory, next((name for name in batch if name not in headers), batch[0])).with_suffix(".cpp")
        joined.parent.mkdir(parents=True, exist_ok=True)
        joined.write_text("\n".join(line for _, line in lines))
        done = run_tidy(root, compile_commands, str(joined), headers)
    if done.returncode == 0:
        return []
    findings = [(lines[int(line) - 1][0] if path == str(joined) else os.path.relpath(root / path, root), message)
                for path, line, message in FINDING.findall(done.stdout)]
    found = {name for name, _ in findings}
    clashing = {name for name, message in findings if "[clang-diagnostic-error]" in message}
    if not clashing:
        return sorted(found) if found and found <= set(batch) else batch
    # Two files use one name for different things, or a file has an error. Some checks are silent then, so all files are checked again.
    print(f"  {', '.join(sorted(clashing))} can't be compiled together with {batch[0]} and the files after it", flush=True)
    parts = [[name for name in batch if name not in clashing], [name for name in batch if name in clashing]]
    if not all(parts):
        parts = [batch[:len(batch) // 2], batch[len(batch) // 2:]]
    return [name for part in parts for name in suspects_in(root, compile_commands, part)]


def check_with_tidy(root: Path, names: list[str], compile_commands: Path) -> bool:
    """True if it finds nothing. It checks the files that aren't known to be clean."""
    version = subprocess.run([CLANG_TIDY, "--version"], capture_output=True, check=True).stdout + bytes(gcc_directory())
    marks = {name: mark_of(root, name, version) for name in names}
    unknown = [name for name in names if not marks[name].exists()]
    print(f"clang-tidy: {len(unknown)} to check, {len(names) - len(unknown)} known to be clean", flush=True)

    def is_clean(batch: list[str]) -> bool:
        faulty = []
        for name in suspects_in(root, compile_commands, batch):
            if (done := run_tidy(root, compile_commands, name, [])).returncode != 0:
                faulty.append(name)
                print(done.stdout or done.stderr, flush=True)
        for name in set(batch) - set(faulty):
            marks[name].touch()
        print(f"  {batch[0]} to {batch[-1]}: {len(batch) - len(faulty)} of {len(batch)} clean", flush=True)
        return not faulty

    cache_directory().mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return all(list(pool.map(is_clean, batches_of(root, unknown, compile_commands))))
