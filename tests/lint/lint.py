#!/usr/bin/env python3
"""Checks the files that were added after a commit: formatter and linters for all, type checkers for all but tests. Files that
existed at that commit are exempt, also when they are moved. Exit code 1 if there is a finding."""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from api_types import generate_api_types
from new_files import changed_since, has_commit, latest_release, new_files
from tidy import check_with_tidy
from vague_names import has_clear_names

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[1]
NODE_TOOLS = PROJECT / "build" / "lint"
PAGE_TYPES = PROJECT / "io/services/web/types.ts"
BASE = "20a673b"
LANGUAGES = {".h": "C++", ".cpp": "C++", ".py": "Python", ".sh": "shell", ".js": "JavaScript", ".mjs": "JavaScript",
             ".cjs": "JavaScript"}
INTERPRETERS = {"sh": "shell", "bash": "shell", "python3": "Python", "node": "JavaScript"}


def language_of(path: Path) -> str:
    if path.suffix:
        return LANGUAGES.get(path.suffix, "")
    with path.open("rb") as file:
        interpreter = re.match(rb"#!.*?(\w+)\s*$", file.readline(200))
    return INTERPRETERS.get(interpreter[1].decode(), "") if interpreter else ""


def sources(names: list[str]) -> list[str]:
    return [name for name in names if not name.startswith("tests/")]


def passes(root: Path, command: list[str], names: list[str]) -> bool:
    if not names:
        return True
    print(f"{Path(command[0]).name}: {len(names)} to check", flush=True)
    return subprocess.run([*command, *names], cwd=root, check=False).returncode == 0


def install_node_tools() -> None:
    """ESLint finds its plugins beside its configuration, so that is copied too."""
    subprocess.run([str(PROJECT / "deploy/deps/npm.sh"), str(HERE), str(NODE_TOOLS)], check=True)
    shutil.copy(HERE / "eslint.config.mjs", NODE_TOOLS)


def has_correct_types(root: Path, names: list[str]) -> bool:
    """tsc also checks the files that these import. Its findings there are left out."""
    if not names:
        return True
    print(f"tsc: {len(names)} to check", flush=True)
    options = {"allowJs": True, "checkJs": True, "noEmit": True, "strict": True, "skipLibCheck": True, "target": "es2022",
               "module": "preserve", "types": ["node"], "typeRoots": [str(NODE_TOOLS / "node_modules/@types")],
               # The dashboard's modules are served side by side, and import each other that way.
               "rootDirs": [str(folder) for folder in root.glob("io/services/web/pages/**")]}
    files = [root / name for name in names]
    if any(name.startswith("io/services/web/") for name in names):
        files += [generate_api_types(NODE_TOOLS), PAGE_TYPES]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as project:
        json.dump({"compilerOptions": options, "files": [str(file) for file in files]}, project)
        project.flush()
        done = subprocess.run([str(NODE_TOOLS / "node_modules/.bin/tsc"), "--pretty", "false", "--project", project.name],
                              cwd=root, stdout=subprocess.PIPE, text=True, check=False)
    findings = re.findall(r"^\S.*\n(?: .*\n)*", done.stdout, re.MULTILINE)
    checked = {file.resolve() for file in files}
    ours = [finding for finding in findings if finding.startswith("error") or (root / finding.split("(")[0]).resolve() in checked]
    print("".join(ours), end="", flush=True)
    return not ours and (done.returncode == 0 or bool(findings))


def unreleased(root: Path, names: list[str]) -> list[str]:
    """A release has passed clang-tidy, so a machine without a cache can leave out the files that haven't changed since."""
    release = latest_release(root)
    changed = changed_since(root, release) if release else set(names)
    return names if ".clang-tidy" in changed else [name for name in names if name in changed]


def failed_checks(root: Path, names: list[str], arguments: argparse.Namespace) -> list[str]:
    cpp, python, shell, javascript = ([name for name in names if language_of(root / name) == language]
                                      for language in ("C++", "Python", "shell", "JavaScript"))
    if javascript:
        install_node_tools()
    eslint = [str(NODE_TOOLS / "node_modules/.bin/eslint"), "--config", str(NODE_TOOLS / "eslint.config.mjs")]
    mypy = ["mypy", "--strict", "--follow-imports=silent", "--no-error-summary", "--cache-dir", str(root / "build/lint/mypy")]
    os.environ["MYPYPATH"] = str(root / "tests/e2e/harness")  # the benchmarks import it
    # Scripts import the modules beside them, and two folders may have modules of the same name.
    folders = sorted({Path(name).parent for name in sources(python)})
    results = {
        "clang-format": passes(root, ["clang-format-22", "--dry-run", "--Werror"], cpp),
        "names": has_clear_names(root, cpp),
        "shellcheck": passes(root, ["shellcheck", "--external-sources"], shell),
        "flake8": passes(root, ["flake8", "--isolated", "--max-line-length=140"], python),
        "mypy": all([passes(root, mypy, [name for name in python if Path(name).parent == folder]) for folder in folders]),
        "eslint": passes(root, eslint, javascript),
        "tsc": has_correct_types(root, sources(javascript)),
    }
    # The slowest check waits until the others pass.
    if all(results.values()):
        due = unreleased(root, cpp) if arguments.tidy_unreleased else cpp
        results["clang-tidy"] = check_with_tidy(root, due, arguments.compile_commands.resolve())
    return [check for check, passed in results.items() if not passed]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=Path, default=PROJECT, help="the checkout (this one)")
    parser.add_argument("--base", default=BASE, help=f"the commit whose files are exempt ({BASE})")
    parser.add_argument("--compile-commands", type=Path, default=PROJECT / "build-lint", help="the preset lint's directory")
    parser.add_argument("--tidy-unreleased", action="store_true", help="give clang-tidy only the files changed since the latest release")
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    if not has_commit(root, arguments.base):
        print(f"NOT RUN: the checks of new code need the history back to commit {arguments.base}; use git fetch --unshallow")
        return 1 if os.environ.get("CI") == "true" else 0
    try:
        failed = failed_checks(root, new_files(root, arguments.base), arguments)
    except FileNotFoundError as missing:
        print(f"{missing.filename} is missing; deploy/deps.sh lint installs it", file=sys.stderr)
        return 1
    if failed:
        print(f"New code has findings of {', '.join(failed)}" + ("; make format formats C++" if "clang-format" in failed else ""))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
