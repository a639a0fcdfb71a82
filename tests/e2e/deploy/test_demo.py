"""The script of make demo prints what the README shows, leaves nothing behind, and fails if a write is lost."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from case import Case, main
from certificates import patronusctl
from cluster import ROOT, binary

# Its responses lack the job 7.
LOSING_CURL = '#!/bin/bash\nset -o pipefail\n{curl} "$@" | sed "/^7.$/d"\n'


def without_figures(text: str) -> str:
    return re.sub(r"\d+", "0", text).strip()


class Demo(Case):
    def run_demo(self, curl: str = "") -> subprocess.CompletedProcess[str]:
        with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as name:
            programs, scratch = Path(name, "programs"), Path(name, "tmp")
            programs.mkdir()
            scratch.mkdir()
            (programs / "patronusd").symlink_to(binary())
            (programs / "patronusctl").symlink_to(patronusctl())
            if curl:
                (programs / "curl").write_text(curl)
                (programs / "curl").chmod(0o755)
            done = subprocess.run([ROOT / "deploy/failure_demo.sh", programs], capture_output=True, text=True, check=False, timeout=600,
                                  env={**os.environ, "TMPDIR": str(scratch), "PATH": f"{programs}:{os.environ['PATH']}"})
            self.assertEqual(list(scratch.iterdir()), [])
            for environment in Path("/proc").glob("[0-9]*/environ"):
                try:
                    self.assertNotIn(f"PATRONUS_DATA_DIR={scratch}".encode(), environment.read_bytes())
                except OSError:
                    pass
        return done

    def test_it_prints_what_the_readme_shows(self) -> None:
        done = self.run_demo()
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        self.assertIn(without_figures(done.stdout), without_figures((ROOT / "README.md").read_text()))

    def test_it_fails_if_a_job_is_missing(self) -> None:
        done = self.run_demo(LOSING_CURL.format(curl=shutil.which("curl")))
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("FAILED: 1 acknowledged jobs were lost", done.stderr)


if __name__ == "__main__":
    main()
