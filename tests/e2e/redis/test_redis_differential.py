"""Random commands get the same replies from a node as from the current Redis and Valkey, and leave the same data.
Where those two disagree, either reply is right.
REDIS_COMMANDS says how many are sent in each version of the protocol, and REDIS_SEED which."""

from __future__ import annotations

import contextlib
import math
import os
import re
from decimal import Decimal
from typing import Callable, Iterator, Optional

from case import Case, main
from cluster import Cluster
from ports import Ports
from redis_grammar import Grammar
from redis_grammar_bits import BIT_FORMS
from redis_groups import GROUP_FORMS, agree_but_for_times, changes_only_groups, is_promised_for_groups
from redis_references import References, start_reference
from redis_wire import Reply, Wire, Words

COMMANDS = int(os.environ.get("REDIS_COMMANDS", "2500"))
SEED = int(os.environ.get("REDIS_SEED", "1"))
ROUND = 1250  # commands, after which the data are compared and deleted

UNORDERED = frozenset(b"keys smembers sdiff sinter sunion hkeys hvals".split())
PICKS = frozenset(b"spop srandmember hrandfield zrandmember randomkey".split())
SCANS = frozenset(b"scan hscan sscan zscan".split())
SUMS = frozenset(b"incrbyfloat hincrbyfloat".split())
BLOCKING = frozenset(b"blpop brpop brpoplpush blmove blmpop bzpopmin bzpopmax bzmpop xread xreadgroup".split())
# The error that is allowed in a time, in its unit: the servers don't run a command at the same moment.
TIMES = {b"ttl": 60, b"expiretime": 60, b"pttl": 60_000, b"pexpiretime": 60_000}
FIELD_TIMES = {b"h" + name: error for name, error in TIMES.items()}
CONTENTS = {b"string": b"get", b"hash": b"hgetall", b"set": b"smembers", b"list": b"lrange 0 -1",
            b"zset": b"zrange 0 -1 withscores", b"stream": b"xinfo stream full count 0"}


def pairs(flat: list[Reply]) -> list[tuple[Reply, Reply]]:
    return list(zip(flat[::2], flat[1::2]))


def without_tree(reply: Reply) -> Reply:
    if not isinstance(reply.value, list):
        return reply
    names = [b"", *(part.value if part.kind == "$" else b"" for part in reply.value)]
    return Reply(reply.kind, [Reply(":", b"0") if name in (b"radix-tree-keys", b"radix-tree-nodes") else part
                              for name, part in zip(names, reply.value)])


def without_fields_of_redis_8(reply: Reply) -> Reply:
    if not isinstance(reply.value, list):
        return reply
    later = {at for at, part in enumerate(reply.value) if part.kind == "$" and re.match(rb"idmp-|[pi]ids-|nacked-count", part.value or b"")}
    return Reply(reply.kind, [without_fields_of_redis_8(part) for at, part in enumerate(reply.value) if not later & {at, at - 1}])


def without_negative_zero(reply: Reply) -> Reply:
    if isinstance(reply.value, list):
        return Reply(reply.kind, [without_negative_zero(part) for part in reply.value])
    return Reply(reply.kind, b"0") if reply.value == b"-0" else reply


def with_shortest_scores(reply: Reply) -> Reply:
    """Redis writes 9.9e+21 as 9900000000000001000000, which is the same double."""
    if isinstance(reply.value, list):
        return Reply(reply.kind, [with_shortest_scores(part) for part in reply.value])
    if not re.fullmatch(rb"-?[1-9]\d{18,}0", reply.value or b""):
        return reply
    shortest = Decimal(repr(float(reply.value))).normalize()
    return Reply(reply.kind, format(shortest, "f" if shortest.as_tuple().exponent < 8 else "e").encode())


# The known differences, which the manual's redis-commands.md lists: the commands, and what makes Redis's reply that of Patronus. Besides,
# sums of fractions may differ in their last places (Pair.add), and the grammar has no DUMP, no trimming with ~, no key that
# can't be stored, no channel of more than 2,048 bytes and no expiry after ten years.
KNOWN: tuple[tuple[bytes, Callable[[Reply], Reply]], ...] = (
    (rb"b?z.*|eval", without_negative_zero),
    (rb"b?z.*", with_shortest_scores),
    (rb"xinfo", without_tree),
    (rb"xinfo", without_fields_of_redis_8),
    (rb"object", lambda reply: Reply(":", b"1") if reply.kind == ":" else reply),  # Redis shares small numbers
)


def as_patronus(words: Words, reply: Reply) -> Reply:
    for names, change in KNOWN:
        if re.fullmatch(names, words[0]):
            reply = change(reply)
    return reply


