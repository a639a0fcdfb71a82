"""10,000 sites go through an export, LibreOffice and an import unchanged, and its workbooks import like their CSV."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from case import main
from test_site_files import SiteFilesCase, many_sites

# The options of LibreOffice's CSV filter: separator, quote, encoding, first row, formats of columns, language.
OPENED = "44,34,76,1,,1033"
SAVED = {"commas": "44,34,76", "semicolons": "59,34,76", "tabs in UTF-16": "9,34,65535"}


class Spreadsheet(SiteFilesCase):
    def convert(self, file, to, directory, *options):
        subprocess.run(["soffice", "--headless", f"-env:UserInstallation=file://{self.home}/profile", *options, "--convert-to", to,
                        "--outdir", str(self.home / directory), str(self.home / file)], check=True, capture_output=True, timeout=600)

    def test_sites_come_back_unchanged(self):
        (self.home / "sites.json").write_text(json.dumps(many_sites(10_000)))
        self.user.ctl("site", "import", "sites.json")
        self.user.ctl("site", "export", "sites.csv")
        self.convert("sites.csv", "xlsx", "book", f"--infilter=Text - txt - csv (StarCalc):{OPENED}")
        self.assertIn("0 created, 0 changed, 10000 unchanged", self.user.ctl("site", "import", "book/sites.xlsx"))
        for name, options in SAVED.items():
            self.convert("book/sites.xlsx", f"csv:Text - txt - csv (StarCalc):{options}", name)
            self.assertIn("0 created, 0 changed, 10000 unchanged", self.user.ctl("site", "import", f"{name}/sites.csv"), name)
        other = self.new_user()
        other.ctl("site", "import", str(self.home / "semicolons" / "sites.csv"))
        self.assertTrue(other.ctl("site", "export", "-") == self.user.ctl("site", "export", "-"), "another cluster has the same sites")

    def test_an_operators_workbook_imports_like_its_csv(self):
        """It has a title, merged cells, rich text, a formula, euros, a number with leading zeros, and a second sheet."""
        self.convert(Path(__file__).resolve().with_name("lines.fods"), "xlsx", "book")
        self.convert("book/lines.xlsx", f"csv:Text - txt - csv (StarCalc):{SAVED['semicolons']}", "book")
        self.user.ctl("site", "import", "book/lines.xlsx", "--default-port", "7000")
        self.assertEqual(self.user.ctl("site", "export", "-").splitlines()[1:],
                         ["'007,[::1]:7000,DSL,,,,", "Zürich,127.0.0.1:7000,Dark-Fiber,0.15,,,", "Zürich,127.0.0.2:7001,4G-LTE,1200.5,,,"])
        self.assertIn("0 created, 0 changed, 2 unchanged", self.user.ctl("site", "import", "book/lines.csv", "--default-port", "7000"))


if __name__ == "__main__":
    main()
