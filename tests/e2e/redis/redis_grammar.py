"""Random Redis commands, most of them valid, on so few keys and elements that they meet."""

from __future__ import annotations

import random
import re
import time
from functools import partial
from typing import Callable, Iterator

from redis_grammar_bits import BIT_SIZED, bit_words
from redis_groups import GROUP_WORDS

# [a] is optional, (a|b) is one of both, {a} is there 1 to 4 times, <a> hundreds of times, and #a is like {a} after its count.
# $a is a word of Grammar.words; $S, $H, $E, $L, $Z and $X are keys of the six types, $K is any key, and $F is one of the type of
# the key before it. A number at the start of a line is its weight.
FORMS = """
4 set $S $value [(nx|xx)] [get] [(ex $seconds|px $ms|exat $at|pxat $ms_at|keepttl)]
(setex $S $seconds|psetex $S $ms) $value
getex $S [(ex $seconds|px $ms|exat $at|pxat $ms_at|persist)]
2 (get|getdel|strlen|incr|decr) $S
2 (setnx|getset|append) $S $value
(incrby|decrby) $S $integer
incrbyfloat $S $step
(mset|msetnx) {$S $value}
mget {$K}
(getrange|substr) $S $index $index
setrange $S $count $value
lcs $S $S [len] [idx] [minmatchlen $count] [withmatchlen]
(del|unlink) $K [$K]
(exists|touch) {$K}
2 (type|persist|ttl|pttl|expiretime|pexpiretime) $K
2 (expire $K $seconds|pexpire $K $ms|expireat $K $at|pexpireat $K $ms_at) [(nx|xx|gt|lt)] [(xx|gt)]
(rename|renamenx) $K $F
copy $K $F [db $database] [replace]
(move $K $database|select $database|select 0|select 0)
(dbsize|randomkey|keys $pattern|ping [$value]|echo $value|object refcount $K)
scan 0 [match $pattern] [count $count] [type (string|hash|set|list|zset|stream|LIST)]
(publish|spublish) $value $value
pubsub (numpat|numsub {$member}|shardnumsub {$member}|channels [$pattern]|shardchannels [$pattern])
2 (sort|sort_ro) ($L|$E|$Z) [by (nosort|s*|h*->1)] [limit $index $index] [{get ($itself|s*|h*->a)}] [(asc|desc)] [alpha]
sort ($L|$E|$Z) [by (nosort|s*)] [limit $count $count] [get ($itself|s*)] [desc] [alpha] store $L
4 (hset|hmset) $H {$member $value}
hset $H <$many $value>
hsetnx $H $member $value
2 (hget|hexists|hstrlen) $H $member
2 (hdel|hmget) $H {$member}
hdel $H <$many>
2 (hgetall|hkeys|hvals|hlen) $H
hincrby $H $member $integer
hincrbyfloat $H $member $step
hrandfield $H [$picks [withvalues]]
3 (hexpire $H $seconds|hpexpire $H $ms|hexpireat $H $at|hpexpireat $H $ms_at) [(nx|xx|gt|lt)] fields #$member
3 (httl|hpttl|hexpiretime|hpexpiretime|hpersist) $H fields #$member
hscan $H 0 [count $count] novalues
2 (hscan $H|sscan $E|zscan $Z) 0 [match $pattern] [count $count]
4 sadd $E {$member}
(sadd|sadd|srem) $E <$many>
2 (srem|smismember) $E {$member}
(scard $E|smembers $E|sismember $E $member)
2 (sdiff|sinter|sunion) {$E}
(sdiffstore|sinterstore|sunionstore) $E {$E}
sintercard #$E [limit $count]
smove $E $E $member
(spop $E [$count]|srandmember $E [$picks])
5 (lpush|rpush|lpushx|rpushx) $L {$member}
(lpush|rpush) $L <($many|$member)>
2 (lpop|rpop) $L [$count]
2 (llen $L|lindex $L $index|lrange $L $index $index)
2 linsert $L (before|after) $member $member
lset $L $index $member
2 lrem $L $index $member
ltrim $L $index $index
2 lpos $L $member [rank $index] [count $count] [maxlen $count]
(lmove $L $L (left|right) (left|right)|rpoplpush $L $L)
lmpop #$L (left|right) [count $count]
((blpop|brpop) {$L} $wait|brpoplpush $L $L $wait|blmove $L $L (left|right) (left|right) $wait)
blmpop $wait #$L (left|right) [count $count]
4 zadd $Z {$score $member}
3 zadd $Z [(nx|xx)] [(gt|lt)] [ch] ({$score $member}|incr $score $member)
zadd $Z <$score $many>
2 zadd lex ({0 $member}|{0 $member}|<0 $many>)
zincrby $Z $score $member
2 (zcard $Z|(zscore|zrank|zrevrank) $Z $member|zmscore $Z {$member})
(zrank|zrevrank) $Z $member withscore
zrem $Z ({$member}|<$many>)
(zcount $Z $bound $bound|zlexcount lex $edge $edge)
3 (zrange|zrangestore $Z) $Z ($index $index|$bound $bound byscore [limit $index $index]) [rev] [withscores]
(zrange|zrangestore $Z) lex $edge $edge bylex [rev] [limit $index $index]
zrevrange $Z $index $index [withscores]
2 (zrangebyscore|zrevrangebyscore) $Z $bound $bound [withscores] [limit $index $index]
(zrangebylex|zrevrangebylex) lex $edge $edge [limit $index $index]
(zremrangebyrank $Z $index $index|zremrangebyscore $Z $bound $bound|zremrangebylex lex $edge $edge)
(zpopmin|zpopmax) $Z [$count]
(zmpop|bzmpop $wait) #$Z (min|max) [count $count]
(bzpopmin|bzpopmax) {$Z} $wait
zrandmember $Z [$picks [withscores]]
2 (zunion|zinter) (#($Z|$Z|$E)|2 $Z ($Z|$E) weights $weight $weight) [aggregate (sum|min|max)] [withscores]
(zunionstore|zinterstore) $Z (#($Z|$Z|$E)|2 $Z $Z weights $weight $weight) [aggregate (sum|min|max)]
(zdiff #($Z|$E) [withscores]|zdiffstore $Z #($Z|$E)|zintercard #($Z|$E) [limit $count])
8 xadd $X [nomkstream] $new_id {$member $value}
xadd $X (maxlen [=] $count|minid [=] $id) $new_id $member $value
xtrim $X (maxlen [=] $count|minid [=] $id) [limit $count]
xdel $X {$id}
3 (xrange|xrevrange) $X $id_bound $id_bound [count $count]
2 xread [count $count] [block 1] streams ($X ($id|$|+)|$X $X $id $id)
xsetid $X $id [entriesadded $count] [maxdeletedid $id]
2 (xlen $X|xinfo groups $X|xinfo stream $X [full [count $count]])
2 eval $script 2 $K $F $member $integer
"""
SCRIPTS = (
    b"return {KEYS[1], ARGV[1], tonumber(ARGV[2]) % 1000, 1.5, true, false, {ok = 'fine'}}",
    b"if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
    b"redis.call('rpush', KEYS[1], ARGV[1]) return redis.call('lrange', KEYS[2], 0, 3)",
    b"return {redis.pcall('hincrby', KEYS[1], ARGV[1], ARGV[2]), redis.pcall('hget', KEYS[2], ARGV[1])}",
    b"redis.setresp(3) return {redis.pcall('zscore', KEYS[1], ARGV[1]), redis.pcall('zrange', KEYS[2], 0, 2, 'withscores')}",
    b"return redis.call('set', KEYS[1], cjson.encode({#ARGV[1], redis.sha1hex(ARGV[1])}), 'nx')",
    b"return cmsgpack.unpack(cmsgpack.pack({ARGV[1], redis.call('type', KEYS[1]).ok, bit.band(#ARGV[2], 6)}))",
    b"return redis.error_reply('MINE ' .. redis.call('exists', KEYS[1], KEYS[2]))",
)
LONG = b"long" * 80
MEMBERS = (*b"a b c d ab B 0 1 2 3 10 -7 2.5 m17 m400".split(), b"", b"\xff\r\n", b"a\x01", LONG, LONG + b"1", LONG * 9)
INTEGERS = b"0 1 -1 5 -20 1000 9223372036854775807 -9223372036854775808".split()
SCORES = b"0 1 1 2 3 -1 -2.5 0.125 1e3 7 12 4503599627370496 0.1 -1e-7 1.5e21 inf -inf +inf".split()
# Wrong in most places. A positive number could be a time that ends during the test, so those are apart.
JUNK = (*b"x 0 -1 -2 1.5x nan 01 +1 ( [ - + 99999999999999999999 nx xx count limit withscores match left rev".split(), b" 1", b"1 ")
NUMBERS = b"1 2 3 1.5 1e2 inf 4294967296 9223372036854775807 -9223372036854775808".split()
TIMED = frozenset(b"set setex psetex getex expire pexpire expireat pexpireat hexpire hpexpire hexpireat hpexpireat".split())
# A huge count would keep Redis busy, or fill its memory.
SIZED = frozenset(b"setrange srandmember hrandfield zrandmember".split()) | BIT_SIZED
BRACKETS = {"[": "]", "(": ")", "{": "}", "<": ">"}

