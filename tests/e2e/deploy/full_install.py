"""Each way to get Patronus gives programs that run outside the checkout: plain CMake, the tarball, the Debian package, and a
build on a newer Debian. Needs root, to be another user."""

from __future__ import annotations

import json
import os
import pwd
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from case import Case, main
from cluster import ROOT, Cluster
from dev_node import User, takes_a_write
from offsite import from_conda
from package import assert_no_test_hooks

NOBODY = pwd.getpwnam("nobody")
AS_NOBODY: dict[str, Any] = {"user": NOBODY.pw_uid, "group": NOBODY.pw_gid, "extra_groups": []}
INSTALLED = ("bin/patronusd", "bin/patronusctl", "share/man/man8/patronusd.8", "share/man/man1/patronusctl.1",
             "share/bash-completion/completions/patronusctl", "share/zsh/site-functions/_patronusctl",
             "share/fish/vendor_completions.d/patronusctl.fish", "share/patronus/haproxy/haproxy.cfg",
             "share/patronus/prometheus/alerts.yml", "share/doc/patronus/README.md", "share/doc/patronus/docs/README.md",
             "share/doc/patronus/docs/start/three-machines.md", "lib/systemd/system/patronusd.service")
RUNTIME = re.compile(r"(linux-vdso|ld-linux.*|lib(c|m|gcc_s|ssl|crypto))\.so.*")
NEWER_DEBIAN = "trixie"
TRIPLET = f"{os.uname().machine}-linux-gnu"
JOBS = str(os.cpu_count())


