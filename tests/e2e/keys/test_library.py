"""Programs that are built outside the checkout, against the installed C++ library, keep working while nodes fail."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from pathlib import Path

from case import main
from cluster import ROOT, Cluster
from cpp_guide import build_program, run
from operators import Ctl
from processes import Process, end_with_parent
from waiting import wait_for


class Library(Ctl):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="patronus-e2e-")))
        build, prefix = cls.folder / "library", cls.folder / "installed"
        # Without optimisation, which would take twice as long.
        run("cmake", "-S", ROOT, "-B", build, "-DPATRONUS_CLIENT_ONLY=ON", "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_INSTALL_LIBDIR=lib")
        run("cmake", "--build", build)
        run("cmake", "--install", build, "--prefix", prefix)
        shutil.rmtree(build)
        cls.example = build_program(cls.folder, f"-DCMAKE_PREFIX_PATH={prefix}")
        cls.user = cls.folder / "library_user"
        flags = run("pkg-config", "--cflags", "--libs", prefix / "lib/pkgconfig/patronus.pc").split()
        run("g++", "-std=c++20", Path(__file__).with_name("library_user.cpp"), "-o", cls.user, f"-Wl,-rpath,{prefix}/lib", *flags)

    def setUp(self) -> None:
        self.cluster = self.enterContext(Cluster(tls=True).start())
        operator, session = self.operator(self.cluster), self.cluster.nodes[0].token
        made = self.shown(operator.run("app", "add", "reports", "-o", "json", *operator.flags(), PATRONUS_TOKEN=session))
        shutil.copy(self.cluster.authority.certificate, self.folder / "ca.crt")
        self.environment = {"TOKEN": made["token"], "SESSION": session}
        # The programs must find the other nodes by themselves.
        self.endpoint = f"https://{self.cluster.leader().address}"

    def start_user(self, job: str) -> subprocess.Popen:
        user = self.enterContext(subprocess.Popen([self.user, job, self.endpoint], env=self.environment, cwd=self.folder, text=True,
                                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                  preexec_fn=end_with_parent))
        self.addCleanup(user.kill)
        return user

    def finish(self, user: subprocess.Popen) -> str:
        output, _ = user.communicate(timeout=200)
        self.assertEqual(user.returncode, 0, output)
        return output

    def test_each_call(self) -> None:
        self.finish(self.start_user("calls"))

    def test_the_guides_program_sees_each_change_once(self) -> None:
        watcher = Process("sessions", self.folder / "sessions.log")
        watcher.spawn([str(self.example), self.endpoint], self.environment, self.folder)
        self.addCleanup(lambda: watcher.alive() and watcher.kill())
        wait_for("the watch", lambda: not watcher.alive() or "watching" in watcher.log_lines())
        self.assertEqual(watcher.log_lines(), ["user123", "watching"])
        writer = self.start_user("count")

        def see_progress() -> None:
            goal = len(watcher.log_lines()) + 20
            wait_for("more changes", lambda: writer.poll() is not None or len(watcher.log_lines()) >= goal)
            self.assertIsNone(writer.poll(), writer.poll() is not None and writer.stdout.read())

        see_progress()
        leader = self.cluster.leader()
        leader.kill()
        see_progress()
        leader.start()
        self.cluster.wait_ready()
        # One of them has the watch, and one is the leader.
        for node in self.cluster.others(leader):
            node.pause()
            see_progress()
            node.resume()
            self.cluster.wait_ready()
        for node in self.cluster.nodes:
            self.assertEqual(node.terminate(), 0)
            see_progress()
            node.start()
            self.cluster.wait_ready()
        last = int(self.finish(writer))
        wait_for("the last change", lambda: watcher.log_lines()[-1] == f"session:count = {last}")
        self.assertEqual(watcher.log_lines()[2:], [f"session:count = {number + 1}" for number in range(last)])
        self.saw(f"{last} changes, each once")


if __name__ == "__main__":
    main()
