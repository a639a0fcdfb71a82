"""Kubernetes' real control plane keeps its state in three nodes, with a client certificate. For make test-full."""

from __future__ import annotations

import base64
import itertools
import json
import re
import shlex
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

from case import Case, main
from control_plane import NAMESPACE, ControlPlane, kubernetes_programs
from etcd_cluster import GrpcCluster
from etcd_server import EtcdCluster
from load import Writers, check_stored
from waiting import wait_for

MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
SECRETS = f"/api/v1/namespaces/{NAMESPACE}/secrets"
# Lists and watches of secrets then reach the store itself.
UNCACHED = "--watch-cache-sizes=secrets#0"
OBJECTS = 5000
WRITERS = 8
KILLS = (True, False, True, False, True)  # whether it hits the leader


class Watcher:
    """Follows a kind of objects like a controller, but never lists them again."""

    def __init__(self, plane: ControlPlane, path: str) -> None:
        self.versions: list[int] = []
        self.fault: Any = None
        self._from = plane.get(path + "?limit=1")["metadata"]["resourceVersion"]
        threading.Thread(target=self._run, args=(plane, path), daemon=True).start()

    def _run(self, plane: ControlPlane, path: str) -> None:
        try:
            while self.fault is None:
                for event in plane.watch(f"{path}?watch=1&resourceVersion={self.versions[-1] if self.versions else self._from}"):
                    if event["type"] == "ERROR":
                        self.fault = event
                        return
                    self.versions.append(int(event["object"]["metadata"]["resourceVersion"]))
        except Exception as error:  # the test looks at it while the server is meant to run
            self.fault = error


class Churn:
    """Creates and changes objects, and remembers when each write was confirmed."""

    def __init__(self, plane: ControlPlane) -> None:
        self._plane = plane
        self.versions: dict[str, set[int]] = {MAPS: set(), SECRETS: set()}
        self.times: list[float] = []

    def _write(self, path: str, method: str, name: str, body: dict[str, Any]) -> None:
        def attempt() -> bool:
            response = self._plane.request(method, path + name, body)
            if response.status in (200, 201):
                self.versions[path].add(int(response.json()["metadata"]["resourceVersion"]))
                self.times.append(time.monotonic())
            return response.status in (200, 201) or (method == "POST" and response.status == 409)
        wait_for(f"{method} {path}{name}", attempt, 120)

    def change(self, number: int) -> None:
        path = SECRETS if number % 5 == 0 else MAPS
        self._write(path, "POST", "", {"metadata": {"name": f"churn-{number}"}})
        self._write(path, "PATCH", f"/churn-{number}", {"metadata": {"labels": {"changed": "yes"}}})

    def longest_pause(self, begin: float, end: float) -> float:
        times = [begin, *sorted(one for one in self.times if begin < one <= end)]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


