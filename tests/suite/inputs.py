"""The files on which each kind of test depends, as regular expressions for the beginning of their names. A result counts until one
of those files changes. Where in doubt, a file is an input."""

from __future__ import annotations

import re
from functools import cache

from scripts import modules_of, text_of

CODE = r"(?!.*\.md$)"
BUILD = r"CMake|Makefile$|deploy/(build\.sh|cached_clang\.sh|deps)|tests/unsanitized\.txt|fuzz/uncounted\.txt"
PRODUCT = rf"{BUILD}|{CODE}(core|io)/"
SIMULATOR = rf"(?!io/programs/(agents|patronusctl)/)({PRODUCT})|{CODE}sim/"
FUZZERS = rf"{SIMULATOR}|fuzz/|tests/.*\.h$"
# What the tests of patronusctl, the containers and the packages may read beside the scripts that they import.
BESIDE_SCRIPTS = rf"{CODE}(deploy|sim/hooks|tests/(?!e2e/\w+/\w+\.py$|suite/|lint/|.*(_test\.cpp|\.h)$))|LICENSE|\.dockerignore"


def of_unit_tests(folder: str) -> str:
    """The folder is that of one program, such as core/raft."""
    code = rf"{PRODUCT}|{CODE}(sim|deploy)/" if folder == "io/programs" else SIMULATOR
    return rf"{code}|tests/({folder}/|CMakeLists|fixtures/|arm64/|.*\.h$)"


@cache
def of_script(module: str) -> str:
    modules = modules_of(module)
    reads_pages = any(re.search(r'\.md"|docs["/]|deploy/site|\.deb"', text_of(name)) for name in modules)
    return rf"{PRODUCT}|{BESIDE_SCRIPTS}|tests/e2e/\w+/({'|'.join(modules)})\.py$" + (r"|.*\.md$" if reads_pages else "")
