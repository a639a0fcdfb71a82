"""make_logs.py PROGRAM FOLDER lets write-logs record its logs in that folder, with Redis commands from the tests' grammar. The same
code always gives the same files."""

from __future__ import annotations

import random
import subprocess
import sys

from redis_grammar import Grammar
from redis_grammar_bits import BIT_FORMS
from redis_groups import GROUP_FORMS

COMMANDS = 8000


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def packed_commands() -> bytes:
    dice = random.Random(1)
    grammars = [Grammar(1), Grammar(2, GROUP_FORMS), Grammar(3, BIT_FORMS)]
    for grammar in grammars:
        # The clocks of a log begin at 0, and keys should expire in it.
        grammar.words |= {"seconds": lambda: b"%d" % dice.randint(-1, 100), "ms": lambda: b"%d" % dice.randint(-1, 100_000),
                          "at": lambda: b"%d" % dice.randint(1, 1500), "ms_at": lambda: b"%d" % dice.randint(1, 1_500_000)}
    packed = bytearray()
    for grammar in dice.choices(grammars, (7, 2, 1), k=COMMANDS):
        words = grammar.command()
        if dice.randrange(10) == 0:
            words = grammar.spoiled(words)
        packed += varint(len(words)) + b"".join(varint(len(word)) + word for word in words)
    return bytes(packed)


if __name__ == "__main__":
    subprocess.run(sys.argv[1:], input=packed_commands(), check=True) if len(sys.argv) == 3 else sys.exit(__doc__)
