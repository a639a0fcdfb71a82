#!/usr/bin/env python3
"""deploy/kubernetes: whether an API server would take it, and what its pods do when they are started, updated and scaled.

No API server is needed, nor was one tried. The pods are real processes with the rendered commands, variables, volumes, users
and probes, in networks of their own; a small stand-in does what the controller, the kubelet and kube-proxy do (pods.py,
kubernetes.py). Not tried: scheduling, limits of memory, storage classes, network policies, load balancers and the Ingress's
controller."""

from __future__ import annotations

import base64
import ctypes
import http.client
import itertools
import json
import os
import random
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
from pathlib import Path
from typing import Any

from case import Case, main
from certificates import patronusctl
from client import Client, Unreachable
from cluster import ADMIN, PASSWORD, binary
from kubernetes import Kubernetes
from manifests import SOURCE, Kustomization, check, find, secrets
from offsite import litestream
from pods import CLONE_NEWNET, Pod
from programs import require_program
from waiting import wait_for

WRITERS = 3
ROLLOUT_SECONDS = 300.0  # each pod takes 20 s, and more where the machine is busy
TARGET = "file:///data/copies"
_LIBC = ctypes.CDLL(None, use_errno=True)


def setUpModule() -> None:
    require_program("kubectl", "it renders the manifests. Debian 12 has one that is too old; install 1.29 or later")


class Balanced(Client):
    """Asks the client service: any pod that it leads to, checked by the service's name."""

    def __init__(self, kubernetes: Kubernetes, authority: Path) -> None:
        super().__init__(8443, ssl.create_default_context(cafile=str(authority)))
        self._kubernetes = kubernetes

    def _connect(self, timeout: float) -> http.client.HTTPConnection:
        addresses = self._kubernetes.endpoints()
        if not addresses:
            raise Unreachable("no pod is ready")
        assert self.context is not None
        connection = http.client.HTTPSConnection("dashboard", timeout=timeout)
        try:
            stream = socket.create_connection((random.choice(addresses), self.port), timeout)
            connection.sock = self.context.wrap_socket(stream, server_hostname="dashboard")
        except OSError as error:
            raise Unreachable(f"{addresses}: {error}") from None
        return connection


class Writing:
    """Clients that write without a break and repeat nothing: each request must succeed."""

    def __init__(self, client: Balanced) -> None:
        self._client = client
        self._stopping = threading.Event()
        self.written: list[str] = []
        self.faults: list[str] = []
        self._threads = [threading.Thread(target=self._run, args=(number,), daemon=True) for number in range(WRITERS)]

    def __enter__(self) -> Writing:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.join(30)

    def _run(self, thread: int) -> None:
        for number in itertools.count():
            if self._stopping.wait(0.02):
                return
            key = f"w{thread}-{number}"
            try:
                answer = self._client.put("load", key, b"value")
                (self.written if answer.status == 201 else self.faults).append(key if answer.status == 201 else f"{key}: {answer}")
            except Unreachable as error:
                self.faults.append(f"{key}: {error}")


