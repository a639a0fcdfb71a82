"""The manual builds into a site without a warning. The site has no broken link, loads nothing from other hosts, and can be searched
when it is opened as files."""

from __future__ import annotations

import re
import subprocess
import tempfile
from pathlib import Path

from browser import Browser
from case import Case, main
from cluster import ROOT

LINK = re.compile(r'<(\w+) [^>]*?\b(?:href|src|action)="([^"]*)"')


class ManualSite(Case):
    site: Path

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        directory = tempfile.TemporaryDirectory(prefix="patronus-manual-")
        cls.addClassCleanup(directory.cleanup)
        cls.site = Path(directory.name).resolve()
        subprocess.run([ROOT / "deploy/site/build.sh", cls.site, "--strict"], check=True)

    def test_every_link_has_its_target_and_nothing_is_loaded_from_other_hosts(self) -> None:
        pages = {page: page.read_text() for page in self.site.rglob("*.html")}
        broken = []
        for page, html in pages.items():
            for tag, link in LINK.findall(html):
                if link.startswith("data:") or (tag == "a" and re.match(r"\w+:", link)):
                    continue
                name, _, anchor = link.partition("#")
                target = (page.parent / name).resolve() if name else page
                if not target.is_relative_to(self.site) or not target.exists() or (anchor and f'id="{anchor}"' not in pages[target]):
                    broken.append(f"{page.relative_to(self.site)}: {link}")
        self.assertEqual(broken, [])
        self.saw(f"{len(pages)} pages")

    def test_a_search_leads_to_the_guide(self) -> None:
        with Browser() as browser:
            page = browser.open((self.site / "index.html").as_uri())
            page.wait_text("Start", "Guides", "Concepts", "Reference", selector="#pages")
            page.fill({"q": "replacing a machine"})
            page.call("press", "Enter")
            page.click("#results a[href^='guides/replace-a-machine.html']")
            self.assertIn("Replace", page.call("textContent", "#pages [aria-current]"))
            self.assertEqual(page.faults(), [])


if __name__ == "__main__":
    main()
