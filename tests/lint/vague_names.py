"""Finds C++ variables and parameters whose names say nothing, or aren't the terms that others use."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Iterator

INSTEAD = {"one": "the thing's name", "given": "options, or the thing's name", "wanted": "request or desired",
           "wish": "options", "asked": "request or context", "question": "request", "patience": "timeout",
           "place": "position or path", "words": "arguments", "shown": "formatted or visible", "survey": "scan",
           "mistake": "error"}
TOKEN = re.compile(r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\d[\w'.]*|'(?:\\.|[^'\\\n])+'|\w+|\S""", re.DOTALL)
AFTER_TYPE = re.compile(r"(?:\w|[^\s=>-]>+|[\w>][&*]+|\.\.\.)\s+\Z")
AFTER_KEYWORD = re.compile(r"\b(?:return|else|throw|delete|case|do)\s+\Z")
IN_BINDING = re.compile(r"auto&* \[[\w, ]*\Z")
IN_CAPTURE = re.compile(r"(?<![\w\])])\[[^\[\];]*\Z")
OPENS_TYPE = re.compile(r"\b(?:struct|class|namespace)\b[^;{}()]*\Z")


def vague_declarations(text: str) -> Iterator[re.Match[str]]:
    """Members and functions don't count: exempt files may use them."""
    code = TOKEN.sub(lambda token: " " * len(token[0]) if token[0][:2] in ("//", "/*") or '"' in token[0] else token[0], text)
    is_local = [False]
    for token in TOKEN.finditer(code):
        if token[0] not in INSTEAD and token[0] not in "({})":
            continue
        before = code[max(0, token.start() - 300):token.start()]
        if token[0] in ("(", "{"):
            is_local.append(token[0] == "(" or not OPENS_TYPE.search(before))
        elif token[0] in (")", "}"):
            del is_local[max(1, len(is_local) - 1):]
        elif is_local[-1] and not code.startswith("::", token.end()):
            is_captured = code.startswith(" = ", token.end()) and IN_CAPTURE.search(before)
            is_typed = AFTER_TYPE.search(before) and not AFTER_KEYWORD.search(before)
            if is_typed or is_captured or IN_BINDING.search(before):
                yield token


def has_clear_names(root: Path, names: list[str]) -> bool:
    findings = []
    for name in names:
        text = (root / name).read_text()
        if re.search(rf"\b(?:{'|'.join(INSTEAD)})\b", text):
            findings += [(name, text.count("\n", 0, found.start()) + 1, found[0]) for found in vague_declarations(text)]
    for name, line, word in findings:
        print(f"{name}:{line}: '{word}' is too vague as a name; use {INSTEAD[word]}")
    return not findings
