"""Requests that don't fit one entry of the log get the same replies from Debian's Redis 7.0 and from a node, and leave the same data."""

from __future__ import annotations

import random

from case import main
from test_redis_differential import ComparingCase, Pair

ELEMENTS = 150_000
VALUE = random.Random(1).randbytes(3_000_000)


def run_all(pair: Pair, text: str, **arguments: list[bytes]) -> None:
    """Runs the commands between the semicolons. A word that names one of `arguments` stands for that list."""
    for command in text.split(";"):
        pair.run(*(part for word in command.split() for part in arguments.get(word, [word.encode()])))


def small_writes(prefix: bytes) -> list[list[bytes]]:
    return [[b"set", b"%b%d" % (prefix, number), VALUE[number:number + 1000]] for number in range(2000)]


def values(pair: Pair) -> None:
    run_all(pair, """
        set a VALUE; get a; strlen a; type a; getrange a 1500000 1700000; getrange a -5 -1; append a VALUE; setrange a 2999999 across;
        incr a; lpush a x; copy a b; rename b c; set c VALUE nx; set c small get; set c VALUE ex 1000 get; mget a none c; getdel c;
        setex d 1000 VALUE; getset d VALUE; setrange e 2000000 x; get e; set f x; append f VALUE; echo VALUE; publish channel VALUE;
        eval SCRIPT 1 g VALUE""", VALUE=[VALUE], SCRIPT=[b"redis.call('set', KEYS[1], ARGV[1]) return redis.call('get', KEYS[1])"])


def large_elements(pair: Pair) -> None:
    run_all(pair, """
        hset h f VALUE g small; hstrlen h f; hget h f; rpush l x VALUE y; lpos l VALUE; lmove l m right left; rpoplpush l m; brpop m 1;
        brpop m 1; lpush l VALUE; xadd x 1-1 f VALUE; xrange x - +""", VALUE=[VALUE])


def many_keys(pair: Pair) -> None:
    pairs = [word for command in small_writes(b"k") for word in command[1:]]
    run_all(pair, "set k1999 taken; msetnx PAIRS; dbsize; mset PAIRS odd; dbsize; mset PAIRS k0 last; mget KEYS; del KEYS; msetnx PAIRS;"
            "mget KEYS; del KEYS", PAIRS=pairs, KEYS=pairs[::2])


def transactions(pair: Pair) -> None:
    writes = small_writes(b"k")
    # A command that fails when it runs leaves the others in effect. Reads see the writes before them.
    failing = [[b"incr", b"k1"], [b"lpush", b"k2", b"x"], [b"set", b"k3", b"x", b"ex", b"0"], [b"get", b"k3"], [b"dbsize"]]
    pair.pipeline([[b"multi"], *writes, *failing, [b"select", b"1"], *writes[:5], *failing, [b"set", b"large", VALUE], [b"exec"]])
    run_all(pair, "dbsize; select 0; mget KEYS; del KEYS", KEYS=[command[1] for command in writes])
    # A command that can't be queued discards all.
    for end in ([[b"set", b"x"], [b"exec"]], [[b"discard"]]):
        pair.pipeline([[b"multi"], *small_writes(b"discarded"), *end, [b"dbsize"]])


def watches(pair: Pair) -> None:
    for prefix, between in ((b"changed", "set watched 1"), (b"deleted", "del watched"), (b"unchanged", "set other 1")):
        run_all(pair, "watch watched absent; " + between)
        pair.pipeline([[b"multi"], *small_writes(prefix), [b"incr", b"watched"], [b"exec"], [b"dbsize"]])
    pair.run(b"del", *(command[1] for command in small_writes(b"unchanged")))


def many_elements(pair: Pair) -> None:
    members = [b"m%d" % number for number in range(ELEMENTS)]
    scored = [word for number, member in enumerate(members) for word in (b"%d" % (number % 1000), member)]
    named = [word for member in members for word in (member, b"v")]
    run_all(pair, """
        rpush l MEMBERS; lrange l 0 -1; sadd s m7; sadd s MEMBERS; smismember s SAMPLE; hset h NAMED; hmget h SAMPLE;
        zadd z SCORED; zrange z 74000 76000 withscores; zadd z SCORED nan last; zcard z; sadd l MEMBERS; srem s MEMBERS;
        mset NAMED; dbsize; del l s h z MEMBERS; dbsize""", MEMBERS=members, SAMPLE=[*members[::97], b"none"], SCORED=scored, NAMED=named)


class LargeRequests(ComparingCase):
    def test_same_replies_and_data(self) -> None:
        self.compare(values, large_elements, many_keys, transactions, watches, many_elements)
        self.saw(f"values of {len(VALUE)} bytes, transactions of megabytes, and commands with {ELEMENTS} elements")


if __name__ == "__main__":
    main()
