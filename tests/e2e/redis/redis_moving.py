"""What the tests of patronusctl redis import and export share."""

from __future__ import annotations

import fcntl
import json
import signal
import subprocess
import tempfile
import termios
from collections import defaultdict
from pathlib import Path
from typing import Any, Mapping, Optional, Sequence

import redis

from case import Case, SharedClusterCase
from certificates import patronusctl
from cluster import Cluster, Node, clean_environment
from confirmation import confirmed
from ports import Ports
from processes import end_with_parent
from programs import require_program
from waiting import DEADLINE_SECONDS, wait_for

SECRET = "s3cr@t/word"
LOGIN = ":s3cr%40t%2Fword@"
MIB = 1 << 20
HOUR_MS = 3_600_000


def content_of(client: Any, key: bytes) -> Any:
    kind = client.type(key).decode()
    if kind == "stream":
        info = client.xinfo_stream(key)
        groups = [(group, [(one["name"], one["pending"]) for one in client.xinfo_consumers(key, group["name"])],
                   [(one["message_id"], one["consumer"], one["times_delivered"], one["time_since_delivered"] // HOUR_MS)
                    for one in client.xpending_range(key, group["name"], min="-", max="+", count=9999)])
                  for group in client.xinfo_groups(key)]
        return client.xrange(key), groups, [info[name] for name in ("last-generated-id", "entries-added", "max-deleted-entry-id")]
    return kind, {"string": client.get, "hash": client.hgetall, "set": client.smembers,
                  "list": lambda name: client.lrange(name, 0, -1),
                  "zset": lambda name: client.zrange(name, 0, -1, withscores=True)}[kind](key)


def contents_of(client: Any) -> dict[bytes, Any]:
    return {key: content_of(client, key) for key in client.keys()}


class Following:
    """patronusctl with --follow. `terminal` is the descriptor of a pseudoterminal for its input."""

    def __init__(self, command: list[str], settings: Mapping[str, str], directory: Path, terminal: Optional[int]) -> None:
        def prepare() -> None:
            end_with_parent()
            if terminal is not None:
                fcntl.ioctl(0, termios.TIOCSCTTY, 0)
        self.output, self.errors = directory / "output", directory / "errors"
        with self.output.open("wb") as output, self.errors.open("wb") as errors:
            self.process = subprocess.Popen(command, env=clean_environment(settings), stdout=output, stderr=errors, preexec_fn=prepare,
                                            stdin=subprocess.DEVNULL if terminal is None else terminal, start_new_session=True)

    def wait_said(self, text: str, times: int = 1, seconds: float = DEADLINE_SECONDS) -> Following:
        wait_for(f"'{text}'", lambda: self.errors.read_text().count(text) >= times or self.process.poll() is not None, seconds)
        assert self.errors.read_text().count(text) >= times, self.errors.read_text()
        return self

    def ready(self, seconds: float = DEADLINE_SECONDS) -> Following:
        return self.wait_said("ready for cutover", seconds=seconds)

    def ended(self, code: int, text: str = "") -> Any:
        """Its report, if it has printed one."""
        self.process.wait(DEADLINE_SECONDS)
        said = self.errors.read_text()
        assert self.process.returncode == code and text in said, f"{self.process.returncode}: {said}{self.output.read_text()[:2000]}"
        return json.loads(self.output.read_text() or "null")

    def cut_over(self, code: int = 0, text: str = "") -> Any:
        self.process.send_signal(signal.SIGUSR1)
        return self.ended(code, text)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class MoveTools(Case):
    """`source` is a Redis, and `namespace` is the test's own in the cluster."""

    cluster: Cluster
    node: Node

    def start_source(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.namespace = self._testMethodName[5:40]
        self.servers: dict[int, subprocess.Popen[bytes]] = {}
        self.port = self.start_redis()
        self.source = self.client(self.port)

    def spawn_redis(self, port: int, *options: str, program: Optional[Path] = None) -> subprocess.Popen[bytes]:
        process = subprocess.Popen([program or require_program("redis-server"), "--bind", "127.0.0.1", "--port", str(port),
                                    "--save", "", "--requirepass", SECRET, "--databases", "20", *options],
                                   cwd=self.directory, stdout=subprocess.DEVNULL, preexec_fn=end_with_parent)
        self.servers[port] = process
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start_redis(self, *options: str, program: Optional[Path] = None, port: int = 0) -> int:
        port = port or self.ports.take()
        self.spawn_redis(port, *options, program=program)

        def answers() -> bool:
            try:
                return bool(self.client(port).ping())
            except redis.ConnectionError:
                return False
        wait_for("Redis", answers)
        return port

    def client(self, port: int, database: int = 0) -> Any:
        client = redis.Redis("127.0.0.1", port, database, SECRET)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def ctl(self, code: int, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
        settings = {"PATRONUS_TOKEN": str(self.node.token), "XDG_STATE_HOME": str(self.directory), **environment}
        done = subprocess.run([str(patronusctl()), "--endpoint", f"http://{self.node.address}", *confirmed(arguments)],
                              env=clean_environment(settings), capture_output=True, text=True, timeout=300, check=False,
                              stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, code, done.stdout[-2000:] + done.stderr)
        self.assertNotIn("s3cr", done.stdout + done.stderr)
        return done

    def move(self, code: int, verb: str, *options: str, port: int = 0, path: str = "") -> Any:
        url = self.url(port) + path
        return json.loads(self.ctl(code, "-o", "json", "redis", verb, url, "--namespace", self.namespace, *options).stdout)

    def url(self, port: int = 0) -> str:
        return f"redis://{LOGIN}127.0.0.1:{port or self.port}"

    def check(self, code: int, verb: str, *options: str, port: int = 0) -> dict[tuple[str, str], str]:
        """The messages of --check by their level and code."""
        found: dict[tuple[str, str], str] = defaultdict(str)
        for finding in self.move(code, verb, "--check", *options, port=port)["findings"]:
            found[finding["level"], finding["code"]] += finding["message"]
        return dict(found)

    def over_http(self, way: str, *commands: Sequence[Any], namespace: str = "") -> bytes:
        """Runs commands in the cluster; `way` is read or write."""
        packed = b"".join(piece for command in commands for piece in redis.Connection().pack_command(*command))
        path = f"/api/v1/redis/{namespace or self.namespace}/{way}"
        return self.assert_status(self.node.ask("POST", path, packed, {"Content-Type": "application/x-resp"}), 200).body

    def follow(self, verb: str, *options: str, port: int = 0, terminal: Optional[int] = None) -> Following:
        endpoints = [word for node in (self.node, *self.cluster.others(self.node)) for word in ("--endpoint", f"http://{node.address}")]
        following = Following([str(patronusctl()), *endpoints, "-o", "json", "redis", verb, self.url(port), "--namespace", self.namespace,
                               "--follow", "--yes", *options],
                              {"PATRONUS_TOKEN": str(self.node.token), "XDG_STATE_HOME": str(self.directory)},
                              Path(tempfile.mkdtemp(dir=self.directory)), terminal)
        self.addCleanup(following.kill)
        return following


class MoveCase(MoveTools, SharedClusterCase):
    def setUp(self) -> None:
        self.node = self.cluster.followers()[0]
        self.start_source()
