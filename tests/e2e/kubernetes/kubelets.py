"""What Kubernetes' machines do, beside the real control plane: the kubelets run each scheduled pod (pods.py) and report its state;
kube-proxy and the cluster's DNS follow the EndpointSlices. Any pod of the namespace is run, whichever controller made it."""

from __future__ import annotations

import random
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Callable, Optional

from cluster_address import ClusterAddress
from control_plane import NAMESPACE, ControlPlane
from kubelet_exec import ExecServer
from pods import Container, Machine, Names, Pod, Spec, run

BRIDGE = "pods"
NETWORK = "10.244.0"
API_ADDRESS = "10.96.0.1"
OBJECTS = f"/api/v1/namespaces/{NAMESPACE}"
ZONE_LABEL = "topology.kubernetes.io/zone"
VOLUMES = 7
SYNC_SECONDS = 0.2
# From a change until every kube-proxy has heard of it: more than is usual.
ENDPOINT_SECONDS = 5.0


class Kubelets:
    """The pods' network belongs to the main thread's network namespace, so make this and start clients there."""

    def __init__(self, directory: Path, plane: ControlPlane, programs_of: Callable[[str], Path]) -> None:
        self.directory = directory
        self.faults: list[str] = []
        # Called when a command of `kubectl exec` has ended, before kubectl gets its output.
        self.after_exec: Callable[[list[str]], None] = lambda command: None
        self._plane = plane
        for number in range(VOLUMES):
            self._add_volume(f"volume-{number}")
        run("ip", "link", "add", BRIDGE, "type", "bridge")
        run("ip", "address", "add", f"{NETWORK}.1/24", "dev", BRIDGE)
        run("ip", "link", "set", BRIDGE, "up")
        self._names = Names(directory, f"{NETWORK}.1")
        self._machine = Machine(directory, programs_of, BRIDGE, self._names.address, self._secret, self._claimed_directory,
                                self._account_files, API_ADDRESS)
        self._exec_server = ExecServer(plane.ports.take(), plane.certificate, plane.key, self._execute, self.log_of)
        self._addresses = {API_ADDRESS: ClusterAddress(BRIDGE, API_ADDRESS, lambda: ("127.0.0.1", plane.port))}
        self._lock = threading.Lock()
        self._pods: dict[str, Pod] = {}  # by uid, also those that have ended
        self._reported: dict[str, Spec] = {}  # by uid
        self._ready: dict[str, list[tuple[float, list[str]]]] = {}  # by service: since when it leads to which addresses
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def add_machine(self, name: str, zone: Optional[str] = None, cpus: int = 4) -> None:
        labels = {"kubernetes.io/hostname": name, **({ZONE_LABEL: zone} if zone else {})}
        self._plane.create("/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "status": {
            "capacity": {"cpu": str(cpus), "memory": f"{2 * cpus}Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}],
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self._exec_server.server_port}}}})

    def pods(self) -> dict[str, Pod]:
        """Those that run, by name."""
        with self._lock:
            return {pod.name: pod for pod in self._pods.values() if not pod.has_ended()}

    def endpoints(self, service: str) -> list[str]:
        """Where the service leads, as the slowest kube-proxy knows it."""
        return self._ready_since(service, time.monotonic() - ENDPOINT_SECONDS)[0]

    def fewest_endpoints(self, service: str, since: float) -> int:
        """The lowest number of pods that were ready and not stopping, from that time of time.monotonic() on."""
        return min(len(addresses) for addresses in self._ready_since(service, since))

    def all_faults(self) -> list[str]:
        with self._lock:
            return self.faults + [fault for pod in self._pods.values() for fault in pod.faults]

    def log_of(self, name: str) -> str:
        """Of all pods whose names begin so, also those that have ended."""
        with self._lock:
            files = dict.fromkeys(pod.log for pod in self._pods.values() if pod.name.startswith(name) and pod.log.exists())
        return "".join(file.read_text(errors="replace") for file in files)

    def logs(self) -> str:
        with self._lock:
            files = sorted({pod.log for pod in self._pods.values() if pod.log.exists()})
        return "\n".join(f"--- {file.name}\n" + "\n".join(line[:500] for line in file.read_text(errors="replace").splitlines()[-40:])
                         for file in files)

    def close(self) -> None:
        self._stopping.set()
        self._thread.join(60)
        self._exec_server.close()
        for pod in self._pods.values():
            pod.delete(grace_seconds=0)
        for pod in self._pods.values():
            pod.wait_ended()
        self._names.close()
        for address in self._addresses.values():
            address.close()

    def _add_volume(self, name: str) -> None:
        """In place of a storage class. Any machine can mount it."""
        self._plane.create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
            "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(self.directory / name)}}})

    def _run(self) -> None:
        while not self._stopping.wait(SYNC_SECONDS):
            try:
                for manifest in self._plane.get(f"{OBJECTS}/pods")["items"]:
                    if "nodeName" in manifest["spec"]:
                        self._sync_pod(manifest)
                self._sync_services()
            except Exception as error:  # This thread can't fail the test, so the test asks for its faults.
                self.faults.append(f"the kubelets: {error!r}")
                return

    # The kubelets.

    def _sync_pod(self, manifest: Spec) -> None:
        metadata = manifest["metadata"]
        uid, path = metadata["uid"], f"{OBJECTS}/pods/{metadata['name']}"
        pod = self._pods.get(uid)
        if "deletionTimestamp" in metadata:
            if pod is None or pod.has_ended():
                self._write("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
            else:
                pod.delete(metadata["deletionGracePeriodSeconds"])
            return
        if pod is None:
            with self._lock:
                pod = self._pods[uid] = Pod(manifest, f"{NETWORK}.{len(self._pods) + 2}", self._machine)
        report: Spec = {"ready": pod.is_ready(), "containers": [_container_status(one) for one in pod.containers], "phase": "Running"}
        if (code := pod.exit_code()) is not None:
            report |= {"ready": False, "phase": "Failed" if code else "Succeeded"}
            report["containers"][0] |= {"ready": False, "state": {"running": None, "terminated": {"exitCode": code}}}
        previous = self._reported.get(uid, {})
        if report == previous or any(one.process is None for one in pod.containers):
            return
        status = {"phase": report["phase"], "podIP": pod.address, "podIPs": [{"ip": pod.address}],
                  "containerStatuses": report["containers"]}
        if not previous:  # The autoscaler ignores the CPU time of a pod without it.
            status["startTime"] = metadata["creationTimestamp"]
        if report["ready"] != previous.get("ready"):
            status["conditions"] = [{"type": "Ready", "status": str(report["ready"]),
                                     "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}]
        if self._write("PATCH", f"{path}/status", {"metadata": {"uid": uid}, "status": status}):
            self._reported[uid] = report

    def _write(self, method: str, path: str, body: Spec) -> bool:
        """False if the pod has gone or changed meanwhile; the next round sees that."""
        response = self._plane.request(method, path, body)
        assert response.status in (200, 404, 409), f"{method} {path}: {response}"
        return response.status == 200

    def _secret(self, name: str) -> dict[str, str]:
        data: dict[str, str] = self._plane.get(f"{OBJECTS}/secrets/{name}")["data"]
        return data

    def _account_files(self, manifest: Spec) -> dict[str, str]:
        path = f"{OBJECTS}/serviceaccounts/{manifest['spec']['serviceAccountName']}/token"
        token = self._plane.request("POST", path, {"spec": {}}).json()["status"]["token"]
        return {"token": token, "ca.crt": self._plane.certificate.read_text(), "namespace": NAMESPACE}

    def _claimed_directory(self, claim: str) -> Path:
        volume = self._plane.get(f"{OBJECTS}/persistentvolumeclaims/{claim}")["spec"]["volumeName"]
        return Path(self._plane.get(f"/api/v1/persistentvolumes/{volume}")["spec"]["hostPath"]["path"])

    def _execute(self, pod: str, container: str, command: list[str]) -> subprocess.CompletedProcess[str]:
        done = self.pods()[pod].execute(container, *command)
        self.after_exec(command)
        return done

    # kube-proxy and DNS.

    def _sync_services(self) -> None:
        ready: dict[str, list[str]] = {service: [] for service in self._ready}
        records = []
        for part in self._plane.get(f"/apis/discovery.k8s.io/v1/namespaces/{NAMESPACE}/endpointslices")["items"]:
            labels = part["metadata"]["labels"]
            service = labels["kubernetes.io/service-name"]
            domain = f"{service}.{NAMESPACE}.svc.cluster.local"
            for endpoint in part["endpoints"] or []:
                if not endpoint["conditions"]["ready"]:
                    continue
                address = endpoint["addresses"][0]
                ready.setdefault(service, []).append(address)
                if "service.kubernetes.io/headless" in labels:
                    records.append((domain, address))
                    if "hostname" in endpoint:
                        records.append((f"{endpoint['hostname']}.{domain}", address))
        for one in self._plane.get(f"{OBJECTS}/services")["items"]:
            name, address = one["metadata"]["name"], one["spec"]["clusterIP"]
            if address != "None":
                records.append((f"{name}.{NAMESPACE}.svc.cluster.local", address))
                self._serve_https(name, address)
        self._names.lead_to(sorted(records))
        with self._lock:
            for service, addresses in ready.items():
                history = self._ready.setdefault(service, [])
                if not history or history[-1][1] != sorted(addresses):
                    history.append((time.monotonic(), sorted(addresses)))

    def _serve_https(self, service: str, address: str) -> None:
        if address not in self._addresses:
            self._addresses[address] = ClusterAddress(BRIDGE, address, lambda: (random.choice(self.endpoints(service)), 8443))

    def _ready_since(self, service: str, since: float) -> list[list[str]]:
        """The service's addresses at that time, and after each later change."""
        with self._lock:
            history = list(self._ready.get(service, []))
        earlier = [addresses for at, addresses in history if at <= since]
        return [earlier[-1] if earlier else [], *(addresses for at, addresses in history if at > since)]


def _container_status(container: Container) -> dict[str, Any]:
    state: Spec = {"waiting": {"reason": "CrashLoopBackOff"}} if container.restart_at else {"running": {}}
    return {"name": container.spec["name"], "image": container.spec["image"], "imageID": "", "ready": container.ready,
            "restartCount": container.restarts, "state": state}
