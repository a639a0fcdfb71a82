#!/usr/bin/env python3
"""stripped_test.py PROGRAM...: what production runs has no trace of test hooks, so no protection can be taken out and no rare turn
made common. With --development first, the programs may read hooks, but have no code that sets one."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
SETTER = r"8TestHookI\w+3setE"  # the symbol of TestHook::set()
MARK = "this program has test hooks"  # core/base/test_hook.cpp


def names_in(source: str, pattern: str) -> list[str]:
    names = re.findall(pattern, (ROOT / source).read_text(), re.MULTILINE)
    if len(names) < 20:
        sys.exit(f"{source} lists no names any more")
    return names


def main() -> int:
    # The development build compares the active mutant's name with these.
    mutants = [] if "--development" in sys.argv else [name + "\0" for name in names_in("sim/hooks/mutants.cpp", r'^ +"(k\w+)",')]
    names = mutants + names_in("sim/hooks/rare_turn_names.cpp", r'"([a-z]+(?:-[a-z]+)+)"') + [SETTER]
    programs = [path for path in sys.argv[1:] if path != "--development"]
    if programs == sys.argv[1:]:
        names.append(MARK)
    simulator = (ROOT / "build-dev/patronus-sim").read_bytes()
    faults = [f"{name} is not in the simulator, so that its absence elsewhere would show nothing"
              for name in names if not re.search(name.encode(), simulator)]
    for path in programs:
        content = pathlib.Path(path).read_bytes()
        faults += [f"{name} is in {path}" for name in names if re.search(name.encode(), content)]
    print("\n".join(faults) or f"none of {len(names)} names is in {programs}")
    return 1 if faults or not programs else 0


if __name__ == "__main__":
    sys.exit(main())
