#!/usr/bin/env python3
"""Every route, method and command has a case in `make bench-neighbours`, which shows whether its work is counted, and in
`make bench-wide`, which times it."""

import importlib
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "bench"))

# The end-to-end tests keep that file complete.
offered = set(re.findall(r"^(?:[A-Z]+|grpc|redis) [^ :\n]+$", (ROOT / "tests/fixtures/surface.txt").read_text(), re.MULTILINE))
measured = {name for subject in importlib.import_module("sharing.work_ratios").SUBJECTS for name in subject.names()}
if offered != measured:
    sys.exit(f"bench/sharing/work_of_*.py lack cases for {sorted(offered - measured)}, "
             f"and have needless ones for {sorted(measured - offered)}")
if untimed := {name for name in offered if name.startswith("redis ")} - importlib.import_module("sweeps.redis_shapes").names():
    sys.exit(f"bench/sweeps/redis_shapes.py lacks cases for {sorted(untimed)}")
print(f"all {len(offered)} have a case")