def agree(words: Words, ours: Reply, theirs: Reply) -> bool:
    name, theirs = words[0], as_patronus(words, theirs)
    if ours == theirs or ours.kind != theirs.kind or ours.kind == "-":
        return ours == theirs
    if name in TIMES:
        return min(int(ours.value), int(theirs.value)) >= 0 and abs(int(ours.value) - int(theirs.value)) <= TIMES[name]
    if name in FIELD_TIMES:
        return len(ours.value) == len(theirs.value) and all(agree([name[1:]], *both) for both in zip(ours.value, theirs.value))
    if name in (b"xinfo", b"xpending"):
        return agree_but_for_times(ours, theirs)
    if name == b"hgetall":
        return sorted(pairs(ours.value)) == sorted(pairs(theirs.value))
    return name in UNORDERED and sorted(ours.value) == sorted(theirs.value)


def shape(reply: Reply) -> object:
    if isinstance(reply.value, list):
        return reply.kind, [shape(part) for part in reply.value]
    return reply if reply.kind == "-" else (reply.kind, reply.value is None)


def texts(reply: Reply) -> list[bytes]:
    if isinstance(reply.value, list):
        return [text for part in reply.value for text in texts(part)]
    return [] if reply.value is None else [reply.value]


def shown(what: object) -> str:
    return re.sub(r"(long){2,}", "long…", repr(what))[:400]