class Kubernetes(Case):
    def _plane(self, *storage: str) -> ControlPlane:
        plane = ControlPlane(Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-e2e-"))), kubernetes_programs())
        self.addCleanup(plane.close)
        plane.start(*storage, UNCACHED)
        return plane

    def _reach(self, watcher: Watcher, versions: set[int]) -> None:
        wait_for("the watch to catch up", lambda: watcher.fault or max(watcher.versions, default=0) >= max(versions), 120)
        self.assertIsNone(watcher.fault)
        self.assertEqual(versions - set(watcher.versions), set(), "events are missing")
        self.assertEqual(watcher.versions, sorted(set(watcher.versions)), "events are repeated or out of order")

    def _churn(self, plane: ControlPlane, kill: Callable[[bool], Callable[[], None]]) -> str:
        """`kill` returns what starts the node again."""
        watchers = {path: Watcher(plane, path) for path in (MAPS, SECRETS)}
        churn = Churn(plane)
        pauses = []
        with ThreadPoolExecutor(WRITERS) as pool:
            changes = [pool.submit(churn.change, number) for number in range(OBJECTS)]
            for number, hits_leader in enumerate(KILLS):
                wait_for("more writes", lambda: len(churn.times) > OBJECTS // 4 * (number + 1), 300)
                began, before = time.monotonic(), len(churn.times)
                restart = kill(hits_leader)
                wait_for("writes to go on", lambda: len(churn.times) > before + 300, 300)
                pauses.append(f"{churn.longest_pause(began, time.monotonic()):.2f} s" + (" (leader)" if hits_leader else ""))
                restart()
            for change in changes:
                change.result()
        for path, watcher in watchers.items():
            self._reach(watcher, churn.versions[path])
        return f"{sum(len(one.versions) for one in watchers.values())} events, none missed; without writes: " + ", ".join(pauses)

    def _large_things(self, plane: ControlPlane) -> None:
        value = base64.b64encode(b"v" * 20_000).decode()
        for number in range(250):
            plane.create(SECRETS, {"metadata": {"name": f"large-{number}"}, "data": {"a": value}})
            plane.create(MAPS, {"metadata": {"name": f"large-{number}"}, "data": {"a": "v" * 20_000}})
        self.assertEqual(len(plane.get(SECRETS)["items"]), 250)
        first = plane.get(SECRETS + "?limit=100")
        self.assertEqual(plane.request("DELETE", SECRETS + "/large-99").status, 200)
        rest = plane.get(f"{SECRETS}?limit=200&continue={first['metadata']['continue']}")
        self.assertEqual(len(rest["items"]), 150, "later pages are of the first one's revision")
        plane.create(MAPS, {"metadata": {"name": "largest"}, "data": {"a": "v" * 2**20}})
        plane.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "n" * 448}})
        plane.restart_api_server()
        wait_for("the cache to fill", lambda: len(plane.request("GET", MAPS + "?resourceVersion=0").json().get("items", [])) > 251)

    def _controllers(self, plane: ControlPlane) -> None:
        plane.kubectl("create", "deployment", "web", "--image=none", "--replicas=3")

        def is_judged() -> bool:
            pods = plane.get(f"/api/v1/namespaces/{NAMESPACE}/pods")["items"]
            return [pod["status"].get("conditions", [{}])[0].get("reason") for pod in pods] == ["Unschedulable"] * 3
        wait_for("the controllers to create pods, and the scheduler to find no machine", is_judged, 120)

    def test_on_patronus(self) -> None:
        with GrpcCluster().start() as cluster:
            assert isinstance(cluster, GrpcCluster)
            added = cluster.ctl("app", "add", "kubernetes", "--etcd", "--preset", "kubernetes", "--out", str(cluster.directory / "k8s"))
            self.assertEqual(added.returncode, 0, added.stderr)
            [flags] = re.findall(r"^kube-apiserver +(.*)", added.stdout, re.MULTILINE)
            plane = self._plane(*shlex.split(flags))
            token = {"certificate": str(cluster.directory / "k8s.crt"), "key": str(cluster.directory / "k8s.key")}
            self._large_things(plane)
            etcdctl = cluster.etcdctl(token)
            etcdctl("compact", str(etcdctl.revision()))
            watcher = Watcher(plane, MAPS)
            changed = plane.request("PATCH", MAPS + "/large-0", {"data": {"a": "small"}})
            self._reach(watcher, {int(changed.json()["metadata"]["resourceVersion"])})

            def kill(hits_leader: bool) -> Callable[[], None]:
                node = cluster.leader() if hits_leader else cluster.followers()[0]
                node.kill()
                return lambda: (node.start(), cluster.wait_ready())[1]
            seen = self._churn(plane, kill)
            self._controllers(plane)
            plane.close()
        self.saw("large lists, pages, values and keys; a change after a compaction; " + seen)

    def test_is_put_back_from_the_archive(self) -> None:
        with GrpcCluster().start() as cluster:
            assert isinstance(cluster, GrpcCluster)

            def ctl(*arguments: str) -> str:
                done = cluster.ctl(*arguments)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                return done.stdout

            def names() -> set[str]:
                """While the API server fills its cache again, it responds with 429 and no items."""
                return {one["metadata"]["name"] for one in plane.request("GET", MAPS + "?labelSelector=kept").json().get("items", [])}

            token = cluster.add_token("kubernetes")
            ctl("namespace", "set", "kubernetes", "--preset", "kubernetes")
            ctl("backup", "set", f"file://{cluster.directory}/backups")
            plane = self._plane("--etcd-servers=" + ",".join(f"https://127.0.0.1:{port}" for port in cluster.node_ports),
                                f"--etcd-cafile={cluster.ca}", f"--etcd-certfile={token['certificate']}", f"--etcd-keyfile={token['key']}")
            kept = {f"kept-{number}" for number in range(100)}
            for name in kept:
                plane.create(MAPS, {"metadata": {"name": name, "labels": {"kept": "yes"}}, "data": {"a": name}})
            created = int(plane.get(MAPS + "?limit=1")["metadata"]["resourceVersion"])
            with Writers(cluster, threads=2) as writers:
                plane.kubectl("delete", "configmap", "--selector=kept", "--wait=false")
                self.assertEqual(names(), set())
                ctl("backup", "now")
                changes = json.loads(ctl("backup", "log", "--namespace", "kubernetes", "-o", "json"))["items"]
                mistake = next(one for one in changes if one["operation"] == "delete" and one["revision"] > created)
                told = ctl("backup", "restore", "--into-cluster", "--namespace", "kubernetes", "--revision",
                           str(mistake["revision"] - 1), "--yes")
                wait_for("the running API server to list them again", lambda: names() == kept, 120)
                written = writers.finish()
            check_stored(cluster.nodes[0], written)
            self.assertEqual(plane.get(MAPS + "/kept-7")["data"], {"a": "kept-7"})
            self._controllers(plane)
            plane.close()
        self.saw(f"{len(written)} writes of another application, none lost:\n{told}")

    def test_on_etcd(self) -> None:
        with EtcdCluster(3) as etcd:
            plane = self._plane("--etcd-servers=" + ",".join(f"http://127.0.0.1:{member.port}" for member in etcd.members))

            def kill(hits_leader: bool) -> Callable[[], None]:
                number = (etcd.programs.index(etcd.leader()) + (0 if hits_leader else 1)) % 3
                etcd.programs[number].kill()

                def restart() -> None:
                    etcd.programs[number] = etcd.start_member(number)
                    wait_for("etcd to serve", lambda: etcd.members[number].ask("GET", "/health", timeout=2).status == 200)
                return restart
            seen = self._churn(plane, kill)
            plane.close()
        self.saw(seen)


if __name__ == "__main__":
    main()
