#!/usr/bin/env python3
"""Runs three nodes that were built with the preset training under the usual kinds of load, and writes the profile with which the
compiler builds the preset release. deploy/build.sh calls it."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import secrets
import shutil
import subprocess
import tempfile
from pathlib import Path

from interruption import BenchError, run_to_end, say
from load_generator import run_load
from patronus import Authority, Patronus
from redis_clients import SETTING, make_token
from sharing.clients import Redis
from systems import end_with_parent

KEYS = 10_000
SECONDS = 2
# Workload, clients, and further options of patronus-load.
LOADS = (("patronus-write", 64, ["--each-key-once"]), ("etcd-grpc-write", 64, ["--each-key-once"]),
         *((f"{protocol}-{op}", clients, ["--seconds", str(SECONDS if clients > 1 else 1)])
           for protocol in ("patronus", "etcd-grpc") for op in ("write", "read") for clients in (64, 1)),
         ("patronus-write", 64, ["--seconds", str(SECONDS), "--new-keys", str(KEYS)]))
VALUE = "v" * 200
# Each @ is one of so many numbers. The first commands write enough for several checkpoints, and some of their keys expire.
COMMANDS = (("SET session:@ VALUE EX 7200", 10**9, 300_000), ("SET short:@ v PX 2000", 10**9, 20_000), ("SET key:@ VALUE", KEYS, 100_000),
            *((words, KEYS, 40_000) for words in (
                "GET key:@", "INCR count:@", "EXPIRE key:@ 7200", "DEL count:@", "HSET hash field:@ VALUE", "HGET hash field:@",
                "LPUSH list VALUE", "RPOP list", "SADD set member:@", "ZADD zset @ member:@", "XADD stream * f v")))
# What job queues do: each script adds a job, and finishes the oldest one.
QUEUE_SCRIPT = """
local id = redis.call('INCR', KEYS[1])
redis.call('HMSET', 'job:' .. id, 'name', 'job', 'data', ARGV[1], 'options', cjson.encode({attempts = 0}))
redis.call('LPUSH', KEYS[2], id)
redis.call('XADD', KEYS[4], 'MAXLEN', '~', 1000, '*', 'event', 'added', 'job', id)
if redis.call('LLEN', KEYS[2]) < 2000 or redis.call('HEXISTS', 'job:settings', 'paused') == 1 then return id end
local oldest = redis.call('RPOPLPUSH', KEYS[2], 'job:active')
redis.call('SET', 'job:' .. oldest .. ':lock', id, 'PX', 30000)
redis.call('HINCRBY', 'job:' .. oldest, 'attempts', 1)
redis.call('LREM', 'job:active', -1, oldest)
redis.call('ZADD', KEYS[3], id, oldest)
redis.call('DEL', 'job:' .. oldest .. ':lock')
return {redis.call('HMGET', 'job:' .. oldest, 'name', 'data'), redis.call('HGETALL', 'job:' .. oldest)}
"""
COMMANDS += (("EVAL QUEUE_SCRIPT 4 job:id job:waiting job:done job:events VALUE", KEYS, 20_000),)
# The compiler makes what the profile doesn't show small rather than fast, and these must not hold up other clients.
LARGE_COMMANDS = ("HGETALL hash", "SMEMBERS set", "ZRANGE zset 0 -1 WITHSCORES", "XRANGE stream - +", "SCAN 0 COUNT 10000 MATCH *9",
                  "ZUNIONSTORE both 2 zset set", "ZREMRANGEBYRANK both 0 -2", "SORT set ALPHA STORE sorted", "LRANGE sorted 0 -1")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the directory with patronus-load, and the patronusd that records a profile")
    parser.add_argument("profile", type=Path, help="the file to write")
    return parser.parse_args()


class OpenSslAuthority(Authority):
    """patronusctl, which usually makes the certificates, can be built only after the training."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        directory.mkdir()
        self.secret.touch(0o600)
        self.secret.write_text(secrets.token_hex(32))
        self.make("ca", "-addext", "keyUsage=critical,keyCertSign")

    def issue(self, node: str, *options: str) -> None:
        self.make(node, "-CA", str(self.certificate), "-CAkey", str(self.key_of("ca")), "-addext", "basicConstraints=critical,CA:FALSE",
                  "-addext", "extendedKeyUsage=serverAuth,clientAuth", "-addext", f"subjectAltName=URI:patronus:node:{node},IP:127.0.0.1")

    def make(self, name: str, *options: str) -> None:
        done = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "365",
                               "-subj", f"/CN={name}", "-keyout", str(self.key_of(name)), "-out", str(self.certificate_of(name)), *options],
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise BenchError(f"openssl: {done.stderr.strip()}")

    def environment_of(self, node: str) -> dict[str, str]:
        return {name: value for name, value in super().environment_of(node).items() if value != str(self.revoked)}