class Pair:
    """A connection to each server."""

    def __init__(self, ours: Wire, theirs: References) -> None:
        self.ours, self.theirs = ours, theirs
        self.disagreements = 0  # between Redis and Valkey, after which their data may differ
        self.mismatches: list[str] = []
        self.succeeded: set[bytes] = set()

    def both(self, *words: bytes) -> tuple[Reply, Reply]:
        self.ours.send(words)
        theirs = self.theirs.ask(*words)
        if theirs.kind != "-":
            self.succeeded.add(words[0])
        return self.ours.read(), theirs

    def expect(self, holds: bool, words: object, ours: object, theirs: object) -> None:
        if not holds:
            self.mismatches.append(f"{shown(words)}\n    Patronus: {shown(ours)}\n    Redis:    {shown(theirs)}")

    def judge(self, words: Words, ours: Reply, redis: Reply, valkey: Reply, where: str = "") -> None:
        """If both refuse a command with different texts, any error is right."""
        is_disputed = not agree(words, as_patronus(words, valkey), redis)
        is_refused = ours.kind == redis.kind == valkey.kind == "-"
        self.disagreements += is_disputed and not is_refused
        self.expect(agree(words, ours, redis) or agree(words, ours, valkey) or (is_disputed and is_refused),
                    (where, words), ours, (redis, valkey) if is_disputed else redis)

    def run(self, *words: bytes) -> None:
        if words[0] == b"pfcount" and len(words) == 2:
            return self.count_on_a_copy(words)
        ours, theirs = self.both(*words)
        if "-" not in (ours.kind, theirs.kind) and words[0] in PICKS | SCANS | SUMS:
            (self.pick if words[0] in PICKS else self.scan if words[0] in SCANS else self.add)(words, ours, theirs)
        else:
            self.judge(words, ours, theirs, self.theirs.second)

    def count_on_a_copy(self, words: Words) -> None:
        """PFCOUNT of one key writes the count into Redis's value, and doesn't in Patronus."""
        self.theirs.ask(b"copy", words[1], b"counted")
        self.judge(words, self.ours.ask(*words), self.theirs.ask(b"pfcount", b"counted"), self.theirs.second)
        self.theirs.ask(b"del", b"counted")

    def pick(self, words: Words, ours: Reply, theirs: Reply) -> None:
        """Redis has what Patronus has picked, and then loses the same members."""
        name, picked = words[0], texts(ours)
        self.expect(shape(ours) == shape(theirs), words, ours, theirs)
        step = 2 if len(words) == 4 else 1
        if len(words) > 2 and int(words[2]) > 0:
            self.expect(len(set(picked[::step])) == len(picked[::step]), words, ours, "no member twice")
        if name == b"spop":
            for wire, popped in zip(self.theirs.wires, (texts(theirs), texts(self.theirs.second))):
                if set(picked) != set(popped):
                    wire.ask(b"sadd", words[1], *popped)
                    self.expect(int(wire.ask(b"srem", words[1], *picked).value) == len(picked), words, ours, "other members")
        elif name == b"randomkey":
            self.expect(set(picked) <= set(texts(self.theirs.ask(b"keys", b"*"))), words, ours, "other keys")
        elif picked:
            look_up = {b"srandmember": b"smismember", b"hrandfield": b"hmget", b"zrandmember": b"zmscore"}[name]
            found = texts(as_patronus(words, self.theirs.ask(look_up, words[1], *picked[::step])))
            are_there = b"0" not in found if name == b"srandmember" else len(found) == len(picked) // step
            self.expect(are_there and (step == 1 or found == picked[1::2]), words, ours, found)

    def scan(self, words: Words, ours: Reply, theirs: Reply) -> None:
        """Cursors and pages differ, but not what a whole scan finds."""
        at = 1 if words[0] == b"scan" else 2
        has_pairs = words[0] == b"hscan" and b"novalues" not in words

        def whole(wire: Wire, page: Reply) -> list[object]:
            found = list(page.value[1].value)
            while page.value[0].value != b"0":
                page = wire.ask(*words[:at], page.value[0].value, *words[at + 1:])
                found += page.value[1].value
            found = as_patronus(words, Reply("*", found)).value
            if words[0] == b"zscan":  # Redis gives the scores of a large set 17 digits here
                return [*sorted({(member, float(score.value)) for member, score in pairs(found)})]
            return [*sorted(set(pairs(found)))] if has_pairs else [*sorted(set(found))]

        mine, other = whole(self.ours, ours), whole(self.theirs.wires[0], theirs)
        self.expect(mine == other, words, mine, other)

    def add(self, words: Words, ours: Reply, theirs: Reply) -> None:
        """Patronus adds decimal fractions exactly, Redis in binary. Redis goes on with the exact sum."""
        if ours != theirs:
            self.expect(ours.kind == theirs.kind and math.isclose(float(ours.value), float(theirs.value), rel_tol=1e-15, abs_tol=1e-15),
                        words, ours, theirs)
            if len(words) == 3:
                self.theirs.ask(b"set", words[1], ours.value, b"keepttl")
                return
            end = self.theirs.ask(b"hpexpiretime", words[1], b"fields", b"1", words[2]).value[0].value
            self.theirs.ask(b"hset", *words[1:3], ours.value)
            if int(end) > 0:
                self.theirs.ask(b"hpexpireat", words[1], end, b"fields", b"1", words[2])

    def transaction(self, commands: list[list[bytes]], end: bytes) -> None:
        self.run(b"multi")
        for words in commands:
            self.judge([b"multi", *words], *self.both(*words), self.theirs.second)
        replies = *self.both(end), self.theirs.second
        if not all(isinstance(one.value, list) and len(one.value) == len(commands) for one in replies):
            self.judge([end, *(b" ".join(words) for words in commands)], *replies)
            return
        for words, *three in zip(commands, *(one.value for one in replies)):
            if not self.disagreements:
                self.judge(words, *three, "in EXEC")

    def pipeline(self, commands: list[list[bytes]]) -> None:
        self.ours.send(*commands)
        for words in commands:
            # Valkey 9.1 can stall in a pipeline that has a blocking command.
            ours, theirs = self.ours.read(), self.theirs.ask(*words)
            if not self.disagreements:
                self.judge(words, ours, theirs, self.theirs.second, "in a pipeline")

    def compare_data(self) -> None:
        for database in (b"3", b"2", b"1", b"0"):
            self.run(b"select", database)
            self.run(b"keys", b"*")
            for key in texts(self.theirs.ask(b"keys", b"*")):
                reader = CONTENTS[self.theirs.ask(b"type", key).value].split()
                reader.insert(2 if reader[0] == b"xinfo" else 1, key)
                self.run(*reader)
                self.run(b"pttl", key)
                if reader[0] == b"hgetall":
                    fields = texts(self.theirs.ask(b"hkeys", key))
                    self.run(b"hpttl", key, b"fields", b"%d" % len(fields), *fields)


def is_promised(words: Words, redis: Optional[References]) -> bool:
    """False if Redis doesn't say what the reply is. Without `redis` the command is one of several, and its key may have any type."""
    name = words[0]
    if not is_promised_for_groups(words) or (name in PICKS | SCANS | SUMS and redis is None):
        return False
    if name == b"pfcount" and len(words) == 2 and redis is None:
        return False
    if name in SCANS:
        cursor = words[1 if name == b"scan" else 2:][:1]
        return cursor in ([], [b"0"], [b"x"])
    if name in (b"sort", b"sort_ro") and b"by" in words[2:-1]:
        # Texts that are equal stay in any order, and so does a set that isn't sorted.
        if b"*" in words[words.index(b"by") + 1]:
            return b"alpha" not in words
        return redis is not None and redis.ask(b"type", words[1]).value != b"set"
    # Redis calls an infinite timeout negative, since its conversion overflows.
    if name in BLOCKING and {b"inf", b"9223372036854775807"} & set(words):
        return False
    # Both servers cut such an index to 32 bits.
    if name == b"lset" and {b"4294967296", b"9223372036854775807", b"-9223372036854775808"} & set(words):
        return False
    # The order of members by their names is only defined if all have the same score.
    if name == b"zadd" and words[1:2] == [b"lex"]:
        return set(words[2::2]) <= {b"0"}
    return not (b"lex" in name or b"bylex" in words) or b"lex" in words


