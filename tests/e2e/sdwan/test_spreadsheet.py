"""10,000 sites go through an export, LibreOffice and an import unchanged."""

from __future__ import annotations

import json
import subprocess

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
        for name, options in SAVED.items():
            self.convert("book/sites.xlsx", f"csv:Text - txt - csv (StarCalc):{options}", name)
            self.assertIn("0 created, 0 changed, 10000 unchanged", self.user.ctl("site", "import", f"{name}/sites.csv"), name)
        other = self.new_user()
        other.ctl("site", "import", str(self.home / "semicolons" / "sites.csv"))
        self.assertTrue(other.ctl("site", "export", "-") == self.user.ctl("site", "export", "-"), "another cluster has the same sites")


if __name__ == "__main__":
    main()
