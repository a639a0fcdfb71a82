"""Status, doctor, the checklist, the dashboard's data, alerts and notifications agree with an observer, and clear afterwards.
SITUATIONS=REGEX selects rows of situations.py by their names."""

from __future__ import annotations

import os
import re
import unittest

from case import Case, main
from installation import NODES, Installation
from situations import FAULTS, HARMLESS, STAGING
from truth import Truth


@unittest.skipUnless(os.geteuid() == 0, "machines out of namespaces need root")
class Truthfulness(Case):
    def test_reports_agree_with_an_observer(self) -> None:
        with Installation([STAGING]) as site:
            site.deploy()
            site.wait_until_shown(NODES, site.outside.trusts_acme)
            for name in NODES[1:]:
                site.manual.sh(name, "patronusctl login --email me@example.org")
            truth = Truth(site)
            for situation in (*HARMLESS, *FAULTS):
                if re.search(os.environ.get("SITUATIONS", ""), situation.name):
                    truth.examine(situation)
                    print(f"  {situation.name}: true [{self.elapsed():.1f} s]", flush=True)


if __name__ == "__main__":
    main()
