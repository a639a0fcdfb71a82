"""Runs clang-tidy, which takes seconds for each file, and remembers by their content which files were clean."""

from __future__ import annotations

import functools
import hashlib
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLANG_TIDY = "clang-tidy-22"
BATCH_FILES = 40
FINDING = re.compile(r"^(.+?):(\d+):\d+: error: ", re.MULTILINE)
# Only some targets define these macros, and a batch is compiled with the flags of just one of its files.
TARGET_MACRO = re.compile(r"\bPATRONUS_(FIXTURES|DEPLOY)\b")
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
    return subprocess.run([CLANG_TIDY, "-p", str(compile_commands), "--quiet", "--config-file=.clang-tidy",
                           f"--extra-arg=--gcc-install-dir={gcc_directory()}", f"--header-filter={header_filter}", name],
                          cwd=root, capture_output=True, text=True, check=False)


def batches_of(names: list[str]) -> list[list[str]]:
    """Files of one part, such as io/services/keys or tests/io/services. The largest batch comes first."""
    parts: dict[tuple[str, ...], list[str]] = {}
    for name in sorted(names):
        parts.setdefault(Path(name).parent.parts[:3 if name.startswith(("tests/", "io/")) else 2], []).append(name)
    return sorted((part[at:at + BATCH_FILES] for part in parts.values() for at in range(0, len(part), BATCH_FILES)), key=len, reverse=True)


def suspects_in(root: Path, compile_commands: Path, batch: list[str]) -> list[str]:
    """Checks the files as one, since most of a file's time goes into its headers. Returns those that may have findings."""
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
    found = {lines[int(line) - 1][0] if path == str(joined) else os.path.relpath(root / path, root)
             for path, line in FINDING.findall(done.stdout)}
    is_conclusive = found and found <= set(batch) and "clang-diagnostic-error" not in done.stdout
    return sorted(found) if is_conclusive else batch


def check_with_tidy(root: Path, names: list[str], compile_commands: Path) -> bool:
    """True if it finds nothing. It checks the files that aren't known to be clean."""
    version = subprocess.run([CLANG_TIDY, "--version"], capture_output=True, check=True).stdout
    marks = {name: mark_of(root, name, version) for name in names}
    unknown = [name for name in names if not marks[name].exists()]
    print(f"clang-tidy: {len(unknown)} to check, {len(names) - len(unknown)} known to be clean", flush=True)

    def is_clean(batch: list[str]) -> bool:
        faulty = []
        for name in suspects_in(root, compile_commands, batch) if len(batch) > 1 else batch:
            if (done := run_tidy(root, compile_commands, name, [])).returncode != 0:
                faulty.append(name)
                print(done.stdout or done.stderr, flush=True)
        for name in set(batch) - set(faulty):
            marks[name].touch()
        print(f"  {os.path.commonpath(batch)}: {len(batch) - len(faulty)} of {len(batch)} clean", flush=True)
        return not faulty

    cache_directory().mkdir(parents=True, exist_ok=True)
    alone = {name for name in unknown if TARGET_MACRO.search((root / name).read_text())}
    batches = batches_of([name for name in unknown if name not in alone]) + [[name] for name in sorted(alone)]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return all(list(pool.map(is_clean, batches)))
