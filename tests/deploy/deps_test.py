#!/usr/bin/env python3
"""deploy/deps.sh leaves the machine's services alone, also if it is interrupted. apt, dpkg and sudo are mocks that work in a directory."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PACKAGES = """needed install libnew|libold file include/patronus-mock.h
needed install server program patronus-mock
optional optional faster
unknown optional exotic
servers unpack server program linked
"""
# Like a real package, `server` enables its service, and starts it unless the policy forbids that.
MOCKS = {
    "apt-get": """echo "$*" >>calls
case "$*" in
  *update*) ;;
  *" download "*) touch server.deb ;;
  *--simulate*) printf 'Inst server (1)\\nInst libc [1] (2)\\n' ;;
  *--download-only*) [ ! -e offline ] ;;
  *)
    if [ -p pause ]; then read -r _ <pause; fi
    ln -s /lib/systemd/system/server.service etc/systemd/system/multi-user.target.wants
    ln -s ../init.d/server etc/rc2.d/S01server
    usr/sbin/policy-rc.d server start
    [ $? = 101 ] || touch started
    touch configured
    [ ! -e broken ] ;;
esac""",
    "apt-cache": r"printf 'libnew:\n  Installed: (none)\n  Candidate: (none)\n'"
                 r"; printf '%s:\n  Installed: (none)\n  Candidate: 1\n' libold server faster",
    "dpkg-query": r'[ "$*" != "-L server" ] || printf "/usr/lib/systemd/system/server.service\n/etc/init.d/server\n"',
    "dpkg": "touch configured",
    "dpkg-deb": 'mkdir -p "$3/usr/bin" && ln -s bash "$3/usr/bin/linked"',
    "id": "echo 1000",
    "sudo": 'echo sudo >>calls; [ ! -e refuses ] && exec "$@"',
}
TOOLS = "awk bash chmod cp dirname find flock fmt grep install ln mkdir mktemp mv readlink rm sed setsid sleep sort tail touch true".split()


class Dependencies(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-deps-")))
        shutil.copytree(ROOT / "deploy/deps", self.root / "deploy/deps")
        shutil.copy(ROOT / "deploy/deps.sh", self.root / "deploy")
        self.write("deploy/deps/packages.txt", PACKAGES)
        for name, script in MOCKS.items():
            self.write(f"bin/{name}", f"#!/bin/bash\n{script}\n")
        for name in TOOLS:
            (self.root / "bin" / name).symlink_to(shutil.which(name))
        self.wants, self.policy = self.root / "etc/systemd/system/multi-user.target.wants", self.root / "usr/sbin/policy-rc.d"
        for directory in (self.wants, self.policy.parent, self.root / "etc/rc2.d"):
            directory.mkdir(parents=True)
        (self.wants / "own-server.service").symlink_to("/lib/systemd/system/own-server.service")
        self.calls = self.write("calls")

    def write(self, name, text=""):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def start(self, *groups, **variables):
        return subprocess.Popen([self.root / "deploy/deps.sh", *groups], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                env={"PATH": f"{self.root}/bin", "DPKG_ROOT": str(self.root), **variables}, start_new_session=True,
                                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def deps(self, *groups, code=0, **variables):
        process = self.start(*groups, **variables)
        output = process.communicate()[0]
        self.assertEqual(process.returncode, code, output)
        return output

    def assert_installed_without_a_service(self, policies=()):
        self.assertTrue((self.root / "configured").exists())
        self.assertFalse((self.root / "started").exists())
        self.assertEqual(os.listdir(self.wants), ["own-server.service"])
        self.assertEqual(list(self.root.glob("etc/rc2.d/S*")), [])
        self.assertEqual([path.read_text() for path in self.policy.parent.iterdir()], list(policies))

    def test_it_lists_new_and_upgraded_packages_and_takes_the_name_that_apt_has(self):
        self.assertRegex(self.deps("needed"), r"(?s)Missing packages.*Installing.*\n  server\nUpgrading.*\n  libc\n")
        self.assertTrue(self.calls.read_text().endswith(" libold server\n"))
        self.assert_installed_without_a_service()

    def test_a_failed_installation_restores_the_users_own_policy(self):
        self.write(self.policy, "#!/bin/sh\nexit 0\n")
        self.write("broken")
        self.assertIn("The installation failed", self.deps("needed", code=1))
        self.assert_installed_without_a_service(["#!/bin/sh\nexit 0\n"])

    def test_after_ctrl_c_dpkg_finishes_and_nothing_stays_behind(self):
        os.mkfifo(self.root / "pause")
        process = self.start("needed")
        with (self.root / "pause").open("w"):
            os.killpg(process.pid, signal.SIGINT)
        self.assertIn("Waiting for dpkg to finish before stopping", process.communicate()[0])
        self.assertEqual(process.returncode, 130)
        self.assert_installed_without_a_service()

    def test_the_next_run_cleans_up_after_a_kill_even_if_nothing_is_missing(self):
        os.mkfifo(self.root / "pause")
        process = self.start("needed")
        with (self.root / "pause").open("w"):
            os.killpg(process.pid, signal.SIGKILL)
            process.communicate()
        self.assertTrue(self.policy.exists())
        self.write("deploy/deps/packages.txt", "needed install bash program bash\n")
        self.assertIn("removed its policy-rc.d", self.deps("needed"))
        self.assert_installed_without_a_service()

    def test_what_came_from_elsewhere_is_not_missing(self):
        self.write("prefix/include/patronus-mock.h")
        self.write("bin/patronus-mock")
        self.assertEqual(self.deps("needed", CMAKE_PREFIX_PATH=f"{self.root}/prefix"), "")

    def test_without_permission_or_apt_it_lists_the_packages_and_goes_on(self):
        self.assertRegex(self.deps("needed", INSTALL="0"), "(?s)libold server.*INSTALL=0")
        self.assertEqual(self.calls.read_text(), "")
        self.write("refuses")
        self.assertRegex(self.deps("needed"), "(?s)libold server.*denied access")
        (self.root / "bin/apt-get").unlink()
        self.assertRegex(self.deps("needed"), "(?s)libold server.*apt is not available")
        self.assertEqual(self.calls.read_text(), "sudo\n")

    def test_an_optional_package_stops_nothing_and_is_tried_once(self):
        self.assertIn("apt cannot find package exotic", self.deps("unknown"))
        self.write("offline")
        self.assertIn("faster", self.deps("optional"))
        self.assertEqual(self.deps("optional", "unknown"), "")
        self.deps("needed", code=1)

    def test_a_server_is_unpacked_without_root_and_may_link_to_an_installed_program(self):
        self.assertIn("Unpacking these packages", self.deps("servers"))
        self.assertNotIn("sudo", self.calls.read_text())
        self.assertEqual(subprocess.call([self.root / "build-tools/bin/linked", "-c", "exit 7"]), 7)
        self.assertEqual(self.deps("servers"), "")

    def test_an_unknown_group_is_refused(self):
        self.deps("need", code=2)


class LockFiles(unittest.TestCase):
    def test_each_npm_package_is_pinned_by_its_hash_and_names_no_registry(self):
        manifests = [*ROOT.glob("tests/**/package.json"), ROOT / "deploy/example/package.json"]
        for manifest in manifests:
            packages = json.loads(manifest.with_name("package-lock.json").read_text())["packages"]
            self.assertEqual(packages.pop("")["dependencies"], json.loads(manifest.read_text())["dependencies"], manifest)
            self.assertEqual([name for name, package in packages.items() if "resolved" in package or "integrity" not in package], [])


if __name__ == "__main__":
    unittest.main()
