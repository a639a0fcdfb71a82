"""Redis's own tools and patronusctl show what an application does at all nodes, whichever node HAProxy chooses."""

from __future__ import annotations

import json
import subprocess
import tempfile
from contextlib import ExitStack, closing
from pathlib import Path

from case import main
from client import Client, Unreachable
from cluster import clean_environment
from offsite import Program, installed
from operators import Ctl
from ports import Ports
from redis_cluster import RedisCluster
from redis_uses import PROGRAMS
from redis_wire import Wire
from waiting import wait_for


class Tools(Ctl):
    def test_tools_through_haproxy(self):
        with ExitStack() as self.stack:
            self.ports = Ports()
            self.stack.callback(self.ports.release)
            self.directory = Path(self.stack.enter_context(tempfile.TemporaryDirectory(prefix="patronus-e2e-")))
            self.cluster = self.stack.enter_context(RedisCluster(self.ports).start())
            self.tokens = {name: self.add(name) for name in ("shop", "jobs")}
            self.wires = [self.connect("shop", port) for port in self.cluster.node_ports]
            for number, wire in enumerate(self.wires):
                wire.ask(b"set", b"key%d" % number, b"v")
                wire.ask(b"mget", b"key0", b"none", b"nor")
            for check in (self.stat, self.exporter, self.bullmq, self.slow_commands, self.monitor, self.kill, self.node_that_hangs):
                check()

    def add(self, name):
        made = self.cluster.nodes[0].post("/api/v1/applications", {"name": name, "redis": True, "quota_bytes": 64 << 20})
        return self.assert_status(made, 201).json()["token"]

    def url(self, name):
        return f"redis://{name}:{self.tokens[name]}@127.0.0.1:{self.cluster.redis_port}"

    def connect(self, name, port):
        tls = self.cluster.authority.client_context() if port == self.cluster.node_ports[-1] else None
        wire = self.stack.enter_context(closing(Wire(port, tls)))
        self.assertEqual(wire.ask(b"auth", name.encode(), self.tokens[name].encode()).value, b"OK")
        return wire

    def start(self, name, *command, **environment):
        program = Program(list(command), environment, self.directory / name)
        self.stack.callback(program.kill)
        return program

    def ctl(self, *arguments):
        operator = self.operator(self.cluster)
        first = self.cluster.nodes[0]
        done = operator.run("app", *arguments, *operator.flags([first]), PATRONUS_TOKEN=str(first.token))
        self.ok(done)
        return done

    def stat(self):
        cli = self.start("stat", "stdbuf", "-oL", "redis-cli", "--no-auth-warning", "-u", self.url("shop"), "--stat", "-i", "0.05")
        first, second = wait_for("two lines", lambda: len(lines := cli.log.read_text().splitlines()) > 4 and lines[2:4])
        cli.kill()
        keys, _, clients, blocked, requests, _, connections = first.split()
        # Three commands at each node, and redis-cli's AUTH.
        self.assertEqual((keys, clients, blocked, requests, connections), ("3", "4", "0", "10", "4"), first)
        self.assertIn("11 (+1)", second)
        self.saw(second)

    def exporter(self):
        port = self.ports.take()
        exporter = self.start("exporter", "prometheus-redis-exporter", f"--web.listen-address=127.0.0.1:{port}", REDIS_USER="shop",
                              REDIS_PASSWORD=self.tokens["shop"], REDIS_ADDR=f"redis://127.0.0.1:{self.cluster.redis_port}")

        def scrape():
            try:
                return Client(port).ask("GET", "/metrics").text().splitlines()
            except Unreachable:
                return None

        metrics = dict(line.rsplit(" ", 1) for line in wait_for("the exporter", scrape) if line.startswith("redis_"))
        exporter.kill()
        wanted = {"redis_up": 1, "redis_keyspace_hits_total": 3, "redis_keyspace_misses_total": 6, 'redis_db_keys{db="db0"}': 3,
                  'redis_commands_total{cmd="set"}': 3, "redis_memory_max_bytes": 64 << 20, "redis_slowlog_length": 0}
        self.assertEqual({name: float(metrics.get(name, "nan")) for name in wanted}, wanted)
        self.assertEqual(float(metrics["redis_exporter_last_scrape_error{err=\"\"}"]), 0)
        errors = self.cluster.nodes[0].ask("GET", "/api/v1/activity/errors?application=shop").json()["items"]
        self.assertEqual(errors, [])
        self.saw(f"the exporter has {len({name.split('{')[0] for name in metrics})} metrics")

    def bullmq(self):
        home = installed("clients")
        done = subprocess.run(["node", str(PROGRAMS / "bull_board.js")], capture_output=True, text=True, timeout=60, check=False,
                              env=clean_environment({"PACKAGES_HOME": str(home), "REDIS_URL": self.url("jobs")}))
        self.assertEqual(done.returncode, 0, done.stderr)
        shown = json.loads(done.stdout)
        self.assertEqual(len({worker["id"] for worker in shown["workers"]}), 6, shown["workers"])
        self.assertGreater(len({worker["laddr"] for worker in shown["workers"]}), 1, "they are at several nodes")
        # The queue has one connection, and each worker two.
        self.assertEqual((shown["stats"]["clients"]["connected"], shown["stats"]["memory"]["total"]), (13, 64 << 20), shown["stats"])
        self.assertEqual(shown["board"]["queues"][0]["counts"]["delayed"], 1)
        self.saw(f"six workers; bull-board says {shown['stats']}")

    def slow_commands(self):
        for wire in self.wires:
            wire.ask(b"eval", b"for i = 1, 2e7 do end", b"1", b"report")
        self.wires[2].ask(b"set", b"huge", bytes(1 << 20))
        entries = self.wires[0].ask(b"slowlog", b"get").value
        self.assertEqual([entry.value[3].value[0].value for entry in entries], [b"set", b"eval", b"eval", b"eval"])
        self.assertNotIn("huge", repr(self.connect("jobs", self.cluster.redis_port).ask(b"slowlog", b"get")))
        slow = json.loads(self.ctl("slow", "shop", "-o", "json").stdout)["items"]
        self.assertEqual({one["node"] for one in slow}, {node.name for node in self.cluster.nodes})
        self.assertIn("eval for i = 1, 2e7 do end 1 report", self.ctl("slow", "shop").stdout)
        top = self.ctl("top").stdout
        self.assertEqual(top.splitlines()[1].split()[5], "4", "the slow commands of all nodes")
        self.assertEqual([line.split()[0] for line in top.splitlines()], ["NAME", "shop", "jobs"], top)
        self.saw(top)

    def monitor(self):
        monitor = self.connect("shop", self.cluster.redis_port)
        self.assertEqual(monitor.ask(b"monitor").value, b"OK")
        self.connect("jobs", self.cluster.redis_port).ask(b"get", b"other")
        for number, wire in enumerate(self.wires):
            wire.ask(b"get", b"key%d" % number)
        self.assertEqual({monitor.read().value.split(b"] ")[1] for _ in self.wires}, {b'"get" "key%d"' % number for number in range(3)})

    def kill(self):
        leaked = [self.connect("shop", self.cluster.redis_port) for _ in range(6)]
        for wire in leaked:
            wire.ask(b"client", b"setname", b"leak")
        listed = self.ctl("clients", "shop").stdout
        self.assertEqual(listed.count(" leak "), 6, listed)
        for wire in leaked:
            self.assertEqual(self.wires[0].ask(b"client", b"kill", b"id", wire.ask(b"client", b"id").value).value, b"1")
            self.assertEqual(wire.input.read(), b"")

    def node_that_hangs(self):
        hangs = next(node for node in self.cluster.followers() if node is not self.cluster.nodes[0])
        hangs.pause()
        self.assertIn(b"patronus_missing_nodes:1", self.wires[0].ask(b"info", b"stats").value)
        self.assertIn(f"did not respond: {hangs.name}", self.ctl("top").stderr)
        hangs.resume()
        wait_for("its report", lambda: b"patronus_missing_nodes:0" in self.wires[0].ask(b"info", b"stats").value)


if __name__ == "__main__":
    main()
