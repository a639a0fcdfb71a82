"""The part of redis_grammar.py for bitmaps, long strings and HyperLogLog."""

from __future__ import annotations

import random
from typing import Callable

# $B is a key that is mostly a bitmap of several parts, and $P one that is mostly a HyperLogLog. The key "broken" is a HyperLogLog
# with changed bytes. It gets one element at a time, since Redis keeps the earlier elements of a PFADD that fails.
BIT_FORMS = """
(set $S $value [ex $seconds]|del $S|rpush $L $member|type $K|(ttl|persist) ($B|$P)|expire ($B|$P) $seconds|eval $script 2 $B $S a 1)
4 setbit ($B|$B|$S) $offset (0|1|1)
(getbit $B $offset|get $B|strlen $B|getex $B [persist]|getrange $B $position $position|mget $B $S|incr $B|getdel $B)
2 (setrange $B $byte ($value|$filling)|append $B ($value|$filling)|set $B $filling [get]|(copy|rename) $B $B)
2 bitcount ($B|$B|$S) [$position $position [(byte|bit)]]
2 bitpos ($B|$B|$S) (0|1) [$position [$position [(byte|bit)]]]
2 bitop ((and|or|xor) $B {($B|$B|$S)}|not $B ($B|$S))
4 bitfield ($B|$S) {[overflow (wrap|sat|sat|fail)] (get $field $place|(set|incrby) $field $place $operand)}
bitfield_ro $B [{get $field $place}] [[[set u8 0 1]]]
3 pfadd $P [({$member}|<$element>|<$element $element $element>)]
2 pfcount ($P|{$P})
(pfmerge {$P}|pfmerge $P $P $P|get $P|del $P|pfdebug (encoding|decode|decode|todense|getreg) $P)
2 (copy p0 broken replace|setbit broken $offset (0|1)|append broken $value|pfadd broken $element|pfcount broken [$P]|pfmerge $P broken)
"""
# A huge offset would fill Redis's memory.
BIT_SIZED = frozenset(b"setbit bitfield".split())
PART = 2000  # bytes of a long string


def bit_words(dice: random.Random) -> dict[str, Callable[[], bytes]]:
    pick, between = dice.choice, dice.randint

    def near_an_edge(bits: int) -> int:
        """A byte or bit near the beginning of a part."""
        return max(pick((0, 0, 1, 2, 3, 7)) * PART * bits + between(-3 * bits, 4 * bits), 0)

    def operand() -> int:
        return max(min(pick((1, -1)) * 2 ** pick((0, 2, 7, 8, 16, 62, 63, 63)) + between(-2, 2), 2**63 - 1), -2**63)

    return {
        "byte": lambda: b"%d" % near_an_edge(1),
        "offset": lambda: b"%d" % near_an_edge(8),
        "position": lambda: b"%d" % (near_an_edge(pick((1, 8))) * pick((1, 1, -1))),
        "filling": lambda: pick((b"\xff", b"\xff", b"\x00", b"\x5a")) * near_an_edge(1),
        "field": lambda: pick(b"u1 u8 u8 u13 u63 i1 i8 i8 i17 i63 i64 i64 u64".split()),
        "place": lambda: pick((b"0", b"#%d" % between(0, 3), b"%d" % near_an_edge(8))),
        "operand": lambda: b"%d" % operand(),
        "element": lambda: b"%x" % dice.getrandbits(pick((8, 30, 90))),
    }
