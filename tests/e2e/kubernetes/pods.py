"""Runs pods as Kubernetes does, from a pod's own specification: namespaces for network, host name and mounts, a read-only
root with the volumes that the pod names, its user, and probes, restarts and signals as the kubelet gives them.

What a pod may use of memory and processors is not limited here, and system calls are not filtered."""

from __future__ import annotations

import base64
import ctypes
import http.client
import os
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Callable, Optional

from processes import end_with_parent

CLONE_NEWUTS = 0x04000000
CLONE_NEWNET = 0x40000000
_LIBC = ctypes.CDLL(None, use_errno=True)
TICK_SECONDS = 0.05
RESTART_SECONDS = 10.0  # before a container that ends again and again is started once more; the first time it is at once
Spec = dict[str, Any]


def run(*command: str) -> None:
    done = subprocess.run(command, capture_output=True, text=True, timeout=30, stdin=subprocess.DEVNULL)
    assert done.returncode == 0, f"{shlex.join(command)}: {done.stderr.strip()}"


def expand(text: str, known: dict[str, str]) -> str:
    """$(NAME) as Kubernetes replaces it; unknown names stay."""
    return re.sub(r"\$\((\w+)\)", lambda match: known.get(match[1], match[0]), text)


@dataclass
class Machine:
    """What pods find outside of themselves."""

    directory: Path
    programs_of: Callable[[str], Path]  # /usr/local/bin of an image
    bridge: str
    nameserver: str
    secret: Callable[[str], dict[str, str]]  # a Secret's data, in base64
    claimed_directory: Callable[[str], Path]  # the volume of a PersistentVolumeClaim
    account_files: Callable[[Spec], dict[str, str]]  # of a pod's service account
    api_address: str


@dataclass
class Probe:
    """One of a container's probes, and what it has found."""

    spec: Spec
    next_at: float
    failures: int = 0
    successes: int = 0

    def is_due(self) -> bool:
        return time.monotonic() >= self.next_at

    def note(self, passed: bool) -> None:
        self.next_at = time.monotonic() + self.spec.get("periodSeconds", 10)
        self.successes = self.successes + 1 if passed else 0
        self.failures = 0 if passed else self.failures + 1

    def has_passed(self) -> bool:
        return self.successes >= int(self.spec.get("successThreshold", 1))

    def has_failed(self) -> bool:
        return self.failures >= int(self.spec.get("failureThreshold", 3))


@dataclass
class Container:
    spec: Spec
    process: Optional[subprocess.Popen[bytes]] = None
    probes: dict[str, Probe] = field(default_factory=dict)
    started: bool = False  # by its startup probe
    ready: bool = False
    restarts: int = 0
    exit_codes: list[int] = field(default_factory=list)
    restart_at: float = 0.0

    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None


