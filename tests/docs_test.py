#!/usr/bin/env python3
"""Checks the project's pages: links, headings and paths exist, README.md and ARCHITECTURE.md are short, every setting and HTTP
route is described, and the real patronusctl knows every command. Files that comments in the code name must exist too.
The manual's index lists every page, and no command in the manual causes a failure."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Iterator

ROOT = Path(__file__).resolve().parents[1]
FOLDERS = ("core", "io", "sim", "tests", "deploy", "bench", "fuzz")
README_LINES_MAX = 120
ARCHITECTURE_WORDS_MAX = 3_500

FENCE = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
LINK = re.compile(r"\[[^]]*\]\(([^)\s]+)\)")
CODE = re.compile(r"`([^`\n]+)`")
PATH = re.compile(rf"(?:{'|'.join(FOLDERS)})/[\w./*-]*")
SOURCE = re.compile(r"[\w/]+\.(?:h|cpp)")
UNIT_TEST = re.compile(r"\w+_test")
E2E_TEST = re.compile(r"test_\w+\.py")
# Comments, by the ending of the file's name. In Python also the texts between three quotes.
C_COMMENT = re.compile(r"(?:^|\s)//.*", re.MULTILINE)
HASH_COMMENT = re.compile(r"(?:^|\s)#.*", re.MULTILINE)
PYTHON_COMMENT = re.compile(r'(?:^|\s)#.*|"""[\s\S]*?"""')
COMMENTS = {".h": C_COMMENT, ".cpp": C_COMMENT, ".py": PYTHON_COMMENT, ".sh": HASH_COMMENT, ".cmake": HASH_COMMENT,
            ".txt": HASH_COMMENT}
# What is clearly a path of the project: one that begins with its folders, or the name of a source file or page.
NAMED_FILE = re.compile(rf"(?<![\w./*<>{{}}$-])(?:(?:{'|'.join(FOLDERS)})/[\w./*-]*[\w*/]|[\w-]+\.(?:h|cpp|py|md)\b(?![\w/(-]))")
# Commands are in fenced or indented blocks. A line may continue on the next one.
COMMANDS = re.compile(r"^```sh[^\n]*\n(.*?)^```$|^((?: {4}[^\n]*\n)+)", re.MULTILINE | re.DOTALL)
# Steps that cause a failure belong in tests/e2e/deploy/test_procedures.py: an operator may paste any command of the manual.
CAUSES_FAILURE = re.compile(r"(?<![\w/.-])(?:dd|kill|pkill|killall|blackhole|iptables|nft|truncate|fallocate)(?![\w/.-])")
PATRONUSCTL = Path(os.environ.get("PATRONUSCTL") or ROOT / "build" / "patronusctl")


def anchors(text: str) -> set[str]:
    """The headings as GitHub names them in links."""
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in HEADING.findall(text)}


def link_faults(page: Path, text: str) -> Iterator[str]:
    for link in LINK.findall(text):
        if re.match(r"\w+:", link):
            continue  # another site
        name, _, anchor = link.partition("#")
        target = (page.parent / name).resolve() if name else page
        if not target.exists():
            yield f"links to {link}, which does not exist"
        elif anchor and anchor not in anchors(FENCE.sub("", target.read_text())):
            yield f"links to {link}, but there is no such heading"
        elif is_packaged(page) and not is_packaged(target):
            yield f"links to {link}, which the Debian package does not install beside it"


def is_packaged(page: Path) -> bool:
    """As deploy/CMakeLists.txt installs them."""
    readmes = (ROOT / folder / "README.md" for folder in ("deploy", "deploy/kubernetes", "deploy/helm/patronus"))
    return page in readmes or page.is_relative_to(ROOT / "deploy/docs")


def name_faults(page: Path, text: str) -> Iterator[str]:
    for code in CODE.findall(text):
        if PATH.fullmatch(code):
            if not any(ROOT.glob(code.rstrip("/"))):
                yield f"names {code}, which does not exist"
        elif SOURCE.fullmatch(code) and not (page.parent / code).exists():
            yield f"names {code}, which does not exist beside it"
        elif UNIT_TEST.fullmatch(code) and not any((ROOT / "tests").rglob(f"{code}.*")):
            yield f"names the test {code}, which does not exist"
        elif E2E_TEST.fullmatch(code) and not any(ROOT.glob(f"tests/e2e/*/{code}")):
            yield f"names the test {code}, which does not exist"


def comment_faults() -> Iterator[str]:
    files = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*") if path.is_file()]
    names = {path.name for path in (*files, *ROOT.iterdir())}
    for path in sorted((*files, ROOT / "CMakeLists.txt")):
        if path.suffix not in COMMENTS or (path.suffix == ".txt" and path.name != "CMakeLists.txt"):
            continue
        text = path.read_text()
        for comment in COMMENTS[path.suffix].finditer(text):
            for named in NAMED_FILE.finditer(comment[0]):
                if named[0] not in names and not any(ROOT.glob(named[0].rstrip("/"))):
                    line = text.count("\n", 0, comment.start() + named.start()) + 1
                    yield f"{path.relative_to(ROOT)}:{line} names {named[0]}, which does not exist"


def calls_in(line: str) -> Iterator[list[str]]:
    """The arguments of each patronusctl in a line of shell."""
    words = shlex.shlex(line, posix=True, punctuation_chars=True)
    words.wordchars += "…$,:@%{}[]!^+"
    call = None
    for word in words:
        if set(word) <= set("();<>|&"):
            if call is not None:
                yield call
            call = None
        elif call is not None:
            call.append(word)
        elif word.split("/")[-1] == "patronusctl":
            call = []
    if call is not None:
        yield call


def refusal(call: list[str]) -> str:
    """Why patronusctl doesn't understand these arguments, if it doesn't."""
    done = subprocess.run([str(PATRONUSCTL), "__parse", *call], capture_output=True, text=True, check=False, timeout=30)
    return done.stderr.strip() if done.returncode else ""


def command_faults(text: str) -> Iterator[str]:
    for found in COMMANDS.finditer(text):
        for line in (found[1] or found[2] or "").replace("\\\n", " ").splitlines():
            for call in calls_in(line) if "patronusctl" in line else ():
                if call and call[-1] != "…" and (why := refusal(call)):
                    yield f"has the command patronusctl {shlex.join(call)}: {why}"
    for code in CODE.findall(FENCE.sub("", text)):
        # In a sentence, options that the command needs may be missing.
        call = shlex.split(code)[1:] if code.startswith("patronusctl ") else []
        if call and (why := refusal(call)) and "required" not in why and "needs" not in why:
            yield f"names the command {code}: {why}"


def size_faults() -> Iterator[str]:
    lines = len((ROOT / "README.md").read_text().splitlines())
    if lines > README_LINES_MAX:
        yield f"README.md has {lines} lines; at most {README_LINES_MAX} are allowed"
    words = len((ROOT / "ARCHITECTURE.md").read_text().split())
    if words > ARCHITECTURE_WORDS_MAX:
        yield f"ARCHITECTURE.md has {words} words; at most {ARCHITECTURE_WORDS_MAX} are allowed"


def missing_descriptions() -> Iterator[str]:
    reference = ROOT / "deploy/docs/reference"
    settings = re.findall(r"^\| `PATRONUS_(\w+)`", (reference / "settings.md").read_text(), re.MULTILINE)
    routes = sorted(set(re.findall(r"^### [A-Z]+ `(.*)`", (reference / "http-api.md").read_text(), re.MULTILINE)))
    for page, names in (("settings.md", [f"PATRONUS_{name}" for name in settings]), ("http-api.md", routes)):
        described = set(CODE.findall((ROOT / "deploy/docs" / page).read_text()))
        if not names:
            yield f"found nothing that deploy/docs/{page} should describe"
        yield from (f"deploy/docs/{page} does not describe {name}" for name in names if name not in described)


def manual_faults() -> Iterator[str]:
    index = ROOT / "deploy/README.md"
    listed = LINK.findall(index.read_text())
    for page in sorted((ROOT / "deploy/docs").glob("*.md")):
        if f"docs/{page.name}" not in listed:
            yield f"deploy/README.md does not list docs/{page.name}"
    for page in (ROOT / "README.md", ROOT / "bench/README.md", *sorted((ROOT / "deploy").rglob("*.md"))):
        for found in COMMANDS.finditer(page.read_text()):
            for command in CAUSES_FAILURE.findall(HASH_COMMENT.sub("", found[1] or found[2] or "")):
                yield f"{page.relative_to(ROOT)} has the command {command}, which causes a failure"


def main() -> int:
    pages = [*ROOT.glob("*.md"), *(page for folder in FOLDERS for page in (ROOT / folder).rglob("*.md"))]
    faults = [*size_faults(), *missing_descriptions(), *comment_faults(), *manual_faults()]
    for page in sorted(pages):
        text = FENCE.sub("", page.read_text())
        faults += [f"{page.relative_to(ROOT)} {fault}" for fault in (*link_faults(page, text), *name_faults(page, text))]
        faults += [f"{page.relative_to(ROOT)} {fault}" for fault in command_faults(page.read_text())]
    print("\n".join(faults) or f"{len(pages)} pages are correct")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
