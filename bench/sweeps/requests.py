"""The CPU time of each of etcd's methods and of each route, and the time of patronusctl's long commands."""

from __future__ import annotations

import os
import subprocess
import time
from pathlib import Path
from statistics import median
from typing import Any, Callable

from interruption import BenchError
from sharing.clients import Grpc, Http, SharedCluster
from sweeps.rows import cpu_nanoseconds, wait_for_rest
from systems import Etcd, Node

SAMPLES = 3
# With the state of the routes' cases. FILE is written by one command and read by the next.
COMMANDS = ("status", "doctor", "user list", "token list", "namespace list", "app list", "audit list --limit 30000", "path list",
            "alarm list", "site list", "site export FILE.csv", "site import FILE.csv", "policy list", "policy pairs",
            "state list app", "state export app FILE.json", "state import copy FILE.json", "snapshot save FILE.snapshot",
            "snapshot status FILE.snapshot")


class EtcdPeer:
    """What EtcdCases uses of a cluster."""

    token = ""

    def __init__(self, cluster: Etcd) -> None:
        self.address = cluster.leader()

    def http(self, token: str) -> Http:
        return Http(self.address, token)

    def grpc(self, token: str) -> Grpc:
        return Grpc(self.address, token)


def cpu_of(node: Node, prepare: Callable[[], Callable[[], Any]]) -> float:
    samples = []
    for _ in range(SAMPLES):
        request = prepare()
        before = wait_for_rest(node)
        request()
        samples.append((cpu_nanoseconds(node) - before) / 1e3)
    return median(samples)


def time_of(cluster: SharedCluster, program: str, words: str, directory: Path) -> float:
    cluster.renew_login()
    settings = {"PATRONUS_ENDPOINTS": "http://" + cluster.addresses[0], "PATRONUS_TOKEN": cluster.token, "HOME": str(directory)}
    began = time.monotonic()
    done = subprocess.run([program, "--yes", *words.replace("FILE", str(directory / "file")).split()], env=os.environ | settings,
                          capture_output=True, text=True, check=False)
    # With code 3 it reports findings, such as uplinks that don't answer.
    if done.returncode not in (0, 3):
        raise BenchError(f"patronusctl {words}: {done.stderr.strip()}")
    return (time.monotonic() - began) * 1e6
