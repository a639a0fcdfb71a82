"""The Debian package has everything that the documentation says, in the right places. `make test-full` also installs it on a Debian
with systemd (tests/deploy/package_test.sh)."""

from __future__ import annotations

import re
import stat
import subprocess
import tempfile
from pathlib import Path

from case import Case, main
from cluster import ROOT
from package import package

DEPLOY = ROOT / "deploy"
SHARED = "usr/share/patronus"
OTHERS_MAY_WRITE = stat.S_IWGRP | stat.S_IWOTH


def dpkg_deb(*arguments: str) -> str:
    return subprocess.run(["dpkg-deb", *arguments], capture_output=True, text=True, check=True).stdout


class Package(Case):
    def setUp(self) -> None:
        self.package = str(package())
        directory = tempfile.TemporaryDirectory(prefix="patronus-package-")
        self.addCleanup(directory.cleanup)
        self.content, self.control = Path(directory.name) / "content", Path(directory.name) / "control"
        dpkg_deb("-x", self.package, str(self.content))
        dpkg_deb("-e", self.package, str(self.control))

    def assert_same(self, source: Path, installed: str) -> None:
        self.assertEqual((self.content / installed).read_bytes(), source.read_bytes(), installed)

    def test_everything_is_there(self) -> None:
        for unit in (path for path in (DEPLOY / "systemd").iterdir() if path.suffix in (".service", ".timer")):
            self.assert_same(unit, f"lib/systemd/system/{unit.name}")
        for file in ("haproxy.cfg", "login.lua", "postgres.cfg"):
            self.assert_same(DEPLOY / "haproxy" / file, f"{SHARED}/haproxy/{file}")
        for rules in ("alerts.yml", "recording.yml"):
            self.assert_same(DEPLOY / "prometheus" / rules, f"{SHARED}/prometheus/{rules}")
        for file in (path for path in (DEPLOY / "grafana").rglob("*") if path.is_file()):
            self.assert_same(file, f"{SHARED}/{file.relative_to(DEPLOY)}")
        for page in (DEPLOY / "README.md", *(DEPLOY / "docs").rglob("*.*")):
            self.assert_same(page, f"usr/share/doc/patronus/{page.relative_to(DEPLOY)}")
        self.assert_same(DEPLOY.parent / "CHANGELOG.md", "usr/share/doc/patronus/CHANGELOG.md")
        for file in ("index.html", "start/three-machines.html", "search.html", "search/lunr.js", "search/sections.js"):
            self.assertTrue((self.content / "usr/share/doc/patronus/html" / file).exists(), file)
        for unit in (DEPLOY / "systemd").iterdir():
            for named in re.findall(r"^Documentation=.*file:///(\S+)", unit.read_text(), re.MULTILINE):
                self.assertTrue((self.content / named).exists(), f"{unit.name} names {named}")
        for manual in ("man1/patronusctl.1.gz", "man8/patronusd.8.gz"):
            self.assertTrue((self.content / "usr/share/man" / manual).exists(), manual)
        for program in ("patronusd", "patronusctl"):
            done = subprocess.run([str(self.content / "usr/bin" / program), "--version"], capture_output=True, text=True, check=True)
            self.assertIn(dpkg_deb("-f", self.package, "Version").strip(), done.stdout)
        self.saw(f"{sum(path.is_file() for path in self.content.rglob('*'))} files")

    def test_nobody_else_may_change_it(self) -> None:
        """What lintian would say too, which takes longer."""
        listed = [line.split() for line in dpkg_deb("-c", self.package).splitlines()]
        self.assertEqual({line[1] for line in listed}, {"root/root"})
        for path in self.content.rglob("*"):
            mode = path.lstat().st_mode
            self.assertFalse(mode & OTHERS_MAY_WRITE and not stat.S_ISLNK(mode), path)
            self.assertFalse(mode & (stat.S_ISUID | stat.S_ISGID), path)
        for script in ("postinst", "prerm", "postrm"):
            subprocess.run(["sh", "-n", str(self.control / script)], check=True)
        self.assertIn("libc6", dpkg_deb("-f", self.package, "Depends"))
        self.assertIn("libpq5", dpkg_deb("-f", self.package, "Recommends"))
        started = (self.control / "postinst").read_text()
        self.assertIn("patronus-renew.timer", started)
        self.assertIn("patronus-balancer.timer", started)


if __name__ == "__main__":
    main()
