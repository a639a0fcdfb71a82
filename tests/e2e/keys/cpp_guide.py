"""The program of the manual's guide to the C++ library."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from cluster import ROOT

PAGE = ROOT / "deploy/docs/guides/use-the-cpp-library.md"


def run(*command: object) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False, timeout=1200)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def build_program(folder: Path, *options: str, find_library: str = "") -> Path:
    """`find_library` replaces the guide's find_package()."""
    blocks = dict(re.findall(r"^```(cpp|cmake)\n(.*?)^```$", PAGE.read_text(), re.MULTILINE | re.DOTALL))
    (folder / "sessions.cpp").write_text(blocks["cpp"])
    (folder / "CMakeLists.txt").write_text(re.sub(r"find_package.*", lambda found: find_library or found[0], blocks["cmake"]))
    run("cmake", "-S", folder, "-B", folder / "build", *options)
    run("cmake", "--build", folder / "build")
    return folder / "build/sessions"
