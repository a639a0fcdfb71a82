"""Kubernetes' real control plane moves from etcd to three nodes, and back. For make test-full."""

from __future__ import annotations

import json
import re
import shlex
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from case import Case, main
from control_plane import NAMESPACE, ControlPlane, kubernetes_programs
from etcd_cluster import GrpcCluster
from etcd_server import EtcdCluster
from waiting import wait_for

MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
OBJECTS = 2000


class KubernetesMove(Case):
    def setUp(self) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())
        self.address = f"127.0.0.1:{self.enterContext(EtcdCluster(1)).members[0].port}"
        self.plane = ControlPlane(self.cluster.directory, kubernetes_programs())
        self.addCleanup(self.plane.close)

    def _ctl(self, *arguments: str) -> str:
        done = self.cluster.ctl(*arguments)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def _move(self, direction: str, *arguments: str) -> tuple[Any, float]:
        """Returns the report and the seconds that the copy took."""
        self._ctl("etcd", direction, self.address, "--app", "k8s", "--check", *arguments)
        self.plane.stop_api_server()
        began = time.monotonic()
        report = json.loads(self._ctl("etcd", direction, self.address, "--app", "k8s", *arguments, "-o", "json"))
        self.assertEqual(report["differences"], [])
        return report, time.monotonic() - began

    def _objects(self) -> dict[str, Any]:
        return {one["metadata"]["name"]: (one["metadata"]["uid"], one.get("data")) for one in self.plane.get(MAPS)["items"]}

    def _scale(self, replicas: int) -> None:
        """Needs the controller manager and the scheduler."""
        self.plane.kubectl("scale", "deployment", "web", f"--replicas={replicas}")

        def is_judged() -> bool:
            pods = self.plane.get(f"/api/v1/namespaces/{NAMESPACE}/pods")["items"]
            return [pod["status"].get("conditions", [{}])[0].get("reason") for pod in pods] == ["Unschedulable"] * replicas
        wait_for(f"the controllers to create {replicas} pods, and the scheduler to find no machine", is_judged, 120)

    def test_from_etcd_and_back(self) -> None:
        plane, on_etcd = self.plane, f"--etcd-servers=http://{self.address}"
        plane.start(on_etcd)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: plane.create(MAPS, {"metadata": {"name": f"map-{number}"}, "data": {"a": "v" * 2000}}),
                          range(OBJECTS)))
        plane.kubectl("create", "deployment", "web", "--image=none", "--replicas=0")
        self._scale(2)
        objects = self._objects()
        seen = plane.get(MAPS + "?limit=1")["metadata"]["resourceVersion"]

        added = self._ctl("app", "add", "k8s", "--etcd", "--preset", "kubernetes", "--out", str(self.cluster.directory / "k8s"))
        imported, import_seconds = self._move("import")
        self.assertEqual(imported["restart"], [])
        self.assertGreater(imported["leases"], 0, "events have leases")
        self.assertGreater(int(seen), self.cluster.leader().status()["commit_index"], "the log's indexes would be too low")
        plane.restart_api_server(*shlex.split(re.findall(r"^kube-apiserver +(.*)", added, re.MULTILINE)[0]))
        self.assertEqual(self._objects(), objects)
        resumed = next(plane.watch(f"{MAPS}?watch=1&resourceVersion={seen}"))
        self.assertEqual((resumed["type"], resumed["object"]["code"]), ("ERROR", 410))
        self._scale(4)  # by the controllers that have run since the start

        plane.kubectl("delete", "configmap", "map-0")
        plane.kubectl("patch", "configmap", "map-1", "--patch", '{"data": {"a": "changed"}}')
        plane.create(MAPS, {"metadata": {"name": "new"}})
        objects = self._objects()
        exported, export_seconds = self._move("export", "--mirror")
        self.assertGreater(exported["deleted"], 0)
        self.assertIn("Kubernetes: first the API servers", "\n".join(exported["restart"]))
        for node in self.cluster.nodes:
            node.kill()
        plane.restart_api_server(on_etcd)
        plane.restart_controllers()
        self.assertEqual(self._objects(), objects)
        self._scale(6)
        self.saw(f"imported {imported['verified']} keys and {imported['leases']} leases from revision {imported['source_revision']} in "
                 f"{import_seconds:.1f} s, and the controllers went on without a restart; exported {exported['verified']} keys "
                 f"({exported['copied']} written, {exported['deleted']} deleted) in {export_seconds:.1f} s")


if __name__ == "__main__":
    main()
