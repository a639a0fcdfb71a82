#!/usr/bin/python3
"""run.py FILE [ARGUMENT...] runs a script of these folders, which can then import the modules of all of them by their bare names."""

import os
import runpy
import sys
from pathlib import Path

if len(sys.argv) < 2 or not Path(sys.argv[1]).is_file():
    sys.exit(__doc__)
# The folders replace this directory in the path, so none of them is taken for a package. PYTHONPATH would also reach the programs that
# tests start, and Patroni would import our patroni.py.
sys.path[:1] = sorted({str(path.parent) for path in Path(__file__).resolve().parent.glob("*/*.py")})
# deploy/deps.sh unpacks servers there.
os.environ["PATH"] += f":{Path(__file__).resolve().parents[2]}/build-tools/bin"
# Many containers set PYTHONDONTWRITEBYTECODE. Each case is a process of its own, and would then compile the harness again.
sys.dont_write_bytecode = False
del sys.argv[0]
runpy.run_path(str(Path(sys.argv[0]).resolve()), run_name="__main__")
