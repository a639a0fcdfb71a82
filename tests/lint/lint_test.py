#!/usr/bin/env python3
"""lint.py finds faults in new files of each language, and leaves old files alone. includes.py finds missing includes."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from vague_names import vague_declarations

HERE = Path(__file__).resolve().parent
# A file that only this check objects to.
FAULTY = {
    "clang-format": ("core/a.cpp", "int  spaced ;\n"),
    "clang-tidy": ("core/b.cpp", "int* pointer = 0;\n"),
    "names": ("core/names.cpp", "int twice(int one) { return 2 * one; }\n"),
    "shellcheck": ("deploy/a.sh", "#!/bin/sh\nrm $1\n"),
    "flake8": ("bench/a.py", "import os\n"),
    "mypy": ("bench/b.py", "count: int = 'one'\n"),
    "eslint": ("io/services/web/a.js", "const unused = 1;\n"),
    "tsc": ("io/services/web/b.js", "/** @type {number} */\nexport const count = 'one';\n"),
}


class Lint(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="patronus-lint-")
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)
        self.git("init", "-q")
        for settings in (".clang-format", ".clang-tidy", ".gitignore"):
            shutil.copy(HERE.parents[1] / settings, self.root)
        self.write("build/compile_commands.json",
                   json.dumps([{"directory": str(self.root), "file": "core/b.cpp", "command": "c++ -std=c++23 -I. -c core/b.cpp"}]))
        self.base = self.commit()

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments], cwd=self.root,
                              check=True, capture_output=True, text=True).stdout.strip()

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def commit(self):
        self.git("add", "-A")
        self.git("commit", "-q", "-m", "Change")
        return self.git("rev-parse", "HEAD")

    def lint(self, *options, ci=""):
        done = subprocess.run([sys.executable, str(HERE / "lint.py"), "--root", str(self.root), "--base", self.base,
                               "--compile-commands", str(self.root / "build"), *options], capture_output=True, text=True,
                              env={**os.environ, "XDG_CACHE_HOME": str(self.root / "build"), "CI": ci}, check=False)
        return done.returncode, done.stdout + done.stderr

    def assert_clean(self, *options):
        code, output = self.lint(*options)
        self.assertEqual(code, 0, output)
        return output

    def assert_findings(self, checks):
        code, output = self.lint()
        self.assertEqual(code, 1, output)
        self.assertRegex(output, f"New code has findings of {checks}(;|\n)")

    def test_each_check_fails_a_new_file(self):
        for name, text in FAULTY.values():
            self.write(name, text)
        self.assert_findings("clang-format, names, shellcheck, flake8, mypy, eslint, tsc")
        for check, (name, _) in FAULTY.items():
            if check != "clang-tidy":
                (self.root / name).unlink()
        self.commit()
        self.assert_findings("clang-tidy")

    def test_only_declarations_of_variables_and_parameters_have_vague_names(self):
        for code in ("void f(const Node& one);", "void f() { std::vector<int> one; }", "void f() { for (auto& [id, one] : all) {} }",
                     "void f() { g([one = 1] {}); }"):
            self.assertEqual([found[0] for found in vague_declarations(code)], ["one"], code)
        for code in ("struct S { int place; };", "int f() { return old.place + (a <=> place) + (a & place); }",
                     'void f() { g("int one"); }  // int one', "void f() { in >> place; }"):
            self.assertEqual(list(vague_declarations(code)), [], code)

    def test_tests_are_linted_but_need_no_types(self):
        for check in ("mypy", "tsc"):
            self.write("tests/" + FAULTY[check][0], FAULTY[check][1])
        self.assert_clean()
        self.write("tests/a.py", FAULTY["flake8"][1])
        self.assert_findings("flake8")

    def test_pages_are_checked_against_the_api_and_for_vague_names(self):
        page = "io/services/web/pages/a.js"
        self.write(page, "/** @param {Api.SitesResponse} page */\nexport const first = page => page.items[0].name;\n"
                         "/** @type {Api.Path['status']} */\nexport const unmeasured = null;\n")
        self.assert_clean()
        self.write(page, "/** @param {Api.Site} one */\nexport const label = one => one.no_such_field;\n")
        self.assert_findings("eslint, tsc")

    def test_old_files_are_exempt_when_moved_rewritten_or_imported(self):
        for name, text in (*FAULTY.values(), ("core/old.h", "inline int* pointer = 0;\n")):
            self.write(name, text)
        self.base = self.commit()
        self.git("mv", "bench/a.py", "bench/moved.py")
        self.commit()
        self.write("bench/moved.py", "import sys, json\n")
        self.git("mv", "deploy/a.sh", "deploy/moved.sh")
        self.write("bench/new.py", "import b\n\nprint(b.count)\n")
        self.write("io/services/web/new.js", "import { count } from './b.js';\nconsole.log(count);\n")
        self.write("core/new.cpp", '#include "core/old.h"\n')
        self.assertIn("clang-tidy: 1 to check", self.assert_clean())

    def test_a_clean_result_lasts_until_an_included_header_changes(self):
        self.write("core/old.h", "using Value = int;\n")
        self.base = self.commit()
        self.write("core/b.cpp", '#include "core/old.h"\nValue value = 0;\n')
        self.assert_clean()
        self.assertIn("clang-tidy: 0 to check, 1 known to be clean", self.assert_clean())
        self.write("core/old.h", "using Value = int*;\n")
        self.assert_findings("clang-tidy")

    def test_files_that_are_checked_together_have_the_findings_that_each_has_alone(self):
        self.write("core/a.cpp", "int twice = 0;\n")
        self.write("core/b.cpp", "namespace other {\nint unused();\n}\nusing other::unused;\n")
        self.write("core/c.h", "inline int* pointer = 0;\n")
        self.assertRegex(self.lint()[1], r"(?s)core/b.cpp:4:.*unused-using.*core/c.h:1:.*nullptr.*: 1 of 3 clean")
        self.write("core/c.h", "const int twice = 0;\n")
        self.write("core/d.cpp", "int twice = 0;\n")
        self.assertRegex(self.lint()[1], r"(?s)core/b.cpp:4:.*unused-using.*: 2 of 3 clean", "although names clash")
        for name in ("core/b.cpp", "core/c.h"):
            self.write(name, "const int twice = 0;\n")
        self.assert_clean()

    def test_tidy_can_be_limited_to_the_files_changed_since_the_latest_release(self):
        self.write(*FAULTY["clang-tidy"])
        self.commit()
        self.assertEqual(self.lint("--tidy-unreleased")[0], 1)
        self.write("CMakeLists.txt", "project(small VERSION 2)\n")
        self.write("core/committed.cpp", "int number = 0;\n")
        self.commit()
        self.write("CMakeLists.txt", "project(small VERSION 2)\nadd_subdirectory(core)\n")
        self.commit()
        self.write("core/untracked.cpp", "int number = 0;\n")
        self.assertIn("clang-tidy: 2 to check", self.assert_clean("--tidy-unreleased"))
        self.write(".clang-tidy", (self.root / ".clang-tidy").read_text() + "# Other checks concern all files.\n")
        self.assertEqual(self.lint("--tidy-unreleased")[0], 1)

    def test_a_missing_history_fails_in_ci_only(self):
        self.base = "0123456789"
        self.assertIn("NOT RUN: ", self.assert_clean())
        self.assertEqual(self.lint(ci="true")[0], 1)

    def test_a_neighbour_in_a_unity_build_does_not_hide_a_missing_include(self):
        self.write("build/compile_commands.json", json.dumps([
            {"file": str(self.root / name), "command": f"c++ -std=c++23 -o CMakeFiles/both.dir/{name}.o -c {name}"}
            for name in ("core/a.cpp", "core/b.cpp")]))
        self.write("core/a.h", "#pragma once\n#include <bitset>\nint count();\n")
        self.write("core/a.cpp", '#include "core/a.h"\nnamespace {}\n')
        for text, code in (('#include "core/a.h"\nnamespace { int own; }\nstd::bitset<8> bits = count() + own;\n', 0),
                           ("int number = count();\n", 1), ("#include <string>\nstd::bitset<8> bits;\n", 1)):
            self.write("core/b.cpp", text)
            done = subprocess.run([HERE / "includes.py", "--root", self.root, "--compile-commands", self.root / "build"],
                                  capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, "core/b.cpp:" in done.stdout), (code, bool(code)), done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
