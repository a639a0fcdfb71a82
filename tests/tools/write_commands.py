#!/usr/bin/env python3
"""write_commands.py PROGRAMS DIRECTORY writes commands.md of the manual's reference, from what the programs' --help says.
With --check after it, the exit code is 1 if the page in the directory differs."""

from __future__ import annotations

import re
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import Iterator

INTRODUCTION = """# All commands

<!-- make surface writes this page from the programs' --help. -->

This page lists every command of `patronusctl` with its options, and the options of `patronusd`. `--help` after a command
prints the same text. A value after `=`, or in square brackets at the end of a meaning, is the default.
[Operating a cluster](operating.md) explains how `patronusctl` finds a cluster and logs in.
"""
# CLI11 begins a description in this column, or in the next line if the name is too long.
DESCRIPTION_COLUMN = 30
# A long name may happen to have a blank just before that column.
REST_OF_NAME = re.compile(r"\S (?:[A-Z]{3}|Needs:|Excludes:|\(Env:|in \[|[-\[.]|\d+\])")
# A heading of --help, such as "Options:". The entries below it are indented.
HEADING = re.compile(r"^(\S.*):\n(?=  )", re.MULTILINE)


def escaped(text: str) -> str:
    """The text on one line, so that Markdown shows it as it is. Options become code."""
    pieces = re.split(r"((?<![\w-])--[a-z][a-z0-9-]*)", " ".join(text.split()))
    return "".join(f"`{piece}`" if i % 2 else re.sub(r"[\\`*<|~]|(?<!\w)_|\](?=\()", r"\\\g<0>", piece) for i, piece in enumerate(pieces))


def paragraphs(description: str) -> Iterator[str]:
    """An indented paragraph has examples. --help may have wrapped their lines."""
    for paragraph in description.rstrip().split("\n\n"):
        if paragraph.startswith("  "):
            yield "\n```text\n" + textwrap.dedent(re.sub(r"\n(?! )", " ", paragraph)) + "\n```\n"
        else:
            yield f"\n{escaped(paragraph)}\n"


def entries(section: str) -> Iterator[tuple[str, str]]:
    """The name and the description of each option or verb."""
    for entry in re.findall(r"^  \S.*(?:\n   .*)*", section, re.MULTILINE):
        line = entry.splitlines()[0]
        is_beside_name = line[:DESCRIPTION_COLUMN].endswith(" ") and not REST_OF_NAME.match(line, DESCRIPTION_COLUMN - 2)
        end = min(len(line), DESCRIPTION_COLUMN) if is_beside_name else len(line)
        yield entry[:end].strip(), entry[end:]


def option_row(name: str, description: str) -> str:
    form, *relations = re.split(r" (Needs|Excludes): ", name)
    notes = ["required"] if " REQUIRED" in form else []
    notes += [f"also `{variable}`" for variable in re.findall(r"\(Env:(\w+)\)", form)]
    # CLI11 orders these options by their addresses in memory.
    notes += [f"{kind.lower()} {', '.join(f'`{other}`' for other in sorted(others.split()))}"
              for kind, others in zip(relations[::2], relations[1::2])]
    form = re.sub(r" REQUIRED| \(Env:\w+\)|:U?INT(?= in )", "", form).replace("|", "\\|")
    meaning = escaped(description) + (f" ({'; '.join(notes)})" if notes else "")
    return f"| `{form}` | {meaning.strip()} |\n"


def sections(program: Path, *verbs: str) -> Iterator[str]:
    """Describes a command, and then the commands below it."""
    option = "--help-all" if program.name == "patronusctl" and not verbs else "--help"
    text = subprocess.run([program, *verbs, option], env={"LC_ALL": "C"}, capture_output=True, text=True, check=True).stdout
    top, *parts = HEADING.split(text)
    about, _, usage = top.partition("Usage: ")
    command = " ".join((program.name, *verbs))
    yield f"\n{'#' * max(2, len(verbs) + 1)} {command}\n"
    yield from paragraphs(about)
    rows = ""
    below = []
    for heading, section in zip(parts[::2], parts[1::2]):
        for name, description in entries(section):
            if heading == "Subcommands":
                below.append((name, re.split(r"\n +\n", description)[0]))
            # The page of settings has the options that are settings.
            elif not name.startswith("-h,") and not (program.name == "patronusd" and "[PATRONUS_" in description):
                rows += option_row(name, description)
    if not below:
        yield f"\n```text\n{command}{usage.splitlines()[0].partition(command)[2]}\n```\n"
    if rows:
        yield f"\n| {'option of every command' if below and not verbs else 'argument'} | meaning |\n| --- | --- |\n{rows}"
    if below:
        yield "\n| command | purpose |\n| --- | --- |\n"
        yield from (f"| [{name}](#{command.replace(' ', '-')}-{name}) | {escaped(description)} |\n" for name, description in below)
    for name, _ in below:
        yield from sections(program, *verbs, name)


def page(programs: Path) -> str:
    return "".join((INTRODUCTION, *sections(programs / "patronusctl"), *sections(programs / "patronusd"),
                    "\nEvery [setting of a node](settings.md#settings-of-a-node) is an option too: "
                    "`PATRONUS_DATA_DIR` is `--data-dir`, for example.\n"))


def main(arguments: list[str]) -> int:
    if len(arguments) < 2 or arguments[2:] not in ([], ["--check"]):
        print(__doc__, file=sys.stderr)
        return 2
    path, text = Path(arguments[1]) / "commands.md", page(Path(arguments[0]).resolve())
    if leaked := re.findall(r".*\bnull\b.*", text.replace("/dev/null", "")):
        print("the help shows text that is meant for the HTTP API:", *leaked, sep="\n", file=sys.stderr)
        return 1
    if not arguments[2:]:
        path.write_text(text)
    elif not path.exists() or path.read_text() != text:
        print(f"{path} is out of date; run make surface", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
