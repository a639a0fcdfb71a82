"""Programs that no registry of the tests has. The commands that their sources send get the same replies from Debian's Redis 7.0 and
from a node, and leave the same data."""

from __future__ import annotations

import random
import time

from case import main
from test_redis_differential import ComparingCase, Pair

HOUR, DAY = 3600, 86_400


def command(*words: object) -> list[bytes]:
    return [word if isinstance(word, bytes) else str(word).encode() for word in words]


def sidekiq(pair: Pair, histogram: str, totals: dict[str, int]) -> None:
    """lib/sidekiq/metrics: a histogram has 26 counters of 16 bits, for one class of jobs and one minute. `totals` has the keys of the
    hashes with sums, and their times to live. The last minute has so many jobs that counters saturate."""
    dice, classes = random.Random(1), ("MailJob", "Billing::InvoiceJob")
    pair.both(b"hello", b"3")
    for minute, most in ((8, 5), (8, 500), (9, 5), (10, 40_000), (10, 40_000), (10, 100_000)):
        flush = []
        for name in classes:
            counts = [word for bucket in sorted(dice.sample(range(26), 12))
                      for word in ("INCRBY", "u16", f"#{bucket}", dice.randint(1, most))]
            key = histogram.format(name, minute)
            flush += [command("bitfield", key, "OVERFLOW", "SAT", *counts), command("expire", key, 8 * HOUR)]
        pair.pipeline(flush)
        for pattern, seconds in totals.items():
            key = pattern.format(minute, minute // 10)
            pair.pipeline([*(command("hincrby", key, f"{name}|{metric}", dice.randint(1, most)) for name in classes
                             for metric in ("ms", "p", "f")), command("expire", key, seconds)])

    # The pages for all jobs and for one class, which include minutes without jobs. Sidekiq 7.0 reads with BITFIELD.
    keys = [pattern.format(minute, minute // 10) for pattern in totals for minute in range(6, 12)]
    pair.pipeline([command("hgetall", key) for key in keys])
    pair.pipeline([command("hmget", key, "MailJob|ms", "MailJob|p", "MailJob|f") for key in keys])
    buckets = [word for bucket in range(26) for word in ("GET", "u16", f"#{bucket}")]
    for minute in range(6, 12):
        for reader in ("bitfield_ro", "bitfield"):
            pair.run(*command(reader, histogram.format("MailJob", minute), *buckets))


def sidekiq_7(pair: Pair) -> None:
    sidekiq(pair, "{}-05-09:{}", {"j|20260305|9:{0}": 8 * HOUR})


def sidekiq_8(pair: Pair) -> None:
    sidekiq(pair, "h|{}-5-9:{}", {"j|260305|9:{1}": 3 * DAY, "j|260305|9:{0:02}": 8 * HOUR})


def mastodon(pair: Pair) -> None:
    """app/lib/activity_tracker.rb: a counter for each day. A sum also names the keys of weeks, which earlier versions wrote."""
    dice, days = random.Random(2), [1_772_668_800 + day * DAY for day in range(30)]
    for day in days[::3]:
        for _ in range(20):
            for write in (("pfadd", f"activity:logins:{day}", dice.randrange(150)), ("incrby", f"activity:interactions:{day}", 1)):
                pair.run(*command(*write))
                pair.run(*command("expire", write[1], 15_778_476))
    for day in days:
        pair.run(*command("pfcount", f"activity:logins:{day}"))
    for reader, prefix in (("pfcount", "activity:logins"), ("mget", "activity:interactions")):
        pair.run(*command(reader, *(f"{prefix}:{period}" for period in (*days, *range(10, 15)))))


def gitlab(pair: Pair) -> None:
    """lib/gitlab/redis/hll.rb: a counter for each week, written in a transaction with 300 values in each command."""
    keys = [f"{{hll_counters}}_i_code_review-2026-{week}" for week in range(10, 15)]
    # The second and the third counter outgrow the sparse encoding.
    for key, users in zip([*keys[:3], keys[0]], (range(1), range(2000), range(1000, 21_000), range(400))):
        batches = [command("pfadd", key, *users[first:first + 300]) for first in range(0, len(users), 300)]
        pair.transaction([*batches, command("expire", key, 42 * DAY)], b"exec")
        pair.run(*command("pfcount", key))
        pair.run(*command("pfcount", *keys))


def sentry(pair: Pair) -> None:
    """src/sentry/tsdb/redis.py: the users that an issue has affected, for each hour. Unions and merges move counters with GET and MSET."""
    expiry = int(time.time()) + 7 * DAY

    def keys(issue: int) -> list[str]:
        return [f"ts:300:{492_400 + hour}:{issue}{environment}" for hour in range(4) for environment in ("", "?e=1")]

    for issue, users in ((1, 3), (2, 60), (3, 2500)):
        for number, key in enumerate(keys(issue)[:6]):
            pair.pipeline([command("pfadd", key, *(f"id:{number * users // 2 + user}" for user in range(users))),
                           command("expireat", key, expiry)])
        for key in keys(issue):
            pair.run(*command("pfcount", key))
        pair.run(*command("pfcount", *keys(issue)))

    # Each server gets the other's bytes, so both must understand them.
    def move(source: str, destination: str) -> None:
        ours, theirs = pair.both(*command("get", source))
        pair.expect((ours.value is None) == (theirs.value is None), ("get", source), ours, theirs)
        pair.run(*command("del", source))
        if ours.value and theirs.value:
            pair.ours.ask(*command("mset", destination, theirs.value))
            pair.theirs.ask(*command("mset", destination, ours.value))

    for issues in ((1, 2), (1, 2, 3)):
        pair.run(*command("pfmerge", "ts:union:p:0", *(key for issue in issues for key in keys(issue))))
        move("ts:union:p:0", "ts:union:a:0")
        pair.pipeline([command("pfmerge", "ts:union:a", "ts:union:a:0"), command("pfcount", "ts:union:a"),
                       command("del", "ts:union:a", "ts:union:a:0")])
    for destination, *sources in zip(keys(1), keys(2), keys(3)):
        moved = [f"ts:merge:{number}" for number in range(len(sources))]
        for source, temporary in zip(sources, moved):
            move(source, temporary)
        pair.pipeline([command("pfmerge", destination, destination, *moved), command("del", *moved),
                       command("expireat", destination, expiry)])
        pair.run(*command("pfcount", destination))


# The calls of Sentry's script for frequency tables: the most frequent items are in a sorted set, and the counters of a
# count-min sketch in a hash with binary fields. A merge of two issues moves both as MessagePack.
SKETCH = """
for _, item in ipairs(ARGV) do
  local score = redis.call('ZINCRBY', KEYS[1], 1, item)
  for row = 1, 3 do
    local field = struct.pack('>HH', row, bit.rol(struct.unpack('<I3', item), row) % 128 + 1)
    redis.call('HSET', KEYS[2], field, math.max(score, tonumber(redis.call('HGET', KEYS[2], field)) or 0))
  end
end
redis.call('ZREMRANGEBYRANK', KEYS[1], 0, -51)
return cmsgpack.pack(redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES'))
"""


def sentry_frequencies(pair: Pair) -> None:
    dice = random.Random(3)
    for _ in range(5):
        pair.run(*command("eval", SKETCH, 2, "ts:404:492400:1:i", "ts:404:492400:1:e", *(dice.randrange(100, 180) for _ in range(30))))


class Replays(ComparingCase):
    def test_same_replies_and_data(self) -> None:
        self.compare(mastodon, gitlab, sentry, sentry_frequencies, sidekiq_7, sidekiq_8)
        self.saw("the counters of Mastodon, GitLab and Sentry, and the metrics of Sidekiq 7 and 8")


if __name__ == "__main__":
    main()
