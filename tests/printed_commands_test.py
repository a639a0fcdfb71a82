#!/usr/bin/env python3
"""The real patronusctl accepts every command that help texts, findings, errors and pages print.

The commands are taken from the sources' strings, so that those of rare findings count too. Whatever a string is joined with, such as a
node's name, is replaced by 1, and so is a placeholder such as NAME."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

ROOT = Path(__file__).resolve().parents[1]
PATRONUSCTL = os.environ.get("PATRONUSCTL") or str(ROOT / "build" / "patronusctl")
COMMANDS_MIN = 150
JOINED = "\u2423"

STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKENS = re.compile(rf"""//[^\n]*|/\*.*?\*/|R"(\w*)\((?P<raw>.*?)\)\1"|(?P<strings>{STRING}(?:\s*{STRING})*)|`(?P<template>[^`]*)`|"""
                    r"(?<!\w)'(?:[^'\\\n]|\\.)+'", re.DOTALL)
# A command ends with the clause, or where the sentence goes on.
END = re.compile(r"""[,;.:]?(?:\n|`|$)|[,;.:)]\s|\)|\s[(<>|&#\[]|\s\s|"""
                 r"\s(?:and|or|to|for|on|in|if|with|as|at|after|before|when|first|again|instead|"
                 r"there|until|once|from|can|does|is|has|shows|lists|prints|creates|writes|uses|reports|runs)\b(?!-)")


def texts_of(path: Path) -> Iterator[tuple[int, str]]:
    source = path.read_text()
    for found in TOKENS.finditer(source):
        line = source.count("\n", 0, found.start()) + 1
        if found["strings"]:
            text = "".join(part[1:-1] for part in re.findall(STRING, found["strings"])).replace("\\n", "\n").replace('\\"', '"')
            yield line, text + (JOINED if source[found.end():].lstrip().startswith("+") else "")
        elif found["raw"] or found["template"]:
            yield line, re.sub(r"\$\{(?:[^{}]|\{[^{}]*\})*\}|\$\{.*", JOINED, found["raw"] or found["template"], flags=re.DOTALL)


def commands_in(text: str, verbs: set[str]) -> Iterator[str]:
    """Without a verb, "patronusctl" is only the program's name."""
    for found in re.finditer(r"(?<![\w/-])patronusctl (?=([a-z-]+))", text.replace("\\\n", " ")):
        rest = found.string[found.end():]
        end = END.search(rest)
        if found[1] in verbs or re.search(r"(^|run:? |with |`)$", found.string[:found.start()]) and not END.match(" " + rest):
            yield rest[:end.start() if end else None]


def refusal(command: str, is_only_named: bool) -> str:
    if command.count("'") % 2 or command.count('"') % 2:
        command = re.sub("['\"]", "", command)
    words = [re.sub(rf"^(?!GET$)[A-Z_.]+$|{JOINED}", "1", word) for word in shlex.split(command)]
    # What is joined to the end may be options, or several words.
    forms = [words] + ([shlex.split(command.rstrip(JOINED).replace(JOINED, "1"))] if command.endswith(JOINED) else [])
    whys = [subprocess.run([PATRONUSCTL, "__parse", *form], capture_output=True, text=True, check=False).stderr.strip() for form in forms]
    excuses = ["is required|requires a command"] if is_only_named or command.endswith(JOINED) else []
    # Nothing can stand in for a word that is chosen from a list.
    excuses += ["'1'.*expected one of|not expected: 1;"] if JOINED in command else []
    return "" if any(not why or any(re.search(excuse, why) for excuse in excuses) for why in whys) else whys[0]


def main() -> int:
    verbs = {line.split("\t")[0] for line in subprocess.check_output([PATRONUSCTL, "__complete", ""], text=True).splitlines()}
    places: dict[tuple[str, bool], str] = {}
    for path in sorted(one for one in (ROOT / "io").rglob("*") if one.suffix in (".h", ".cpp", ".js")):
        for line, text in texts_of(path):
            # doctor and the dashboard add the CA's directory to the commands of findings.
            text = re.sub(r"(?<=patronusctl tls )\w+", r"\g<0> --dir DIR", text) if "findings" in path.parts else text
            for command in commands_in(text, verbs):
                # In "a token from patronusctl token add", nobody is told to run it.
                is_suggested = re.search(rf"(^|\n *|: |\b(run|with) `?)patronusctl {re.escape(command)}", text, re.IGNORECASE)
                # Pages complete the name of a group of commands themselves.
                is_suggested = None if command in ("app", "balancer certificate") else is_suggested
                places.setdefault((command, not is_suggested), f"{path.relative_to(ROOT)}:{line}")
    with ThreadPoolExecutor(2) as pool:
        whys = list(pool.map(lambda one: refusal(*one), places))
    faults = [f"{place}: patronusctl {command}: {why}" for ((command, _), place), why in zip(places.items(), whys) if why]
    print("\n".join(faults) or f"patronusctl accepts all {len(places)} printed commands")
    return 1 if faults or len(places) < COMMANDS_MIN else 0


if __name__ == "__main__":
    sys.exit(main())
