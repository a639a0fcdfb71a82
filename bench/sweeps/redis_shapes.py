"""Each Redis command as applications send it, for small and for large data."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from typing import Iterator

from sharing.clients import command


@dataclass(frozen=True)
class Size:
    name: str
    elements: int  # of each collection
    string_bytes: int  # of the key v
    value_bytes: int  # of what a command brings
    words: int  # of a command that takes many


SIZES = (Size("small", 10, 100, 100, 10), Size("large", 100_000, 1 << 20, 64 << 10, 100))
SCRIPTS = {
    "get": "return redis.call('GET', KEYS[1])",
    "hgets": "local n = 0 for i = 0, 99 do n = n + (redis.call('HGET', KEYS[1], 'm' .. i % ARGV[1]) or 0) end return n",
    "hincrs": "local n = 0 for i = 0, 19 do n = n + redis.call('HINCRBY', KEYS[1], 'm' .. i % ARGV[1], 1) end return n",
    "unlock": "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0",
    "counter": "redis.call('SET', KEYS[1], 0, 'EX', 60, 'NX') return {redis.call('INCR', KEYS[1]), redis.call('PTTL', KEYS[1])}",
    "window": "redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, ARGV[1]) if redis.call('ZCARD', KEYS[1]) > 1e6 then return 0 end "
              "redis.call('ZADD', KEYS[1], 1e6, 'new' .. ARGV[1]) redis.call('PEXPIRE', KEYS[1], 1e6) return 1",
    # As Sidekiq's scheduler takes the next job that is due.
    "due": "local jobs = redis.call('ZRANGE', KEYS[1], '-inf', ARGV[1], 'BYSCORE', 'LIMIT', 0, 1) "
           "if jobs[1] then redis.call('ZREM', KEYS[1], jobs[1]) return jobs[1] end"}
# h, s, s2, z, y (equal scores), l, x and g (a stream with groups) are collections, and e is a hash whose fields expire. v is a string,
# p and p2 are HyperLogLogs, k0 and so on small strings. In a word, # is a number that differs between repetitions.
# A command that changes part of a key gets a copy of it with $, and one that uses up the whole key gets a new one each time with %.
# What stands before an & belongs to the same repetition. A ! marks commands that may be refused.
CASES = """
append $v x; decr n; decrby n 2; get v; getdel %v; getex $v EX 1000; getrange v 10 50; getset t# @value; incr n; incrby n 2
incrbyfloat f 1.5; lcs a b; mget @keys; mset @pairs; msetnx t#a v t#b v; psetex t# 1000000 @value; set t# @value; setex t# 1000 @value
setnx t# @value; setrange $v 10 m#; strlen v; substr v 10 50
bitcount v; bitfield $v INCRBY u8 # 1; bitfield_ro v GET u8 #; bitop OR t v v; bitpos v 0; getbit v #; setbit $v # 1
pfadd $p new#; pfcount p; pfcount p p2; pfdebug ENCODING p; pfmerge t p p2; pfselftest
copy z t REPLACE; dbsize; del %h; unlink %h; exists @keys; touch @keys; expire $v 1000; expireat $v 2000000000; expiretime v
pexpire $v 1000000; pexpireat $v 2000000000000; pexpiretime v; expire $v 1000 & persist $v; pttl v; ttl v; type z; keys k1*; randomkey
move %h 1; rename %h u; del u & renamenx %h u; scan 0 COUNT 100; sort s ALPHA LIMIT 0 10 STORE t; sort_ro l ALPHA LIMIT 0 10
!dump v; !restore t 0 @value; memory|help; memory|usage z; !object|encoding h; !object|freq z; object|help; !object|idletime z
object|refcount z
hdel $h m#; hexists h m#; hget h m#; hgetall h; hincrby $h m# 1; hincrbyfloat $h m# 1.5; hkeys h; hlen h; hmget h @members
hmset $h m# @value; hrandfield h 5; hscan h 0 COUNT 100; hset $h m# @value; hsetnx $h new# v; hstrlen h m#; hvals h
hexpire $h 1000 FIELDS 1 m#; hexpireat $h 2000000000 FIELDS 1 m#; hpexpire $h 1000000 FIELDS 1 m#; hpersist $e FIELDS 1 m#
hpexpireat $h 2000000000000 FIELDS 1 m#; httl e FIELDS 1 m#; hpttl e FIELDS 1 m#; hexpiretime e FIELDS 1 m#; hpexpiretime e FIELDS 1 m#
sadd $s new#; scard s; sdiff few s; sdiff s few; sdiffstore t s few; sinter s few; sinter s s2; sintercard 2 s s2; sinterstore t s few
sismember s m#; smembers s; smismember s @members; smove $s u m#; spop $s; srandmember s; srem $s m#; sscan s 0 COUNT 100
sunion s few; sunionstore t s few
blmove $l u LEFT RIGHT 1; blmpop 1 1 $l LEFT; blpop $l 1; brpop $l 1; brpoplpush $l u 1; lindex l #; linsert $l BEFORE m# e; llen l
lmove $l u LEFT RIGHT; lmpop 1 $l LEFT; lpop $l; lpos l none; lpush $l @value; lpushx $l v; lrange l 0 -1; lrem $l 1 m#; lrem $l 0 m#
lset $l # v; ltrim $l 1 -1; rpop $l; rpoplpush $l u; rpush $l @value; rpushx $l v
bzmpop 1 1 $z MIN; bzpopmax $z 1; bzpopmin $z 1; zadd $z # new#; zcard z; zcount z 1 inf; zdiff 2 z few; zdiffstore t 2 z few
zincrby $z 1 m#; zinter 2 z few; zintercard 2 z y; zinterstore t 2 z few; zlexcount y - +; zmpop 1 $z MIN; zmscore z @members
zpopmax $z; zpopmin $z; zrandmember z; zrange z 0 -1 WITHSCORES; zrangebylex y - + LIMIT 0 100; zrangebyscore z # inf LIMIT 0 100
zrangestore t z 0 -1; zrank z m#; zrem $z m#; zremrangebylex $y [m# [m#; zremrangebyrank $z 0 0; zremrangebyscore $z 0 #
zrevrange z 0 99 WITHSCORES; zrevrangebylex y + - LIMIT 0 100; zrevrangebyscore z inf 0 LIMIT 0 100; zrevrank z m#
zscan z 0 COUNT 100; zscore z m#; zunion 2 z few; zunionstore t 2 z few
xadd $x * f @value; xdel $x #-1; xinfo|groups g; xinfo|help; xinfo|stream x; xlen x; xrange x - +; xread COUNT 100 STREAMS x 0
xrevrange x + - COUNT 100; xsetid $x 99999999999999-0; xtrim $x MINID #
xack $g all #-1; xautoclaim $g all other 0 0 COUNT 10; xclaim $g all other 0 #-1; xgroup|create $g new# 0; xgroup|help
xgroup|createconsumer $g all new#; xgroup|delconsumer %g all c; xgroup|destroy %g all; xgroup|setid $g all 0; xinfo|consumers g all
xpending g all; xpending g all - + 10; xreadgroup GROUP fresh c COUNT 1 STREAMS $g >
eval @get 1 v; eval_ro @get 1 k#; evalsha @get.sha 1 v; evalsha_ro @get.sha 1 k#; evalsha @hgets.sha 1 h @count
evalsha @hincrs.sha 1 $h @count; evalsha @unlock.sha 1 %k1 v; evalsha @counter.sha 1 t#; evalsha @window.sha 1 $z #
evalsha @due.sha 1 $z 1000000; script|load @get; script|exists @get.sha; script|help; !script|kill; script|flush
publish m# @value; spublish m# @value; subscribe m# & unsubscribe m#; ssubscribe m# & sunsubscribe m#; psubscribe m# & punsubscribe m#
pubsub|channels *; pubsub|help; pubsub|numpat; pubsub|numsub @members; pubsub|shardchannels *; pubsub|shardnumsub @members
multi & set t v & discard; multi & incr n & expire n 1000 & exec; watch k# & unwatch
auth @token; client ID; command; config GET maxmemory; echo @value; hello 2; info; ping; role; select 0; !sentinel MASTERS; time
slowlog GET 10; latency LATEST; wait 0 0; waitaof 0 0 0; !readonly; !readwrite; reset & auth @token
select 1 & mset @pairs & flushdb & select 0; mset @pairs & flushall
"""
SHAPES = [shape for line in CASES.strip().splitlines() for shape in line.split("; ")]
# These end the use of a connection, so they can't be repeated.
UNREPEATABLE = ("quit", "monitor")


def names() -> set[str]:
    return {"redis " + part.split()[0].lstrip("!") for shape in (*SHAPES, *UNREPEATABLE) for part in shape.split(" & ")}


def in_parts(head: str, pattern: str, count: int) -> Iterator[bytes]:
    for first in range(0, count, 5_000):
        words = " ".join(map(pattern.format, range(first, min(count, first + 5_000))))
        yield command(*f"{head} {words}".replace("FIELDS", f"FIELDS {min(count - first, 5_000)}").encode().split())


def data_of(size: Size) -> Iterator[bytes]:
    """The commands that write the keys."""
    count = size.elements
    for head, pattern in (("HSET h", "m{} 1"), ("HSET e", "m{} 1"), ("HEXPIRE e 100000 FIELDS", "m{}"), ("SADD s", "m{}"),
                          ("SADD s2", "m{}0"), ("PFADD p2", "m{}0"),
                          ("ZADD z", "{0}.5 m{0}"), ("ZADD y", "0 m{}"), ("RPUSH l", "m{}"), ("MSET", "k{} v"), ("PFADD p", "m{}")):
        yield from in_parts(head, pattern, count)
    yield from in_parts("SADD few", "m{}", 5)
    yield from (command("XADD", "x", f"{number}-1", "f", "v") for number in range(count))
    yield command("COPY", "x", "g")
    yield from (command("XGROUP", "CREATE", "g", group, 0) for group in ("all", "fresh"))
    yield command("XREADGROUP", "GROUP", "all", "c", "COUNT", 10_000, "STREAMS", "g", ">")
    yield command("MSET", "v", b"\xff" * (size.string_bytes - 1) + b"v", "a", "ab" * size.words, "b", "ba" * size.words)
    yield from (command("SCRIPT", "LOAD", text) for text in SCRIPTS.values())


class Shape:
    def __init__(self, text: str, size: Size, token: str) -> None:
        self.size = size
        self.parts = [part.lstrip("!").replace("|", " ").split() for part in text.split(" & ")]
        self.may_fail = text.startswith("!")
        self.source = next((word for word in text.split() if word[0] in "$%" and len(word) > 1), "")
        # A small collection would soon be empty, or no longer small. A large one serves all shapes.
        self.needs_copies = self.source.startswith("%") or (self.source != "" and size.elements < 1_000)
        numbers = range(size.words)
        self.words: dict[str, list[object]] = {
            "@value": [b"w" * size.value_bytes], "@token": [token], "@count": [size.elements], "@keys": [f"k{n}" for n in numbers],
            "@members": [f"m{n}" for n in numbers], "@pairs": [word for n in numbers for word in (f"t{n}", "v")]}
        for name, script in SCRIPTS.items():
            self.words |= {f"@{name}": [script], f"@{name}.sha": [hashlib.sha1(script.encode()).hexdigest()]}

    def copy_for(self, repetition: int) -> str:
        return f"t{repetition}" if self.needs_copies else self.source

    def preparation(self, repetitions: range) -> list[bytes]:
        if not self.source:
            return []
        return [command("COPY", self.source[1:], name) for name in {self.copy_for(number) for number in repetitions}]

    def commands(self, repetition: int) -> list[bytes]:
        def spelled(word: str) -> list[object]:
            if word == self.source:
                return [self.copy_for(repetition)]
            number = repetition if word.startswith(("t", "new")) else repetition % self.size.elements
            return self.words.get(word) or [word.replace("#", str(number))]

        return [command(*(one for word in part for one in spelled(word))) for part in self.parts]

    def cleaning(self, repetitions: range) -> list[bytes]:
        own = [f"t{number}{ending}" for number in (*repetitions, *range(self.size.words)) for ending in ("", "a", "b")]
        return [command("DEL", "t", "u", "n", *own), command("SELECT", 1), command("FLUSHDB"), command("SELECT", 0)]
