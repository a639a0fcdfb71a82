"""The real podman with storage of its own, where no registry is needed: a base image made by debootstrap, and images that
stand in for those of HAProxy and Litestream. They stay in build/containers for the next run."""

from __future__ import annotations

import hashlib
import json
import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Mapping, Sequence

from cluster import ROOT
from offsite import litestream
from processes import end_with_parent
from programs import require_program
from waiting import wait_for

PLACE = ROOT / "build" / "containers"
BASE = "docker.io/library/debian:12"
MICROMAMBA = "docker.io/mambaorg/micromamba:2"
OWN_AUTHORITIES = Path("/usr/local/share/ca-certificates")
IMAGE = "localhost/patronus/dashboard"
LITESTREAM = "localhost/patronus/litestream"
POSTGRES = "localhost/patronus/postgres"
COMPOSE = ROOT / "deploy" / "compose"
# Where tests run, processes may not be allowed more open files, and systemd may not be there for cgroups and events.
CONFIGURATION = """
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1000:1000"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "{place}/networks"
"""
STORAGE = """
[storage]
driver = "overlay"
graphroot = "{place}/storage"
runroot = "{place}/run"
"""


def stand_in(package: str, *lines: str) -> str:
    """An image with a program of Debian, under the name of the official one."""
    return "\n".join((f"FROM {BASE}", f"RUN apt-get update && apt-get install -y --no-install-recommends {package}", *lines))


class Podman:
    def __init__(self) -> None:
        PLACE.mkdir(parents=True, exist_ok=True)
        self.environment = {**os.environ, "CONTAINERS_CONF": str(PLACE / "containers.conf"),
                            "CONTAINERS_STORAGE_CONF": str(PLACE / "storage.conf")}
        (PLACE / "containers.conf").write_text(CONFIGURATION.format(place=PLACE))
        (PLACE / "storage.conf").write_text(STORAGE.format(place=PLACE))
        # No access to the network of its own, nor a user namespace: what a build in a container can have.
        self.build_options = ["--pull=never", "--network=host", "--isolation=chroot"]

    def run(self, *arguments: str, codes: Sequence[int] = (0,)) -> str:
        done = subprocess.run(["podman", *arguments], env=self.environment, capture_output=True, text=True, check=False,
                              stdin=subprocess.DEVNULL)
        assert done.returncode in codes, f"podman {' '.join(arguments)}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
        return done.stdout.strip()

    def log(self, container: str) -> str:
        return subprocess.run(["podman", "logs", container], env=self.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=True).stdout

    def has(self, image: str) -> bool:
        return subprocess.run(["podman", "image", "exists", image], env=self.environment, check=False).returncode == 0

    def inspect(self, name: str) -> dict[str, Any]:
        found: dict[str, Any] = json.loads(self.run("inspect", name))[0]
        return found

    def build(self, name: str, text: str, context: Path) -> None:
        if self.has(name):
            return
        with tempfile.NamedTemporaryFile("w", suffix=".containerfile") as file:
            file.write(text)
            file.flush()
            self.run("build", *self.build_options, "-f", file.name, "-t", name, str(context))

    def make_base(self) -> None:
        """Debian and micromamba, as this machine gets its packages."""
        with tempfile.TemporaryDirectory() as context:
            shutil.copy(require_program("micromamba"), context)
            self.build(MICROMAMBA, "FROM scratch\nCOPY micromamba /bin/\n", Path(context))
        if self.has(BASE):
            return
        targets = subprocess.run(["apt-get", "indextargets", "--format", "$(CODENAME) $(REPO_URI)", "Created-By: Packages",
                                  "Origin: Debian", "Component: main"], capture_output=True, text=True, check=True).stdout
        mirrors = dict(line.split() for line in targets.splitlines() if line.startswith("bookworm"))
        with tempfile.TemporaryDirectory(dir=PLACE) as directory:
            root = Path(directory) / "root"
            done = subprocess.run(["debootstrap", "--variant=minbase", "bookworm", str(root), mirrors["bookworm"]],
                                  capture_output=True, text=True, check=False)
            assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
            # The official image has the suites of updates too, and clang-22 is only there.
            (root / "etc/apt/sources.list").write_text("".join(f"deb {mirror} {suite} main\n" for suite, mirror in mirrors.items()))
            for index in (root / "var/lib/apt/lists", root / "var/cache/apt/archives"):
                shutil.rmtree(index)
            shutil.copytree(OWN_AUTHORITIES, root / OWN_AUTHORITIES.relative_to("/"))
            archive = Path(directory) / "root.tar"
            subprocess.run(["tar", "-C", str(root), "-cf", str(archive), "."], check=True)
            self.run("import", str(archive), BASE)

    def make_image(self) -> None:
        """With the programs of build-release, if this machine has the image's libraries."""
        fits = platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"
        # The digest is a part of the path, because podman's cache of layers ignores the content of volumes.
        programs = ROOT / "build-release"
        digest = hashlib.sha256(b"".join((programs / name).read_bytes() for name in ("patronusd", "patronusctl"))).hexdigest()
        prebuilt = [f"--volume={programs}:/{digest}:ro", f"--build-arg=PREBUILT=/{digest}"]
        options = " ".join(self.build_options + (prebuilt if fits else []))
        with_podman = {**self.environment, "DOCKER_HOST": "unix:///nowhere"}
        done = subprocess.run(["make", "image", f"IMAGE={IMAGE}", f"IMAGE_OPTIONS={options}"], cwd=ROOT, env=with_podman,
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-4000:]

    def make_image_with_litestream(self) -> None:
        """From the image that is there, by the stage of the Containerfile for it. Compose would compile everything once more."""
        text = (ROOT / "deploy" / "container" / "Containerfile").read_text()
        stage = text.split("FROM patronus AS litestream\n")[1].split("\n\n")[0]
        self.run("rmi", "--force", "--ignore", LITESTREAM)
        self.build(LITESTREAM, f"FROM {IMAGE}\n{stage}\n", ROOT / "deploy" / "container")

    def make_image_with_postgres(self) -> None:
        """As Compose would, but with the options that a build needs here."""
        self.run("build", *self.build_options, "-t", POSTGRES, str(COMPOSE / "postgres"))

    def make_others(self) -> None:
        program = litestream()
        self.build("docker.io/litestream/litestream:0.3.13", f"FROM scratch\nCOPY {program.name} /usr/local/bin/litestream\n",
                   program.parent)
        with tempfile.TemporaryDirectory() as nothing:
            self.build("docker.io/library/haproxy:2.6", stand_in("haproxy ca-certificates"), Path(nothing))
            self.build("docker.io/prom/prometheus:v2.53.3", stand_in("prometheus", "RUN install -d -o nobody /prometheus", "USER nobody"),
                       Path(nothing))


