"""Copies of data directories, as the hypervisor of a virtual machine makes them, and what an operator then runs."""

from __future__ import annotations

import json
import shlex
import shutil
import subprocess
from pathlib import Path

from certificates import patronusctl
from cluster import CLUSTER_SECRET, Cluster, Node, clean_environment
from confirmation import confirmed
from waiting import wait_for


def take_image(node, to: Path) -> Path:
    """The files of one moment: the process stands still meanwhile."""
    runs = node.alive()
    if runs:
        node.pause()
        wait_for(f"{node} to stand still", lambda: all(
            stat.read_text().rsplit(")", 1)[1].split()[0] == "T" for stat in Path(f"/proc/{node.process.pid}/task").glob("*/stat")))
    shutil.copytree(node.data, to)
    if runs:
        node.resume()
    return to


def roll_back(node: Node, image: Path) -> None:
    shutil.rmtree(node.data)
    shutil.copytree(image, node.data)


def was_set_aside(node: Node) -> bool:
    return (node.data / "aside-1").exists()


def run(cluster: Cluster, command: str) -> subprocess.CompletedProcess:
    """A command as a finding prints it, by an operator who has the cluster secret, a token, and all nodes as endpoints."""
    program, *arguments = shlex.split(command)
    assert Path(program).name == "patronusctl", command
    scheme = "https" if cluster.authority else "http"
    settings = {"HOME": str(cluster.directory), "PATRONUS_CLUSTER_SECRET": CLUSTER_SECRET,
                "PATRONUS_TOKEN": cluster.nodes[0].token or "",
                "PATRONUS_ENDPOINTS": ",".join(f"{scheme}://{node.address}" for node in cluster.nodes)}
    if cluster.authority:
        arguments += ["--ca", cluster.nodes[0].environment["PATRONUS_PEER_CA"]]
    return subprocess.run([str(patronusctl()), *confirmed(arguments)], env=clean_environment(settings), capture_output=True,
                          text=True, stdin=subprocess.DEVNULL, timeout=90, check=False)


def succeed(cluster: Cluster, command: str) -> str:
    done = run(cluster, command)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def finding(node: Node, code: str):
    """The finding with this code that the node reports; None if there is none."""
    answer = node.ask("GET", "/api/v1/cluster/findings")
    found = answer.json()["findings"] if answer.status == 200 else []
    return next((one for one in found if one["code"] == code), None)


def finding_of_doctor(cluster: Cluster, code: str):
    found = json.loads(run(cluster, "patronusctl doctor -o json").stdout)["findings"]
    return next((one for one in found if one["code"] == code), None)