class ComparingCase(Case):
    @contextlib.contextmanager
    def servers(self) -> Iterator[Pair]:
        """Starts a node, Redis and Valkey."""
        ports = Ports()
        self.addCleanup(ports.release)
        our_port, redis_port, valkey_port = ports.take(), ports.take(), ports.take()
        cluster = Cluster(size=1)
        cluster.nodes[0].environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{our_port}"
        with cluster.start():
            start_reference(self, "redis", redis_port, cluster.directory)
            start_reference(self, "valkey", valkey_port, cluster.directory)
            made = cluster.nodes[0].post("/api/v1/tokens", {"name": "app", "role": "operator", "redis_namespace": "redis"})
            pair = Pair(Wire(our_port), References(Wire(redis_port), Wire(valkey_port)))
            self.addCleanup(pair.ours.close)
            self.addCleanup(pair.theirs.close)
            self.assertEqual(pair.ours.ask(b"auth", b"app", made.json()["token"].encode()), Reply("+", b"OK"))
            yield pair

    def compare(self, *parts: Callable[[Pair], None]) -> None:
        """Each part begins with empty databases, and is a subtest."""
        with self.servers() as pair:
            for part in parts:
                with self.subTest(part.__name__):
                    pair.mismatches.clear()
                    pair.run(b"flushall")
                    part(pair)
                    if not pair.mismatches:
                        pair.compare_data()
                    self.assertFalse(bool(pair.mismatches), "\n" + "\n".join(pair.mismatches[:10]))
                    self.assertEqual(pair.disagreements, 0)


class Differential(ComparingCase):
    def test_same_replies_and_data(self) -> None:
        with self.servers() as pair:
            grammar, of_groups, of_bits = Grammar(SEED), Grammar(SEED, GROUP_FORMS), Grammar(SEED, BIT_FORMS)
            for protocol in (b"2", b"3"):
                pair.both(b"hello", protocol)
                for _ in range(math.ceil(COMMANDS / ROUND)):
                    self._round(grammar, pair)
                for _ in range(math.ceil(COMMANDS / ROUND / 2)):
                    self._round(of_groups, pair)
                    self._round(of_bits, pair)
        self.assertFalse(bool(pair.mismatches), f"with REDIS_SEED={SEED}:\n" + "\n".join(pair.mismatches[:40]))
        self.assertGreater(len(pair.succeeded), 130)
        self.saw(f"{4 * COMMANDS} random commands of {len(pair.succeeded)} names, with the same replies and data as Redis or Valkey")

    def _round(self, grammar: Grammar, pair: Pair) -> None:
        """Ends at the first mismatch, since the data may differ afterwards. Where Redis and Valkey disagree, it deletes all keys."""
        dice, known = grammar.random, len(pair.mismatches)

        def command(redis: Optional[References], may_block: bool = True) -> list[bytes]:
            while True:
                words = grammar.command()
                # A spoiled command might wait for ever, or have a member in the place of a key.
                is_safe = not (may_block and words[0] in BLOCKING) and all(0 < len(word) <= 2048 for word in words)
                if dice.random() < 0.2 and is_safe and words[0] != b"eval":
                    words = grammar.spoiled(words)
                if is_promised(words, redis):
                    return words

        for _ in range(ROUND):
            way = dice.random()
            if way < 0.04:
                if dice.random() < 0.3:
                    pair.run(b"watch", grammar.key("K"), grammar.key("K"))
                    words = command(pair.theirs)
                    if not changes_only_groups(words):
                        pair.run(*words)
                pair.transaction([command(None, False) for _ in range(dice.randint(0, 6))], b"exec" if way < 0.037 else b"discard")
            elif way < 0.06:
                pair.pipeline([command(None) for _ in range(dice.randint(2, 8))])
            else:
                pair.run(*command(pair.theirs))
            if len(pair.mismatches) > known:
                break
            if pair.disagreements:
                pair.disagreements = 0
                pair.run(b"flushall")
        else:
            pair.compare_data()
        pair.disagreements = 0
        pair.run(b"flushall")


if __name__ == "__main__":
    main()