Form = Callable[[], list[bytes]]


def counted(words: list[bytes]) -> list[bytes]:
    return [b"%d" % len(words), *words]


class Grammar:
    def __init__(self, seed: int, forms: str = FORMS) -> None:
        self.random = random.Random(seed)
        self.family = "S"
        self.last_id = 0
        pick, between = self.random.choice, self.random.randint
        now = int(time.time())

        def seconds() -> int:
            return -5 if between(0, 19) == 0 else between(10**5, 10**8)

        def small_or_large() -> int:
            return between(0, 5) if between(0, 4) else between(0, 700)

        self.words: dict[str, Callable[[], bytes]] = {
            **bit_words(self.random),
            "member": lambda: pick(MEMBERS),
            "many": lambda: b"m%d" % between(0, 900) + (LONG if between(0, 30) == 0 else b""),
            "value": lambda: pick((*MEMBERS[:-1], *INTEGERS, b"ohmytext", b"mynewtext", b"\x00")),
            "integer": lambda: pick(INTEGERS),
            "step": lambda: pick(b"1 -1 0.5 -2.25 1e2 0.1 3.0e-2 .5 5. inf".split()),
            "score": lambda: pick(SCORES),
            "weight": lambda: pick(b"0 1 2 -1 0.5 inf".split()),
            "bound": lambda: pick((b"", b"", b"(")) + pick(SCORES),
            "edge": lambda: pick((b"-", b"+", b"[" + pick(MEMBERS), b"(" + pick(MEMBERS))),
            "count": lambda: b"%d" % small_or_large(),
            "index": lambda: b"%d" % (small_or_large() * pick((1, -1))),
            "picks": lambda: b"%d" % (small_or_large() * pick((1, -1))),
            "seconds": lambda: b"%d" % seconds(),
            "ms": lambda: b"%d" % (seconds() * 1000),
            "at": lambda: b"%d" % (now + seconds()),
            "ms_at": lambda: b"%d" % ((now + seconds()) * 1000),
            "wait": lambda: b"0.002",
            "itself": lambda: b"#",
            "database": lambda: pick((b"0", b"1")),
            "pattern": lambda: pick(rb"* ? a* *1 m1?? [a-c]* [^a-l]* *[01] \a l*g*1 [ [b-a] s[\0]".split()),
            "id": self._id,
            "new_id": self._new_id,
            "id_bound": lambda: pick((b"-", b"+", self._id(), b"(" + self._id())),
            "script": lambda: pick(SCRIPTS),
            **{name: partial(pick, choices) for name, choices in GROUP_WORDS.items()},
        }
        self.forms: list[Form] = []
        for line in forms.strip().splitlines():
            weight, text = (int(line[0]), line[2:]) if line[0].isdigit() else (1, line)
            self.forms += [self._choice(iter(re.findall(r"h\*->\w|[][(){}<>|#]|[^][(){}<>|#\s]+", text)), "")] * weight

    def command(self) -> list[bytes]:
        return self.random.choice(self.forms)()

    def spoiled(self, words: list[bytes]) -> list[bytes]:
        """The command with a word more, a word less or another word."""
        junk = self.random.choice(JUNK if words[0] in TIMED | SIZED else (*JUNK, *NUMBERS))
        at = self.random.randint(1, len(words))
        ends: list[list[bytes]] = [[junk, *words[at:]], words[at + 1:], [junk, *words[at + 1:]], []]
        return words[:at] + self.random.choice(ends)

    def _id(self) -> bytes:
        return b"%d" % max(self.last_id - self.random.randint(-1, 30), 0) + self.random.choice((b"", b"-0", b"-1", b"-2"))

    def _new_id(self) -> bytes:
        self.last_id += self.random.randint(0, 1)
        return b"%d" % self.last_id + self.random.choice((b"", b"-1", b"-2", b"-*", b"-*"))

    def key(self, family: str) -> bytes:
        if family == "K" or self.random.random() < 0.03:
            family = self.random.choice("SHELZX")
        elif family == "F":
            family = self.family
        self.family = family
        return family.lower().encode() + self.random.choice((b"0", b"0", b"1", b"1", b"2", b"/\x06 \xfe" + LONG))

    def _choice(self, tokens: Iterator[str], end: str) -> Form:
        ways: list[list[Form]] = [[]]
        while (token := next(tokens, "")) != end:
            if token == "|":
                ways.append([])
            else:
                ways[-1].append(self._part(token, tokens))
        return lambda: [word for part in self.random.choice(ways) for word in part()]

    def _part(self, token: str, tokens: Iterator[str]) -> Form:
        if token == "#":
            one = self._part(next(tokens), tokens)
            return lambda: counted([word for _ in range(self.random.randint(1, 3)) for word in one()])
        if token in BRACKETS:
            inner = self._choice(tokens, BRACKETS[token])
            least, most = {"[": (0, 1), "(": (1, 1), "{": (1, 4), "<": (50, 700)}[token]
            return lambda: [word for _ in range(self.random.randint(least, most)) for word in inner()]
        if token[1:].isupper():
            return lambda: [self.key(token[1])]
        if token[1:] in self.words and token[0] == "$":
            return lambda: [self.words[token[1:]]()]
        return lambda: [token.encode()]
