#!/usr/bin/env python3
"""What the build says on a system that lacks something."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Build(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="patronus-build-")
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)

    def test_one_message_names_all_missing_libraries(self):
        nothing = [f"-DCMAKE_FIND_ROOT_PATH={self.directory}", "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY",
                   "-DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY"]
        done = subprocess.run(["cmake", "-S", ROOT, "-B", self.directory / "build", *nothing], capture_output=True, text=True, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(done.stderr.count("CMake Error"), 1, done.stderr)
        for package in ("libssl-dev", "libuv1-dev", "liblmdb-dev", "picojson-dev", "libllhttp-dev", "libjs-chart.js", "node-d3-geo"):
            self.assertIn(package, done.stderr)

    def test_without_apt_it_names_the_packages_and_goes_on(self):
        for program in ("bash", "env", "grep", "id"):
            os.symlink(shutil.which(program), self.directory / program)
        done = subprocess.run([ROOT / "deploy/deps.sh", "build"], env={"PATH": str(self.directory)}, capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, "^This system has no apt.* libuv1-dev ")


if __name__ == "__main__":
    unittest.main()