def run(*command: object, **process: Any) -> str:
    done = subprocess.run([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, check=False, **process)
    assert done.returncode == 0, f"{command}: {done.stdout[-4000:]}"
    return done.stdout


def the_one(pattern: str) -> Path:
    found = list((ROOT / "build").glob(pattern))
    assert len(found) == 1, f"build/ must have one {pattern}, not {found}; make test-full makes it"
    return found[0]


def compile_commands(build: Path) -> set[str]:
    """Without the checkout's place and the names of objects."""
    commands = (entry["command"].replace(str(build), "").replace(str(build.parent), "")
                for entry in json.loads((build / "compile_commands.json").read_text()))
    return {" ".join(re.sub(r" -o \S+", "", command).split()) for command in commands}


class Install(Case):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="patronus-install-")
        self.addCleanup(directory.cleanup)
        self.home = Path(directory.name)
        shutil.chown(self.home, NOBODY.pw_uid, NOBODY.pw_gid)
        self.as_user = {**AS_NOBODY, "cwd": self.home, "env": {"HOME": str(self.home), "PATH": "/usr/local/bin:/usr/bin:/bin"}}

    def copy_sources(self, to: Path) -> Path:
        to.mkdir()
        names = run("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", cwd=ROOT).split("\0")
        run("cp", "--parents", "-t", to, *(name for name in names if (ROOT / name).is_file()), cwd=ROOT)
        run("chown", "-R", f"{NOBODY.pw_uid}:{NOBODY.pw_gid}", to)
        return to

    def assert_complete(self, prefix: Path, final_prefix: Path) -> None:
        self.assertEqual([name for name in INSTALLED if not (prefix / name).is_file()], [])
        self.assertIn(f"ExecStart={final_prefix}/bin/patronusd ", (prefix / "lib/systemd/system/patronusd.service").read_text())

    def test_plain_cmake_as_an_ordinary_user(self) -> None:
        """It would compile what make build-plain has compiled, so that build is installed."""
        source, prefix = self.copy_sources(self.home / "source"), self.home / "installed"
        run("env", "CC=gcc", "CXX=g++", "cmake", "-B", "build", **{**self.as_user, "cwd": source})
        self.assertNotIn("-Werror", (source / "build/compile_commands.json").read_text())
        self.assertEqual(compile_commands(source / "build"), compile_commands(ROOT / "build-plain"))
        run("cmake", "--install", ROOT / "build-plain", "--prefix", prefix)
        self.assert_complete(prefix, prefix)
        assert_no_test_hooks(prefix / "bin")
        takes_a_write(User(self.home, prefix / "bin", **AS_NOBODY))

    def test_tarball(self) -> None:
        tarball = the_one("patronus-*.tar.gz")
        run("tar", "-xf", tarball, "-C", self.home)
        prefix = self.home / tarball.name.removesuffix(".tar.gz")
        self.assert_complete(prefix, Path("/usr/local"))
        self.assertTrue((prefix / "share/doc/patronus/html/index.html").is_file())
        assert_no_test_hooks(prefix / "bin")
        # Each program works without the rest of the tarball.
        programs = (prefix / "bin").rename(self.home / "somewhere else")
        shutil.rmtree(prefix)
        for program in programs.iterdir():
            needed = [Path(line.split()[0]).name for line in run("ldd", program).splitlines()]
            self.assertEqual([name for name in needed if not RUNTIME.fullmatch(name)], [], program.name)
        user = User(self.home, programs, **AS_NOBODY)
        takes_a_write(user)
        # Its own libcurl speaks TLS, and trusts what OpenSSL trusts and nothing else.
        with Cluster(size=1, tls=True).start() as cluster:
            authority = shutil.copy(cluster.directory / "tls/ca.crt", self.home)
            health = ("--endpoint", f"https://{cluster.nodes[0].address}", "api", "GET", "/health")
            user.ctl("--ca", authority, *health)
            user.ctl(*health, SSL_CERT_FILE=authority)
            self.assertIn("certificate", user.run("patronusctl", *health).stderr)

    def test_debian_package(self) -> None:
        """tests/deploy/package_test.sh installs it on a bare system."""
        run("dpkg-deb", "-x", the_one("patronus_*.deb"), self.home / "root")
        assert_no_test_hooks(self.home / "root/usr/bin")
        takes_a_write(User(self.home, self.home / "root/usr/bin", **AS_NOBODY))

    def test_newer_debian(self) -> None:
        """g++, other versions of all libraries, and llhttp as a library. The system and its ccache stay for the next run."""
        root = ROOT / "build" / f"debian-{NEWER_DEBIAN}"
        if not (root / "complete").exists():
            shutil.rmtree(root, ignore_errors=True)
            run("debootstrap", "--variant=minbase", "--include=make,openssl,procps,python3", NEWER_DEBIAN, root,
                *os.environ.get("DEBIAN_MIRROR", "").split())
            (root / "complete").touch()
        source = self.copy_sources(self.home / "source")
        tools = {"gcc": from_conda("gxx=16").parent, "cmake": from_conda("cmake=4.4").parent}
        # conda-forge's compiler would use a C library of its own.
        system = f"--sysroot=/ -idirafter /usr/include/{TRIPLET} -B/usr/lib/{TRIPLET}"
        inside = ("systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--pipe", "-D", root, f"--bind={source}:/source",
                  "--chdir=/source", *(f"--bind-ro={home}:/opt/{name}" for name, home in tools.items()),
                  f"--setenv=CC=/opt/gcc/bin/gcc {system}", f"--setenv=CXX=/opt/gcc/bin/g++ {system}",
                  "--setenv=LDFLAGS=-Wl,-rpath,/opt/gcc/lib")
        run(*inside, "deploy/deps.sh", "build", "unit")
        run(*inside, "install", "-d", "-o", "nobody", "/cache")
        cmake = (*inside, "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "env", "CCACHE_DIR=/cache",
                 "/opt/cmake/bin/cmake")
        run(*cmake, "-B", "build", "-DPATRONUS_UNITY_FILES=48", "-DCMAKE_CXX_FLAGS_RELEASE=-O0",
            *(f"-DPATRONUS_{option}=ON" for option in ("PCH", "TESTS", "MUTANTS")))
        run(*cmake, "--build", "build", "-j", JOBS, "--target", "all", "patronus-sim", "--", "--keep-going", "--silent")
        run(*cmake, "--install", "build", "--prefix", "/source/installed")
        self.assert_complete(source / "installed", Path("/source/installed"))
        self.assertIn("libllhttp.so", run(*inside, "ldd", "installed/bin/patronusd"))
        run(*inside, "--private-network", "--chdir=/source/tests/e2e/harness", "python3", "-c",
            "import dev_node, pathlib; dev_node.takes_a_write(dev_node.User(pathlib.Path('/tmp'), pathlib.Path('/source/installed/bin')))")
        # The tests in which the versions of llhttp, libcurl and CLI11 matter most.
        for test in ("security/test_hostile.py", "patronusctl/test_patronusctl.py"):
            run(*inside, "--private-network", "--setenv=PATRONUSD=/source/build/patronusd", "tests/e2e/run.py", f"tests/e2e/{test}")
        self.saw(run(*inside, "/opt/gcc/bin/g++", "--version").splitlines()[0])


if __name__ == "__main__":
    main()