class Training:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.profile = arguments.profile
        self.load = str(arguments.build.resolve() / "patronus-load")
        self.directory = Path(tempfile.mkdtemp(prefix="training-", dir=self.profile.parent)).resolve()
        # Nodes speak TLS with each other, as in production. The load generators speak none.
        authority = OpenSslAuthority(self.directory / "tls")
        self.cluster = Patronus(str(arguments.build.resolve() / "patronusd"), self.directory,
                                [SETTING, "PATRONUS_LISTEN_PLAIN=127.0.0.1:{port}", "PATRONUS_ETCD_ADDR=127.0.0.1:{port}",
                                 "PATRONUS_DRAIN_GRACE=0s", "LLVM_PROFILE_FILE={data}-%p.profraw"], authority=authority)

    def addresses(self, setting: str) -> list[str]:
        return [node.environment[setting] for node in self.cluster.nodes]

    def run(self) -> None:
        cluster = self.cluster
        cluster.start()
        for workload, clients, options in LOADS:
            say(f"training: {workload} by {clients} clients")
            addresses = self.addresses("PATRONUS_ETCD_ADDR" if "grpc" in workload else "PATRONUS_LISTEN_PLAIN")
            run_load(self.load, workload, cluster, addresses, ["--keys", str(KEYS), "--clients", str(clients), *options], 120)
        self.run_redis_clients(make_token(cluster))
        say("training: a restart")
        cluster.nodes[0].stop()
        cluster.nodes[0].start()
        cluster.wait_for("the node to be back", cluster.is_settled, 120)
        cluster.stop()
        self.merge(len(cluster.nodes) + 1)

    def run_redis_clients(self, token: str) -> None:
        addresses = self.addresses("PATRONUS_REDIS_ADDR")
        for number, (text, numbers, count) in enumerate(COMMANDS):
            say(f"training: {text}")
            words = [{"VALUE": VALUE, "QUEUE_SCRIPT": QUEUE_SCRIPT}.get(word, word) for word in text.replace("@", "__rand_int__").split()]
            for pipeline, requests in ((16, count), (1, count // 10)):
                port = addresses[(number + pipeline) % len(addresses)].rpartition(":")[2]
                line = ["redis-benchmark", "-q", "-p", port, "-a", token, "-r", str(numbers), "-n", str(requests), "-P", str(pipeline)]
                done = subprocess.run([*line, *words], capture_output=True, text=True, timeout=600, preexec_fn=end_with_parent)
                if done.returncode != 0:
                    raise BenchError(f"redis-benchmark {text}: {done.stderr.strip()}")
        say("training: large commands")
        client = Redis(addresses[0], token)
        for text in LARGE_COMMANDS * 10:
            client.do(*text.split())

    def merge(self, processes: int) -> None:
        """A node writes its profile when it ends in order."""
        recorded = [str(file) for file in self.directory.glob("*.profraw") if file.stat().st_size > 0]
        if len(recorded) != processes:
            raise BenchError(f"{len(recorded)} of {processes} processes wrote a profile; was the program built with the preset training?")
        subprocess.run(["llvm-profdata-22", "merge", "-o", str(self.profile), *recorded], check=True)

    def stop(self) -> None:
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


if __name__ == "__main__":
    run_to_end("train", lambda: Training(parse_arguments()))
