"""Each Redis command at its largest."""

from __future__ import annotations

import contextlib
import hashlib
from typing import Callable

from interruption import BenchError
from sharing.clients import LARGEST_VALUE, SharedCluster, command

SIZE = 100_000
SCRIPT = b"for i = 1, 5000 do redis.call('GET', 'k' .. i) end"
# The collections h, s, y, z, l and x have SIZE elements, which is about what one command may change; sets of half as many are
# called s2 and z2. With a $, a case gets a copy to change. v is the largest string, and k0 and so on are SIZE small ones.
# In the stream g, the group `all` has 40,000 pending entries, and `many` has 5,000 consumers.
# bits is a bitmap of 32 MiB that has only ones, and p a dense HyperLogLog. Half of the fields of the hash e expire.
# An & follows commands that prepare a case, or are part of its transaction.
CASES = """
append $v2 @half; decr n; decrby n 2; get v; getdel $v; getex $v EX 1000; getrange v 0 -1; getset $v @value; incr n; incrby n 2
incrbyfloat f 1.5; lcs a b; mget @keys; mset @pairs; msetnx @new; psetex t 1000000 @value; set t @value; setex t 1000 @value
setnx t @value; setrange $v 1 @half; strlen v; substr v 0 -1
bitcount bits; bitfield $bits @increments; bitfield_ro bits @fields; bitop XOR t bits bits; bitpos bits 0; getbit bits 5; setbit $v 0 1
pfadd t @members; pfcount @counts; pfdebug GETREG $p; pfmerge t @counts; pfselftest
copy z t; dbsize; mset @new & del @new; mset @new & unlink @new; exists @keys; touch @keys; expire $v 1000; expireat $v 2000000000
expiretime v; pexpire $v 1000000; pexpireat $v 2000000000000; pexpiretime v; persist $v; pttl v; ttl v; type z; keys *; randomkey
select 1 & del t & select 0 & move $z 1; rename $z u; del u & renamenx $z u; scan 0 COUNT 10000 MATCH *k*9; sort s2 ALPHA STORE t
sort_ro l ALPHA; !dump z; !restore t 0 @value; memory|help; memory|usage z; !object|encoding h; !object|freq z; object|help
!object|idletime z; object|refcount z
hdel $h @members; hexists h m1; hget large f; hgetall h; hincrby h m1 1; hincrbyfloat h m2 1; hkeys h; hlen h; hmget h @members
hmset t @scored; hrandfield h -100000 WITHVALUES; hscan h 0 COUNT 10000; hset t @scored; hsetnx t f @value; hstrlen large f; hvals h
hexpire $h 1000 FIELDS 50000 @expiring; hexpireat $h 2000000000 FIELDS 50000 @expiring; hpexpire $h 1000000 FIELDS 50000 @expiring
hpexpireat $h 2000000000000 FIELDS 50000 @expiring; hpersist $e FIELDS 50000 @expiring; httl e FIELDS 50000 @expiring
hpttl e FIELDS 50000 @expiring; hexpiretime e FIELDS 50000 @expiring; hpexpiretime e FIELDS 50000 @expiring
sadd t @members; scard s; sdiff s s2; sdiffstore t s s2; sinter s s2; sintercard 2 s s; sinterstore t s s2; sismember s @value
smembers s; smismember s @members; smove $s2 s m1; spop $s 80000; srandmember s -100000; srem $s @members; sscan s 0 COUNT 10000
sunion s2 s2; sunionstore t s2 s2
blmove $long t LEFT RIGHT 0; blmpop 0 1 $l LEFT COUNT 80000; blpop @absent $long 0; brpop @absent $long 0; brpoplpush $long t 0
lindex long 0; linsert $l BEFORE m50000 e; llen l; lmove $long t LEFT RIGHT; lmpop 1 $l LEFT COUNT 80000; lpop $l 80000
lpos l none; lpush t @members; lpushx $long @members; lrange l 0 -1; lrem $l 0 m50000; lset $long 0 @half; ltrim $l 0 51000
rpop $l 80000; rpoplpush $long t; rpush t @members; rpushx $long @members
bzmpop 0 1 $z MIN COUNT 50000; bzpopmax @absent $z2 0; bzpopmin @absent $z2 0; zadd t @scored; zcard z; zcount z -inf inf
zdiff 2 z z2; zdiffstore t 2 z z2; zincrby z 0 m1; zinter 2 z z2; zintercard 2 z z; zinterstore t 2 z z2; zlexcount z - +
zmpop 1 $z MIN COUNT 80000; zmscore z @members; zpopmax $z 80000; zpopmin $z 80000; zrandmember z -100000 WITHSCORES
zrange z 0 -1 WITHSCORES; zrangebylex z - +; zrangebyscore z -inf inf WITHSCORES; zrangestore t z 0 -1; zrank z m5
zrem $z @members; zremrangebylex $y - (m5; zremrangebyrank $z 0 49000; zremrangebyscore $z 0 49000; zrevrange z 0 -1 WITHSCORES
zrevrangebylex z + -; zrevrangebyscore z inf -inf WITHSCORES; zrevrank z m5; zscan z 0 COUNT 10000; zscore z m5
zunion 2 z2 z2; zunionstore t 2 z2 z2
xadd t * @scored; xdel $x @ids; xinfo|groups g; xinfo|help; xinfo|stream x; xlen x; xrange x - +; xread STREAMS x 0
xrevrange x + -; xsetid x 999999-0; xtrim $x MAXLEN 51000
xack $g all @acked; xautoclaim $g all other 0 0 COUNT 5000; xclaim $g all other 0 @claimed; xgroup|create $g new 0; xgroup|help
xgroup|createconsumer $g all new; xgroup|delconsumer $g all c; xgroup|destroy $g all; xgroup|setid $g all 0; xinfo|consumers g many
xpending g all - + 40000; xreadgroup GROUP many c STREAMS $g >
eval @script 0; eval_ro @script 0; script|load @script & evalsha @sha 0; script|load @script & evalsha_ro @sha 0
script|load @comment; script|exists @members; script|help; !script|kill; script|flush
publish m1 @value; spublish m1 @value; subscribe @channels; ssubscribe @channels; psubscribe @patterns
subscribe @channels & unsubscribe; ssubscribe @channels & sunsubscribe; psubscribe @patterns & punsubscribe
pubsub|channels *; pubsub|help; pubsub|numpat; pubsub|numsub @members; pubsub|shardchannels *; pubsub|shardnumsub @members
multi & mset @pairs & discard; multi & @reads & exec; watch @watched; watch @watched & unwatch
!auth @half; client LIST; command; config GET *; echo @value; hello 3; info; ping @value; role; select 1; sentinel MASTERS; time
slowlog GET -1; latency LATEST; monitor; wait 0 0; waitaof 0 0 0; readonly; readwrite; quit; reset; multi
mset @new & flushdb; mset @new & flushall
"""
# A ! marks those that are always refused. These two leave a state in which the client's closing PING has no usual reply.
FOLLOWED_BY = {"redis multi": "discard", "redis reset": "auth @token"}
BY_NAME = {"redis " + case.split(" & ")[-1].split()[0].lstrip("!"): case
           for line in CASES.strip().splitlines() for case in line.split("; ")}