class Manifests(Case):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-kubernetes-"))
        self.addCleanup(shutil.rmtree, self.directory)
        self.kustomization = Kustomization(self.directory)

    def test_an_api_server_would_take_them(self) -> None:
        plain = self.kustomization.render()
        check(plain)
        self.kustomization.use(["backup", "ingress"])
        everything = self.kustomization.render()
        check(everything)
        self.assertEqual(find(plain, "Service")["spec"]["type"], "LoadBalancer")
        self.assertEqual(find(everything, "Service")["spec"]["type"], "ClusterIP")
        backend = find(everything, "Ingress")["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]
        ports = find(everything, "Service", backend["name"])["spec"]["ports"]
        self.assertIn(backend["port"]["name"], [port["name"] for port in ports])
        authority = find(everything, "Service")["metadata"]["annotations"]["haproxy.org/server-ca"]
        self.assertIn("tls.crt", secrets(everything)[authority.removeprefix("patronus/")])
        self.saw(f"{len(plain)} objects, with both components {len(everything)}")

    def test_they_belong_together(self) -> None:
        manifests = self.kustomization.render()
        stateful = find(manifests, "StatefulSet")["spec"]
        labels = stateful["template"]["metadata"]["labels"]
        self.assertEqual(stateful["serviceName"], "dashboard-nodes")
        ports = {port["name"] for port in stateful["template"]["spec"]["containers"][0]["ports"]}
        for name in ("dashboard", "dashboard-nodes"):
            service = find(manifests, "Service", name)["spec"]
            self.assertLessEqual(service["selector"].items(), labels.items())
            self.assertLessEqual({port["targetPort"] for port in service["ports"]}, ports)
        self.assertEqual(find(manifests, "PodDisruptionBudget")["spec"]["selector"]["matchLabels"], labels)
        for name, data in secrets(manifests).items():
            self.assertNotIn(b"".join((self.directory / "authority/ca.key").read_bytes().split()),
                             b"".join(b"".join(base64.b64decode(value).split()) for value in data.values()),
                             f"{name} holds the authority's key")
        self.saw(f"{', '.join(sorted(secrets(manifests)))}: without the authority's key")

    def test_prometheus_takes_what_the_readme_says(self) -> None:
        configuration = self.directory / "prometheus.yml"
        configuration.write_text((SOURCE / "README.md").read_text().split("```yaml\n")[1].split("```")[0])
        done = subprocess.run(["promtool", "check", "config", "--syntax-only", str(configuration)], capture_output=True, text=True,
                              timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.saw("promtool finds no fault")


class Pods(Case):
    """All of it once, since most of the time goes into draining."""

    def setUp(self) -> None:
        if _LIBC.unshare(CLONE_NEWNET) != 0:
            self.skipTest(f"no network namespace can be made here: {os.strerror(ctypes.get_errno())}")
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-kubernetes-"))
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.directory.chmod(0o755)
        programs = self.directory / "programs"
        programs.mkdir()
        for program in (binary(), patronusctl(), litestream()):
            shutil.copy(program, programs)
        self.kustomization = Kustomization(self.directory)
        self.kustomization.use(["backup"])
        self.kubernetes = Kubernetes(self.directory, programs)
        self.addCleanup(self.kubernetes.close)
        targets = base64.b64encode(TARGET.encode()).decode()
        self.kubernetes.add_secret("dashboard-backup", {"PATRONUS_BACKUP_TARGETS": targets})

    def test_deploy_update_and_scale_under_load(self) -> None:
        try:
            self._deploy()
            client = Balanced(self.kubernetes, self.kustomization.tls / "ca.crt")
            client.token = self._token()
            self._look_inside()
            with Writing(client) as writing:
                self._update()
                self._grow()
                self._shrink()
            self.assertEqual(writing.faults, [])
            self.assertEqual(set(client.list_all("load")), set(writing.written))
            self._hang()
            self.assertEqual(self.kubernetes.all_faults(), [])
        except BaseException:
            print(self.kubernetes.all_faults(), self.kubernetes.logs())
            raise
        self.saw(f"three pods, updated one by one, then five, then three: {len(writing.written)} writes, "
                 "all at the first attempt; one that hung was restarted")

    def _apply(self) -> None:
        """kubectl apply, and kubectl rollout status."""
        self.kubernetes.apply(self.kustomization.render())
        wait_for("the pods to be as the manifests say", self.kubernetes.is_settled, ROLLOUT_SECONDS)

    def _exec(self, pod: str, *command: str, **settings: str) -> str:
        done = self.kubernetes.pods()[pod].execute("patronusd", *command, **settings)
        self.assertEqual(done.returncode, 0, f"{command} in {pod}: {done.stdout}{done.stderr}")
        return done.stdout

    def _log_in(self) -> None:
        self._exec("dashboard-0", "patronusctl", "login", "--email", ADMIN, PATRONUS_PASSWORD=PASSWORD)

    def _status(self) -> dict[str, Any]:
        """Whatever its exit code says of the cluster."""
        done = self.kubernetes.pods()["dashboard-0"].execute("patronusd", "patronusctl", "status", "-o", "json")
        status: dict[str, Any] = json.loads(done.stdout)
        return status

    def _wait_for_tolerance(self, nodes: int) -> None:
        wait_for(f"{nodes} nodes to be spare", lambda: bool(self._status().get("failure_tolerance") == nodes))

    def _deploy(self) -> None:
        self._apply()
        wait_for("the client service to lead to all pods", lambda: len(self.kubernetes.endpoints()) == 3)

    def _token(self) -> str:
        self._exec("dashboard-0", "patronusctl", "init-admin", "--email", ADMIN, "--cluster-secret-file", "/tls/cluster-secret",
                   PATRONUS_PASSWORD=PASSWORD)
        client = Balanced(self.kubernetes, self.kustomization.tls / "ca.crt")
        answer = self.assert_status(client.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}), 200)
        return str(answer.json()["access_token"])

    def _look_inside(self) -> None:
        """A pod has its own key alone, and can write to nothing but its volumes."""
        self.assertEqual(self._exec("dashboard-1", "ls", "/tls").split(), ["cluster-secret", "node.crt", "node.key"])
        own = (self.kustomization.tls / "dashboard-1.key").read_text()
        self.assertEqual(self._exec("dashboard-1", "cat", "/tls/node.key"), own)
        for place in ("/tls/other", "/authority/other", "/etc/other", "/other"):
            self.assertNotEqual(self.kubernetes.pods()["dashboard-1"].execute("patronusd", "touch", place).returncode, 0, place)
        self._exec("dashboard-0", "patronusctl", "backup", "now")

    def _update(self) -> None:
        before = self.kubernetes.pods()
        self.kustomization.edit("newTag: 0.2.0", "newTag: 0.2.1")
        self._apply()
        after = self.kubernetes.pods()
        self.assertFalse(set(before.values()) & set(after.values()), "each pod was replaced")
        self._log_in()

    def _grow(self) -> None:
        self.kustomization.edit("count: 3", "count: 5")
        self._apply()
        self._wait_for_tolerance(2)

    def _shrink(self) -> None:
        """One node is removed first, as README.md says. The other one is forgotten, and removed when its pod has gone."""
        self._exec("dashboard-0", "patronusctl", "--yes", "node", "remove", "dashboard-4")
        gone = self.kubernetes.pods()["dashboard-4"]
        wait_for("the removed node to end each time it is started", lambda: self._exits(gone) >= 2, ROLLOUT_SECONDS)
        self.assertEqual(set(gone.containers[0].exit_codes), {0})
        self.assertEqual(len(self._status()["nodes"]), 4)
        self.kustomization.edit("count: 5", "count: 3")
        self._apply()
        self._wait_for_tolerance(0)  # three of four voters are left
        self._exec("dashboard-0", "patronusctl", "--yes", "node", "remove", "dashboard-3")
        self._wait_for_tolerance(1)
        for name in ("data-dashboard-3", "data-dashboard-4"):
            self.kubernetes.delete_claim(name)

    def _hang(self) -> None:
        """A process that stands still loses its clients, and is then restarted."""
        pod = self.kubernetes.pods()["dashboard-2"]
        process = pod.containers[0].process
        assert process is not None
        process.send_signal(signal.SIGSTOP)
        wait_for("its pod to be unready", lambda: not pod.is_ready(), ROLLOUT_SECONDS)
        wait_for("its container to be restarted", lambda: pod.containers[0].exit_codes == [-signal.SIGKILL], ROLLOUT_SECONDS)
        wait_for("the pods to be ready again", self.kubernetes.is_settled, ROLLOUT_SECONDS)

    @staticmethod
    def _exits(pod: Pod) -> int:
        return len(pod.containers[0].exit_codes)


if __name__ == "__main__":
    main()
