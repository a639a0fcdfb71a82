#!/usr/bin/env python3
"""What the build says on a system that lacks something, and what checkouts share."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SMALL_PROJECT = """cmake_minimum_required(VERSION 4.4)
project(small LANGUAGES CXX)
include_directories(.)
add_executable(small main.cpp)
target_compile_options(small PRIVATE -Xclang -fno-pch-timestamp)
target_precompile_headers(small PRIVATE [["code.inc"]])
"""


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

    def test_a_lua_whose_errors_skip_destructors_is_refused(self):
        library = subprocess.check_output(["c++", "-print-file-name=liblua5.1.so"], text=True).strip()
        self.assertTrue(os.path.exists(library), "Lua's build as C is missing")
        done = subprocess.run(["cmake", "-S", ROOT, "-B", self.directory, f"-Dlua_LIBRARY={library}"], capture_output=True, text=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("Lua 5.1 built as C++", done.stderr)

    def build_checkout(self, name, code):
        """Returns the exit code of a program that has `code` from a precompiled header, and whether its object came from the cache."""
        checkout = self.directory / name
        checkout.mkdir()
        for file, text in (("CMakeLists.txt", SMALL_PROJECT), ("code.inc", f"#define CODE {code}\n"),
                           ("main.cpp", "int main() { return CODE; }\n")):
            (checkout / file).write_text(text)
        launcher = ("env", f"CCACHE_DIR={self.directory}/cache", f"CCACHE_STATSLOG={checkout}/results", "CCACHE_DEPEND=1",
                    "CCACHE_SLOPPINESS=pch_defines,time_macros", f"{ROOT}/deploy/cached_clang.sh", str(checkout))
        for arguments in (["-G", "Ninja", "-B", "build", "-DCMAKE_CXX_COMPILER=clang++-22", "-DCMAKE_UNITY_BUILD=ON",
                           "-DCMAKE_CXX_COMPILER_LAUNCHER=" + ";".join(launcher)], ["--build", "build"]):
            subprocess.run(["cmake", *arguments], cwd=checkout, stdout=subprocess.DEVNULL, check=True)
        return subprocess.call([checkout / "build/small"]), "direct_cache_hit" in (checkout / "results").read_text()

    @unittest.skipUnless(shutil.which("clang++-22") and shutil.which("ccache"), "only clang and ccache share objects")
    def test_checkouts_share_an_object_unless_its_precompiled_header_differs(self):
        self.assertEqual(self.build_checkout("first", 3), (3, False))
        self.assertEqual(self.build_checkout("second", 3), (3, True))
        self.assertEqual(self.build_checkout("changed", 4), (4, False))


if __name__ == "__main__":
    unittest.main()
