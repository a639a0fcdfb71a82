"""What a node inherits from whoever starts it: closed descriptors, a log that nobody reads, a mask for new files,
blocked signals, core dumps, limits. None of it may harm the node or its data."""

from __future__ import annotations

import fcntl
import os
import resource
import signal
import stat
import subprocess
import time
from pathlib import Path
from typing import Callable, Optional

import prometheus
from case import Case, main
from cluster import Cluster, Node, binary, clean_environment
from processes import end_with_parent
from waiting import wait_for

PIPE_BYTES = 4096


def start(node: Node, before: Callable[[], object], stderr: Optional[int] = None) -> None:
    """Starts a node with `before` called in the new process, just before the program begins."""
    def prepare() -> None:
        end_with_parent()
        before()

    with node.log.open("ab") as log:
        node.process = subprocess.Popen([str(binary())], env=clean_environment(node.environment), cwd=node.log.parent,
                                        stdin=subprocess.DEVNULL, stdout=log, stderr=log if stderr is None else stderr,
                                        start_new_session=True, preexec_fn=prepare)


class ProcessState(Case):
    def test_closed_descriptors(self) -> None:
        """The files that are opened first would get their numbers, and the log would be written into them."""
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            start(node, lambda: os.closerange(0, 3))
            cluster.wait_ready()
            assert node.process is not None
            opened = [os.readlink(f"/proc/{node.process.pid}/fd/{number}") for number in range(3)]
            self.assertEqual(opened, ["/dev/null"] * 3)
            self.assertEqual(node.terminate(), 0)
            # With all its data intact, and a log again that tells of the setup token.
            node.start()
            cluster.wait_ready()
            cluster.log_in()
            self.assertFalse(any("damaged" in line or "corrupt" in line for line in node.log_lines()), node.log_lines())
            self.saw("descriptors 0 to 2 are /dev/null")

    def test_a_log_that_nobody_reads(self) -> None:
        """A full pipe holds up neither requests nor SIGTERM; whoever reads it later finds what was logged."""
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        os.write(writer, b"x" * (PIPE_BYTES - 1) + b"\n")
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            start(node, lambda: None, stderr=writer)
            cluster.wait_ready()
            began = time.monotonic()
            self.assertEqual(node.terminate(), 0)
            seconds = time.monotonic() - began
            start(node, lambda: None, stderr=writer)
            cluster.wait_ready()
            metrics = prometheus.parse(node.ask("GET", "/metrics").text())
            self.assertEqual(metrics.value("patronus_log_lines_dropped_total"), 0)
            log = b""
            while b'"event":"start"' not in log:
                log += os.read(reader, PIPE_BYTES)
            self.saw(f"it became ready, and ended within {seconds:.2f} s of SIGTERM")

    def test_files_are_for_their_owner(self) -> None:
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            start(node, lambda: os.umask(0))
            cluster.wait_ready()
            self.assertEqual(node.terminate(), 0)
            # As an earlier version has left it.
            node.database.chmod(0o644)
            start(node, lambda: os.umask(0))
            cluster.wait_ready()
            wait_for("the database to be open", lambda: Path(f"{node.database}-wal").exists())
            made = [node.data, *node.data.rglob("*"), *node.database.parent.glob("dashboard.db*")]
            self.assertGreater(len(made), 5)
            for path in made:
                self.assertEqual(stat.S_IMODE(path.stat().st_mode) & 0o077, 0, path)
            self.saw(f"{len(made)} files and directories")

    def test_signals_that_were_blocked(self) -> None:
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            start(node, lambda: signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals()))
            cluster.wait_ready()
            self.assertEqual(node.terminate(), 0)
            self.saw("SIGTERM ends it all the same")

    def test_limited_addresses(self) -> None:
        """The file of the checkpoint store is mapped, which such a limit counts: neither the disk is to blame, nor memory."""
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            if b"__asan_init" in binary().read_bytes():
                self.skipTest("the address sanitizer reserves far more")
            start(node, lambda: resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30)))
            self.assertEqual(node.wait_ended(), 1)
            line = node.log_lines()[-1]
            self.assertIn("limited to 2.0 GiB; remove the limit (ulimit -v", line)
            self.assertNotIn("disk", line)
            node.start()  # without it, and the test's cluster ends in good order
            cluster.wait_ready()
            self.saw(line)

    def test_no_core_dump(self) -> None:
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            hard = resource.getrlimit(resource.RLIMIT_CORE)[1]
            start(node, lambda: resource.setrlimit(resource.RLIMIT_CORE, (hard, hard)))
            cluster.wait_ready()
            assert node.process is not None
            node.signal(signal.SIGABRT)
            _, status = os.waitpid(node.process.pid, 0)
            node.process.wait()
            self.assertTrue(os.WIFSIGNALED(status))
            self.assertFalse(os.WCOREDUMP(status), "a core dump holds keys and passwords")
            self.saw(f"killed by signal {os.WTERMSIG(status)}, no core dump")


if __name__ == "__main__":
    main()