class Compose:
    """The real docker-compose, which talks to podman as to Docker."""

    def __init__(self, podman: Podman, project: str, settings: Mapping[str, str]) -> None:
        self.podman = podman
        self._directory = tempfile.TemporaryDirectory(prefix="patronus-")
        socket = Path(self._directory.name) / "podman.sock"
        self.environment = {**podman.environment, "DOCKER_HOST": f"unix://{socket}", "COMPOSE_PROJECT_NAME": project,
                            "COMPOSE_HTTP_TIMEOUT": "600", **settings}
        self.files = ["compose.yml"]
        self._service = subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{socket}"],
                                         env=podman.environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                         stderr=subprocess.DEVNULL, start_new_session=True, preexec_fn=end_with_parent)
        wait_for("podman's service", socket.exists)

    def call(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        files = [word for file in self.files for word in ("-f", file)]
        return subprocess.run(["docker-compose", *files, *arguments], cwd=COMPOSE, capture_output=True, text=True, check=False,
                              env=self.environment, stdin=subprocess.DEVNULL)

    def run(self, *arguments: str) -> str:
        done = self.call(*arguments)
        assert done.returncode == 0, f"docker-compose {' '.join(arguments)}: {done.stdout[-2000:]}{done.stderr[-4000:]}"
        return done.stdout.strip()

    def close(self) -> None:
        self._service.terminate()
        self._service.wait()
        self._directory.cleanup()