def numbered(pattern: str, count: int) -> list[str]:
    return [word for number in range(count) for word in pattern.format(number).split()]


class RedisCases:
    @staticmethod
    def names() -> list[str]:
        return list(BY_NAME)

    def __init__(self, cluster: SharedCluster) -> None:
        self.cluster = cluster
        self.token = cluster.application("app")
        self.words = {
            "@keys": numbered("k{}", SIZE), "@pairs": numbered("k{} w", 10_000), "@new": numbered("new{0} new{0}", 10_000),
            "@expiring": numbered("m{}", 50_000),
            "@members": numbered("m{}", 90_000), "@scored": numbered("{0} m{0}", 90_000), "@ids": numbered("{}-1", 90_000),
            "@absent": numbered("none{}", 1000), "@channels": numbered("m{}", 10_000), "@patterns": numbered("*p{}", 900),
            "@watched": numbered("k{}", 4096), "@value": [LARGEST_VALUE.decode()], "@half": ["w" * (len(LARGEST_VALUE) // 2)],
            "@script": [SCRIPT.decode()], "@sha": [hashlib.sha1(SCRIPT).hexdigest()], "@comment": ["--" + "c" * 1_000_000],
            "@increments": numbered("INCRBY u8 #1{}999 1", 10_000), "@fields": numbered("GET i64 #{}", 50_000), "@counts": ["p"] * 1500,
            "@token": [self.token], "@acked": numbered("{}-1", 40_000), "@claimed": numbered("{}-1", 20_000)}
        client = self.client = cluster.redis(self.token)
        for head, pattern in (("HSET h", "m{} 1"), ("SADD s", "m{}"), ("ZADD z", "{0}.5 m{0}"), ("RPUSH l", "m{}"), ("MSET", "k{} v")):
            client.fill(head, map(pattern.format, range(SIZE)))
        client.fill("ZADD y", map("0 m{}".format, range(SIZE)))
        client.fill("SADD s2", numbered("m{}", SIZE // 2))
        client.do("COPY", "h", "e")
        client.do("HEXPIRE", "e", 100_000, "FIELDS", 50_000, *numbered("m{}", 50_000))
        client.do("ZRANGESTORE", "z2", "z", 1, SIZE // 2)
        client.send(b"".join(command("XADD", "x", f"{number}-1", "f", "v") for number in range(SIZE)))
        client.send(b"".join(command("XADD", "g", f"{number}-1", "f", "v") for number in range(40_000)))
        for text in ("xgroup create g all 0", "xgroup create g many 0", *["xreadgroup GROUP all c STREAMS g >"] * 4):
            client.send(self.encoded(text))
        client.send(b"".join(command("XGROUP", "CREATECONSUMER", "g", "many", f"c{number}") for number in range(5000)))
        for text in ("set v @value", "set v2 @half", "hset large f @value", "rpush long @value", f"mset a {'ab' * 900} b {'ba' * 900}"):
            client.send(self.encoded(text))
        for text in (f"setbit bits {2**28 - 1} 0", "bitop NOT bits bits", "pfadd p @members"):
            client.send(self.encoded(text))
        self.listeners = [cluster.redis(self.token) for _ in range(500)]
        for text in ("subscribe @channels", "ssubscribe @channels", "psubscribe @patterns"):
            self.listeners[0].send(self.encoded(text))

    def encoded(self, text: str) -> bytes:
        if text == "@reads":
            return command("GET", "k1") * SIZE
        words = text.lstrip("!").replace("|", " ").split()
        return command(*[one for word in words for one in self.words.get(word, ["t" if word.startswith("$") else word])])

    def prepare(self, name: str) -> Callable[[], object]:
        case = BY_NAME[name]
        self.client.socket.close()
        client = self.client = self.cluster.redis(self.token)
        client.do("DEL", "t", *(self.words["@new"] if "@new" in case else []))
        for source in (word[1:] for word in case.split() if word.startswith("$")):
            client.do("COPY", source, "t")
        parts = case.split(" & ") + ([FOLLOWED_BY[name]] if name in FOLLOWED_BY else [])
        if parts[0] != "multi" and name not in FOLLOWED_BY:
            client.send(b"".join(map(self.encoded, parts[:-1])))
            parts = parts[-1:]
        commands = b"".join(map(self.encoded, parts))

        def request() -> None:
            with contextlib.suppress(*([ConnectionError] if case == "quit" else [])):
                error = client.send(commands)
                if bool(error) != case.startswith("!"):
                    raise BenchError(error.decode() or "it is not refused")
        return request
