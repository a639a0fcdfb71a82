#!/usr/bin/env python3
"""The path that users take: TLS, and HAProxy with the shipped configuration. The peer is one Valkey that syncs each write, behind the
same HAProxy and with TLS on both sides too."""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
from statistics import median

from interruption import BenchError, run_to_end, say
from patronus import ROOT, Authority, Patronus, find_binary
from redis_clients import CLIENTS, Redis, find_valkey, make_token
from redis_commands import COMMANDS, VALUE, Target
from report import text_table
from systems import Cluster, Node, end_with_parent, free_ports

CONFIGURATION = ROOT / "deploy/haproxy/haproxy.cfg"
# A loopback address at which a node speaks TLS to Redis clients.
WITH_TLS = "[::ffff:127.0.0.1]"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=2, help="of a run (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="the median of so many is shown (%(default)s)")
    return parser.parse_args()


class TlsTarget(Target):
    def options(self, address: str) -> list[str]:
        return [*super().options(address), "--tls", "--insecure"]


class Balancer:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"balancer-run-{os.getpid()}"
        self.running: list[Cluster] = []
        self.rates: dict[str, dict[str, list[float]]] = {}

    def start_haproxy(self, ours: Patronus, authority: Authority, ports: dict[str, int]) -> None:
        certificate = authority.issue_host("localhost")
        leader = ours.node_at(ours.leader())
        # Two more listeners show the peer, and what it would gain to send all clients to the leader.
        servers = {"valkey": f"127.0.0.1:{ports['valkey itself']}", "leader": f"127.0.0.1:{redis_port(leader)} send-proxy-v2"}
        more = self.directory / "more.cfg"
        more.write_text("defaults more\n mode tcp\n timeout client 1h\n timeout server 1h\n timeout connect 1s\n" + "".join(
            f"listen {name}\n bind 127.0.0.1:{ports[name]} ssl crt {certificate}\n server one {server} ssl verify none\n"
            for name, server in servers.items()))
        settings = {"BIND": f"127.0.0.1:{ports['https']}", "STATS": f"127.0.0.1:{ports['statistics']}", "CERT": certificate,
                    "CA": authority.certificate, "CRL": authority.revoked, "LUA": CONFIGURATION.with_name("login.lua"),
                    "REDIS": f"127.0.0.1:{ports['redis']} ssl crt {certificate}"}
        for number, (node, address) in enumerate(zip(ours.nodes, ours.addresses), 1):
            settings |= {f"ID{number}": node.name, f"NODE{number}": address, f"PORT{number}": address.rpartition(":")[2],
                         f"REDIS_NODE{number}": f"127.0.0.1:{redis_port(node)}"}
        front = Cluster()
        front.name, front.context = "haproxy", ours.context
        front.nodes = [Node("haproxy", [shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-f", str(CONFIGURATION), "-f", str(more)],
                            {f"FRONT_{name}": str(value) for name, value in settings.items()}, self.directory / "haproxy.log")]
        self.running.append(front)
        front.nodes[0].start()
        front.wait_for("HAProxy to answer", lambda: front.ask(f"127.0.0.1:{ports['https']}", "GET", "/health/ready") is not None)

    def run(self) -> None:
        names = ("https", "statistics", "redis", "leader", "valkey", "valkey itself")
        ports = dict(zip(names, free_ports(len(names))))
        binary = find_binary("patronusd", "PATRONUSD")
        self.directory.mkdir(parents=True)
        authority = Authority(self.directory / "tls", os.path.join(os.path.dirname(binary), "patronusctl"))
        ours = Patronus(binary, self.directory, [f"PATRONUS_REDIS_ADDR={WITH_TLS}:{{port}}"], authority=authority)
        valkey = Redis(find_valkey(), self.directory / "valkey", "--tls-port", str(ports["valkey itself"]), "--tls-auth-clients", "no",
                       "--tls-cert-file", str(authority.certificate_of("n1")), "--tls-key-file", str(authority.key_of("n1")))
        for cluster in (ours, valkey):
            self.running.append(cluster)
            cluster.start()
        token = make_token(ours)
        self.start_haproxy(ours, authority, ports)
        targets = {"Valkey": TlsTarget([f":{ports['valkey itself']}"]), "Valkey, HAProxy": TlsTarget([f":{ports['valkey']}"]),
                   "nodes": TlsTarget([f":{redis_port(node)}" for node in ours.nodes], token),
                   "nodes, HAProxy": TlsTarget([f":{ports['redis']}"], token), "leader, HAProxy": TlsTarget([f":{ports['leader']}"], token)}
        targets["nodes"].ask("SET", "page", VALUE)
        for _ in range(self.arguments.rounds):
            for name in ("SET", "GET"):
                for column, target in targets.items():
                    earlier = self.rates.get(name, {}).get(column) or [15_000]
                    self.note(name, column, target.rate(COMMANDS[name], int(earlier[-1] * self.arguments.seconds), 1))
            for column, address in (("nodes", ours.leader()), ("nodes, HAProxy", f"127.0.0.1:{ports['https']}")):
                self.note("HTTPS GET", column, self.http_rate(address, token))

    def http_rate(self, address: str, token: str) -> float:
        line = ["wrk", "-t1", f"-c{CLIENTS}", f"-d{self.arguments.seconds}s", "-H", f"Authorization: Bearer {token}",
                f"https://{address}/api/v1/state/redis/page"]
        output = subprocess.run(line, capture_output=True, text=True, check=False, preexec_fn=end_with_parent).stdout
        found = re.search(r"Requests/sec:\s*(\S+)", output)
        if not found or "Non-2xx" in output:
            raise BenchError(f"wrk: {output}")
        return float(found[1])

    def note(self, name: str, column: str, rate: float) -> None:
        self.rates.setdefault(name, {}).setdefault(column, []).append(rate)
        say(f"{name}, {column}: {rate:,.0f}/s")

    def stop(self) -> None:
        while self.running:
            self.running.pop().stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def render(self) -> str:
        columns = list(self.rates["SET"])
        rows = [[name, *(f"{median(rates[column]):,.0f}" if column in rates else "-" for column in columns)]
                for name, rates in self.rates.items()]
        return "\n".join(text_table([[f"{CLIENTS} clients with TLS, per second", *columns], *rows]))


def redis_port(node: Node) -> str:
    return node.environment["PATRONUS_REDIS_ADDR"].rpartition(":")[2]


if __name__ == "__main__":
    print(run_to_end("balancer", lambda: Balancer(parse_arguments())).render())
