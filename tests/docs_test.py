#!/usr/bin/env python3
"""Checks the project's pages: links, headings and paths exist, README.md and ARCHITECTURE.md are short, every setting and
metric is described, and the real patronusctl knows every command. Files that comments in the code name must exist too.
The manual's index lists every page, and no command in the manual causes a failure. Its first three parts are short, and only the
pages on upgrades tell of earlier releases."""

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
README_LINES_MAX = 150
ARCHITECTURE_WORDS_MAX = 3_500
MANUAL = ROOT / "deploy/docs"
INTRODUCTION = ("start", "guides", "concepts")
INTRODUCTION_WORDS_MAX = 15_000
PAGES_WITH_HISTORY = ("guides/upgrade.md", "reference/upgrades.md", "reference/cluster-versions.md")

FENCE = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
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
COMMANDS = re.compile(r"^ *```sh[^\n]*\n(.*?)^ *```$|^ *```.*?^ *```$|^((?: {4}[^\n]*\n)+)", re.MULTILINE | re.DOTALL)
# Steps that cause a failure belong in tests/e2e/deploy/test_procedures.py: an operator may paste any command of the manual.
CAUSES_FAILURE = re.compile(r"(?<![\w/.-])(?:dd|kill|pkill|killall|blackhole|iptables|nft|truncate|fallocate)(?![\w/.-])")
RELEASE = re.compile(r"(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)")
# An abbreviated commit hash has seven digits and letters. Ids in examples are longer, or parts of longer words.
COMMIT = re.compile(r"(?<![\w.-])(?=[a-f]*\d)(?=\d*[a-f])(?:[0-9a-f]{7}|[0-9a-f]{40})(?![\w-])")
# Not the versions of other things: "version 2 of the PROXY protocol", "version 1.35".
CLUSTER_VERSION = re.compile(r"\bversions?\s+\d\b(?!\.\d|\s+of\b)", re.IGNORECASE)
# The tour of the local cluster kills a node, which make run starts again.
KILLS_LOCAL_NODE = re.compile(r'kill -9 "\$\(cat \.run/\w+\.pid\)"')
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
    return page.is_relative_to(MANUAL) or page == ROOT / "deploy/README.md"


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
    call: list[str] | None = None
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
        if call and (why := refusal(call)) and "required" not in why and "requires a command" not in why:
            yield f"names the command {code}: {why}"


def size_faults() -> Iterator[str]:
    lines = len((ROOT / "README.md").read_text().splitlines())
    if lines > README_LINES_MAX:
        yield f"README.md has {lines} lines; at most {README_LINES_MAX} are allowed"
    words = len((ROOT / "ARCHITECTURE.md").read_text().split())
    if words > ARCHITECTURE_WORDS_MAX:
        yield f"ARCHITECTURE.md has {words} words; at most {ARCHITECTURE_WORDS_MAX} are allowed"
    words = sum(len(page.read_text().split()) for part in INTRODUCTION for page in (MANUAL / part).glob("*.md"))
    if words > INTRODUCTION_WORDS_MAX:
        yield f"the manual's parts {', '.join(INTRODUCTION)} have {words} words; at most {INTRODUCTION_WORDS_MAX} are allowed"


def earlier_releases(text: str) -> Iterator[re.Match[str]]:
    """The numbers in the text that CHANGELOG.md has in its headings, except for the present release."""
    present = re.findall(r"^project.*VERSION ([\d.]+)", (ROOT / "CMakeLists.txt").read_text(), re.MULTILINE)
    headings = "\n".join(HEADING.findall((ROOT / "CHANGELOG.md").read_text()))
    earlier = set(RELEASE.findall(headings)) - set(present)
    return (found for found in RELEASE.finditer(text) if found[0] in earlier)


def history_faults() -> Iterator[str]:
    """The operator of a new cluster has no use for history. A program's output in a fenced block may show the cluster version."""
    for page in (ROOT / "README.md", ROOT / "deploy/README.md", *sorted(MANUAL.rglob("*.md"))):
        if any(page == MANUAL / name for name in PAGES_WITH_HISTORY):
            continue
        text = page.read_text()
        prose = FENCE.sub(lambda block: "\n" * block[0].count("\n"), text)
        for what, matches in (("an earlier release", earlier_releases(text)), ("a commit", COMMIT.finditer(text)),
                              ("a cluster version", CLUSTER_VERSION.finditer(prose))):
            for found in matches:
                line = found.string.count("\n", 0, found.start()) + 1
                yield f"{page.relative_to(ROOT)}:{line} names {what} ({' '.join(found[0].split())}); move that to reference/upgrades.md"


def missing_descriptions() -> Iterator[str]:
    reference = ROOT / "deploy/docs/reference"
    settings = re.findall(r"^\| `PATRONUS_(\w+)`", (reference / "settings.md").read_text(), re.MULTILINE)
    metrics = re.findall(r"^metric (\w+)$", (ROOT / "tests/fixtures/surface.txt").read_text(), re.MULTILINE)
    for page, names in (("configuration.md", [f"PATRONUS_{name}" for name in settings]), ("metrics.md", metrics)):
        described = set(CODE.findall((reference / page).read_text()))
        if not names:
            yield f"found nothing that deploy/docs/reference/{page} should describe"
        yield from (f"deploy/docs/reference/{page} does not describe {name}" for name in names if name not in described)


def manual_faults() -> Iterator[str]:
    index = ROOT / "deploy/docs/README.md"
    listed = LINK.findall(index.read_text())
    for page in sorted(index.parent.glob("*/*.md")):
        if (name := str(page.relative_to(index.parent))) not in listed:
            yield f"deploy/docs/README.md does not list {name}"
    for page in (ROOT / "README.md", ROOT / "bench/README.md", *sorted((ROOT / "deploy").rglob("*.md"))):
        for found in COMMANDS.finditer(page.read_text()):
            for command in CAUSES_FAILURE.findall(HASH_COMMENT.sub("", KILLS_LOCAL_NODE.sub("", found[1] or found[2] or ""))):
                yield f"{page.relative_to(ROOT)} has the command {command}, which causes a failure"


def dashboard_link_faults() -> Iterator[str]:
    for script in sorted((ROOT / "io/services/web/pages").rglob("*.js")):
        for name, heading in re.findall(r'"((?:start|guides|concepts|reference)/[\w-]+)(?:#([\w-]+))?"', script.read_text()):
            page = MANUAL / f"{name}.md"
            if not page.exists() or heading and heading not in anchors(page.read_text()):
                yield f"{script.relative_to(ROOT)} links to {name}#{heading}, which the manual doesn't have"


def main() -> int:
    pages = [*ROOT.glob("*.md"), *(page for folder in FOLDERS for page in (ROOT / folder).rglob("*.md"))]
    faults = [*size_faults(), *missing_descriptions(), *comment_faults(), *manual_faults(), *history_faults(), *dashboard_link_faults()]
    for page in sorted(pages):
        text = FENCE.sub("", page.read_text())
        faults += [f"{page.relative_to(ROOT)} {fault}" for fault in (*link_faults(page, text), *name_faults(page, text))]
        faults += [f"{page.relative_to(ROOT)} {fault}" for fault in command_faults(page.read_text())]
    print("\n".join(faults) or f"{len(pages)} pages are correct")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