class Pod:
    """Its thread is in the pod's namespaces, and so is what that starts; they go when it ends."""

    def __init__(self, manifest: Spec, address: str, machine: Machine) -> None:
        """The manifest is the API server's, with its defaults."""
        self.manifest = manifest
        self.name = name = manifest["metadata"]["name"]
        self.spec: Spec = manifest["spec"]
        self.namespace = manifest["metadata"]["namespace"]
        self.address = address
        self.machine = machine
        self.directory = machine.directory / f"{name}-{address}"
        self.log = machine.directory / f"{name}.log"
        self._kill_at = float("inf")
        self._ready = False
        self._volumes: dict[str, Path] = {}
        self._environments: dict[str, dict[str, str]] = {}
        self.faults: list[str] = []
        sidecars = [one for one in self.spec.get("initContainers", []) if one.get("restartPolicy") == "Always"]
        self.sidecars = [Container(one) for one in sidecars]
        self.containers = [Container(one) for one in self.spec["containers"]]
        self._thread = threading.Thread(target=self._live, name=name, daemon=True)
        self._thread.start()

    # What others see and ask for.

    def delete(self, grace_seconds: float) -> None:
        self._kill_at = min(self._kill_at, time.monotonic() + grace_seconds)

    def has_ended(self) -> bool:
        return not self._thread.is_alive()

    def wait_ended(self) -> None:
        self._thread.join(60)

    def is_terminating(self) -> bool:
        return self._kill_at != float("inf")

    def is_ready(self) -> bool:
        return self._ready

    def exit_code(self) -> Optional[int]:
        """Of a pod that isn't restarted, once it has ended by itself."""
        process = self.containers[0].process
        return process.poll() if process is not None and self.spec["restartPolicy"] == "Never" else None

    def execute(self, name: str, *command: str) -> subprocess.CompletedProcess[str]:
        """As `kubectl exec` does, in the container of that name."""
        container = next(one for one in self.containers + self.sidecars if one.spec["name"] == name)
        if container.process is None or not container.alive():
            raise LookupError(f"{name} of {self.name} does not run")
        inside = ["nsenter", f"--target={container.process.pid}", "--mount", "--net", "--uts", "--root", "--wd"]
        return subprocess.run([*inside, *self._confined(container.spec, list(command))], capture_output=True, text=True,
                              timeout=60, stdin=subprocess.DEVNULL)

    # The pod's life.

    def _live(self) -> None:
        try:
            # These two ask the API server, which the pod's network doesn't reach.
            self._prepare_volumes()
            self._environments = {one["name"]: self._environment(one)
                                  for one in self.spec.get("initContainers", []) + self.spec["containers"]}
            self._join_network()
            for spec in self.spec.get("initContainers", []):
                sidecar = next((one for one in self.sidecars if one.spec is spec), None)
                if sidecar is not None:
                    self._start(sidecar)
                else:
                    code = self._start(Container(spec)).wait(60)
                    assert code == 0, f"the init container {spec['name']} ended with code {code}"
            for container in self.containers:
                self._start(container)
            while not self.is_terminating() and self.exit_code() is None:
                self._watch()
                time.sleep(TICK_SECONDS)
            self._terminate()
        except Exception as error:  # Nobody would see it: it is told where the test looks.
            self.faults.append(f"{self.name}: {error!r}")
        finally:
            for container in self.containers + self.sidecars:
                if container.alive() and container.process is not None:
                    container.process.kill()
                    container.process.wait()

    def _join_network(self) -> None:
        assert _LIBC.unshare(CLONE_NEWNET | CLONE_NEWUTS) == 0, os.strerror(ctypes.get_errno())
        socket.sethostname(self.name)
        outside = f"pod{self.address.rpartition('.')[2]}"
        run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", outside, "netns", str(os.getpid()))
        run("ip", "address", "add", f"{self.address}/24", "dev", "eth0")
        run("ip", "link", "set", "eth0", "up")
        run("ip", "link", "set", "lo", "up")
        run("ip", "route", "add", "default", "via", self.machine.nameserver)
        run("nsenter", f"--target={os.getpid()}", "--net", "ip", "link", "set", outside, "master", self.machine.bridge, "up")

    def _prepare_volumes(self) -> None:
        group = self.spec["securityContext"]["fsGroup"]
        etc = self.directory / "etc"
        etc.mkdir(parents=True)
        (etc / "resolv.conf").write_text(f"nameserver {self.machine.nameserver}\noptions ndots:5\nsearch {self.namespace}.svc."
                                         "cluster.local svc.cluster.local cluster.local\n")
        (etc / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {self.name}\n")
        (etc / "nsswitch.conf").write_text("hosts: files dns\n")
        for volume in self.spec.get("volumes", []):
            claim = volume.get("persistentVolumeClaim")
            place = self.machine.claimed_directory(claim["claimName"]) if claim else self.directory / "volumes" / volume["name"]
            place.mkdir(parents=True, exist_ok=True)
            self._volumes[volume["name"]] = place
            if "secret" in volume:
                for name, content in self.machine.secret(volume["secret"]["secretName"]).items():
                    if name not in [item["key"] for item in volume["secret"].get("items", [{"key": name}])]:
                        continue
                    (place / name).write_bytes(base64.b64decode(content))
                    (place / name).chmod(volume["secret"].get("defaultMode", 0o644))
                    os.chown(place / name, 0, group)
            elif volume["name"].startswith("kube-api-access-"):
                for name, content in self.machine.account_files(self.manifest).items():
                    (place / name).write_text(content)
            else:
                assert claim or "emptyDir" in volume, f"volumes such as {volume} are not known here"
                place.chmod(0o2775 if claim else 0o2777)
                os.chown(place, 0, group)

    def _make_root(self, name: str) -> Path:
        """With the links that this system has beside /usr, such as /bin and /lib."""
        root = self.directory / f"root-{name}"
        if not root.exists():
            for directory in ("usr", "proc", "dev", "etc"):
                (root / directory).mkdir(parents=True)
            for link in Path("/").iterdir():
                if link.is_symlink() and os.readlink(link).lstrip("/").startswith("usr/"):
                    (root / link.name).symlink_to(os.readlink(link))
        return root

    def _source(self, mount: Spec, known: dict[str, str]) -> Path:
        return self._volumes[mount["name"]] / expand(mount.get("subPathExpr", ""), known) / str(mount.get("subPath", ""))

    def _field(self, path: str) -> str:
        """The downward API. A label or annotation that is missing is empty."""
        if entry := re.fullmatch(r"metadata\.(labels|annotations)\['(.+)'\]", path):
            return str(self.manifest["metadata"].get(entry[1], {}).get(entry[2], ""))
        part, name = path.split(".")
        return self.address if path == "status.podIP" else str(self.manifest[part][name])

    def _environment(self, spec: Spec) -> dict[str, str]:
        found = {"PATH": "/usr/local/bin:/usr/bin:/bin", "KUBERNETES_SERVICE_HOST": self.machine.api_address,
                 "KUBERNETES_SERVICE_PORT": "443"}
        for source in spec.get("envFrom", []):
            secret = self.machine.secret(source["secretRef"]["name"])
            found |= {name: base64.b64decode(value).decode() for name, value in secret.items()}
        for one in spec.get("env", []):
            found[one["name"]] = (self._field(one["valueFrom"]["fieldRef"]["fieldPath"]) if "valueFrom" in one
                                  else expand(one.get("value", ""), found))
        return found

    def _confined(self, spec: Spec, command: list[str]) -> list[str]:
        """The command under the user and with the rights that the pod asks for."""
        user = self.spec["securityContext"]
        own = spec["securityContext"]
        assert own["capabilities"] == {"drop": ["ALL"]} and not own["allowPrivilegeEscalation"], own
        environment = [f"{name}={value}" for name, value in self._environments[spec["name"]].items()]
        return ["setpriv", f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}", f"--groups={user['fsGroup']}",
                "--bounding-set=-all", "--inh-caps=-all", "--no-new-privs", "--pdeathsig=KILL", "env", "-i", *environment, *command]

    def _start(self, container: Container) -> subprocess.Popen[bytes]:
        spec = container.spec
        environment = self._environments[spec["name"]]
        root = self._make_root(spec["name"])
        steps = ["set -e", f"mount --bind {root} {root}", f"cd {root}", "mount --rbind /proc proc", "mount --rbind /dev dev",
                 "mount -o bind,ro /usr usr", f"mount -o bind,ro {self.directory / 'etc'} etc",
                 f"mount -o bind,ro {self.machine.programs_of(spec['image'])} usr/local/bin"]
        for mount in spec.get("volumeMounts", []):
            source, target = self._source(mount, environment), root / mount["mountPath"].lstrip("/")
            assert source.exists(), f"{self.name}: {source} is to be mounted and is not there"
            (target if source.is_dir() else target.parent).mkdir(parents=True, exist_ok=True)
            if not source.is_dir():
                target.touch()
            steps.append(f"mount -o bind,{'ro' if mount.get('readOnly') else 'rw'} {source} {target}")
        if spec["securityContext"].get("readOnlyRootFilesystem"):
            steps.append(f"mount -o remount,bind,ro {root}")
        command = [expand(word, environment) for word in spec["command"] + spec.get("args", [])]
        steps.append("exec chroot . " + shlex.join(self._confined(spec, command)))
        with self.log.open("ab") as log:
            container.process = subprocess.Popen(["unshare", "--mount", "sh", "-c", "\n".join(steps)], stdin=subprocess.DEVNULL,
                                                 stdout=log, stderr=log, start_new_session=True)
        now = time.monotonic()
        container.probes = {kind: Probe(spec[kind], now + spec[kind].get("initialDelaySeconds", 0))
                            for kind in ("startupProbe", "livenessProbe", "readinessProbe") if kind in spec}
        container.started = "startupProbe" not in spec
        container.ready = container.started and "readinessProbe" not in spec
        return container.process

    def _watch(self) -> None:
        for container in self.containers + self.sidecars:
            if container.alive():
                self._probe(container)
                continue
            assert container.process is not None
            if self.spec["restartPolicy"] == "Never":
                continue
            if container.restart_at == 0.0:
                container.ready = False
                container.exit_codes.append(container.process.returncode)
                container.restart_at = time.monotonic() + (RESTART_SECONDS if container.restarts else 0.0)
            if time.monotonic() >= container.restart_at:
                container.restarts += 1
                container.restart_at = 0.0
                self._start(container)
        self._ready = all(one.ready for one in self.containers + self.sidecars)

    def _probe(self, container: Container) -> None:
        for kind, probe in container.probes.items():
            if container.started == (kind == "startupProbe") or not probe.is_due():
                continue
            probe.note(self._passes(container.spec, probe.spec))
            if kind == "startupProbe" and probe.has_passed():
                container.started = True
                container.ready = "readinessProbe" not in container.probes
            elif kind == "readinessProbe" and (probe.has_passed() or probe.has_failed()):
                container.ready = probe.has_passed()
            elif kind != "readinessProbe" and probe.has_failed():
                grace = probe.spec.get("terminationGracePeriodSeconds", self.spec["terminationGracePeriodSeconds"])
                self._stop([container], time.monotonic() + grace)
                return

    def _passes(self, container: Spec, probe: Spec) -> bool:
        """The kubelet doesn't check the certificate."""
        get = probe["httpGet"]
        port = next(one["containerPort"] for one in container["ports"] if get["port"] in (one["name"], one["containerPort"]))
        timeout = probe.get("timeoutSeconds", 1)
        connection = (http.client.HTTPSConnection(self.address, port, timeout=timeout, context=ssl._create_unverified_context())
                      if get.get("scheme") == "HTTPS" else http.client.HTTPConnection(self.address, port, timeout=timeout))
        try:
            connection.request("GET", get["path"])
            return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def _terminate(self) -> None:
        """Sidecars go last, in reverse; all of them together have the grace period."""
        for group in [self.containers, *([sidecar] for sidecar in reversed(self.sidecars))]:
            codes = self._stop(group, self._kill_at)
            # SIGTERM may simply end a program that is still starting. The kubelet starts a removed node again and again.
            accepted = (0,) if all(one.started for one in group) and self.spec["restartPolicy"] != "Never" else (0, -signal.SIGTERM)
            if any(code not in accepted for code in codes):
                self.faults.append(f"{self.name}: {[one.spec['name'] for one in group]} answered SIGTERM with exit codes {codes}")
        self._ready = False

    @staticmethod
    def _stop(containers: list[Container], deadline: float) -> list[int]:
        """Returns the exit codes: that of SIGKILL for a process that had not ended by then."""
        running = [one.process for one in containers if one.process is not None and one.alive()]
        for process in running:
            process.send_signal(signal.SIGTERM)
        codes = []
        for process in running:
            try:
                codes.append(process.wait(max(deadline - time.monotonic(), 0)))
            except subprocess.TimeoutExpired:
                process.kill()
                codes.append(process.wait())
        return codes


class Names:
    """The cluster's DNS: dnsmasq, which reads the addresses of pods from a file."""

    def __init__(self, directory: Path, address: str) -> None:
        self.address = address
        self._hosts = directory / "hosts"
        self._hosts.write_text("")
        program = shutil.which("dnsmasq", path=f"{os.environ.get('PATH', '')}:/usr/sbin")
        assert program, "dnsmasq is missing: apt-get install dnsmasq-base"
        command = [program, "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--pid-file", "--no-resolv", "--no-hosts",
                   f"--addn-hosts={self._hosts}", f"--listen-address={address}", "--bind-interfaces", "--local=/cluster.local/"]
        with (directory / "dns.log").open("wb") as log:
            self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=end_with_parent)

    def lead_to(self, addresses: list[tuple[str, str]]) -> None:
        text = "".join(f"{address} {name}\n" for name, address in addresses)
        if text != self._hosts.read_text():
            self._hosts.write_text(text)
            self._process.send_signal(signal.SIGHUP)

    def close(self) -> None:
        self._process.terminate()
        self._process.wait(10)
