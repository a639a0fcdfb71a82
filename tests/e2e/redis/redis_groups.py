"""Consumer groups in the comparison with Redis: their commands for redis_grammar.py, and what may differ in their replies."""

from __future__ import annotations

from typing import Iterator

from redis_wire import Reply, Words

# An entry is idle for no time or for hours, so no reply depends on the speed of the test.
GROUP_FORMS = """
9 xadd $X $new_id $member $value
xadd $X maxlen $count $new_id $member $value
2 xdel $X {$id}
(xtrim $X minid $id|xsetid $X $id [entriesadded $count] [maxdeletedid $id])
4 xgroup create $X $group (0|0|$|$id) [mkstream] [entriesread ($count|-1)]
xgroup setid $X $group (0|-|+|$|$id) [entriesread ($count|-1)]
(xgroup destroy $X $group|xgroup (createconsumer|delconsumer) $X $group $consumer|xgroup delconsumer $X $group $consumer)
8 xreadgroup group $group $consumer [count $count] [block 1] [(noack|count 2)] streams ($X $start|$X $start|$X $X $start $start)
3 xack $X $group {$id}
3 xpending $X $group [[idle $idle_min] $id_bound $id_bound $count [$consumer]]
xpending $X $group - + 99 [$consumer]
4 xclaim $X $group $consumer $idle_min {$id} [(idle $idle|time $count)] [retrycount $index] [force] [justid] [lastid $id]
3 xautoclaim $X $group $consumer $idle_min (0|$id_bound) [count $count] [justid]
5 (xinfo groups $X|xinfo groups $X|xinfo consumers $X $group|xinfo stream $X [full [count $count]])
(xlen $X|(xrange|xrevrange) $X $id_bound $id_bound|xread streams $X $id|(copy $X $X replace|rename $X $X|type $K))
eval $group_script 1 $X $group $consumer
"""
GROUP_WORDS = {
    "group": (b"g", b"g", b"g", b"g", b"gg", b""),
    "consumer": (b"a", b"a", b"b", b"ab", b"", b"\xff\r\n"),
    "start": (b">", b">", b">", b"0", b"7"),
    "idle": (b"0", b"20000000", b"-5"),
    "idle_min": (b"0", b"0", b"10000000", b"-1"),
    "group_script": (
        b"return redis.pcall('xreadgroup', 'group', ARGV[1], ARGV[2], 'count', 1, 'streams', KEYS[1], '>')",
        b"return redis.pcall('xreadgroup', 'noack', 'group', ARGV[1], ARGV[2], 'block', 1, 'streams', KEYS[1], '>')",
        b"local ids = redis.pcall('xautoclaim', KEYS[1], ARGV[1], ARGV[2], 0, 0, 'count', 1, 'justid')[2] "
        b"return ids and ids[1] and redis.call('xack', KEYS[1], ARGV[1], ids[1])"),
}
TIME_ERROR_MS = 60_000  # the servers don't run a command at the same moment


def changes_only_groups(words: Words) -> bool:
    """In Redis, such a command doesn't count as a change of a watched key."""
    return words[0] in b"xgroup xreadgroup xack xclaim xautoclaim xsetid".split() or bool(set(words) & set(GROUP_WORDS["group_script"]))


def is_promised_for_groups(words: Words) -> bool:
    """False if the reply depends on milliseconds, or on the memory that Redis can get."""
    if words[0] == b"xpending":
        return not (words[3:4] == [b"idle"] and is_brief(words[4:5]))
    if words[0] in (b"xclaim", b"xautoclaim"):
        return not is_brief(words[4:5]) and b"4294967296" not in words
    return True


def is_brief(words: Words) -> bool:
    return any(word.isdigit() and 0 < int(word) < TIME_ERROR_MS for word in words)


def parts(reply: Reply, name: bytes = b"") -> Iterator[tuple[Reply, bool]]:
    """All that is in a reply, each with whether it is a time. `name` is the word before the reply, or before its list."""
    if not isinstance(reply.value, list):
        yield reply, reply.kind == ":" and name in (b"idle", b"inactive", b"seen-time", b"active-time")
        return
    yield Reply(reply.kind, len(reply.value)), False
    is_pending_entry = [part.kind for part in reply.value] in (["$", "$", ":", ":"], ["$", ":", ":"])
    for at, part in enumerate(reply.value):
        before = reply.value[at - 1].value if at > 0 and reply.value[at - 1].kind == "$" else b""
        yield from parts(part, b"idle" if is_pending_entry and at == len(reply.value) - 2 else before)


def agree_but_for_times(ours: Reply, theirs: Reply) -> bool:
    mine, other = list(parts(ours)), list(parts(theirs))
    return len(mine) == len(other) and all(
        a == b or (is_time and b.kind == ":" and abs(int(a.value) - int(b.value)) <= TIME_ERROR_MS)
        for (a, is_time), (b, _) in zip(mine, other))
