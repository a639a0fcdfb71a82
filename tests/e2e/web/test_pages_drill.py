"""The dashboard's failover drill, beside another client that writes."""

from __future__ import annotations

import json

from balanced import Writers
from case import main
from pages_case import PagesCase

WRITE_MS = 25
PAUSE_MS = 700
# Replaces the page's clock by a clock that only the drill's writes advance: each by WRITE_MS, but the first after the
# request for the transfer by PAUSE_MS. So the test knows the pause, however slow the machine is.
CLOCK_OF_WRITES = f"""{{
  const real_fetch = fetch;
  let now = performance.now(), step = {WRITE_MS};
  performance.now = () => now;
  window.fetch = async (url, options) => {{
    if (String(url).includes("force-election")) step = {PAUSE_MS};
    const response = await real_fetch(url, options);
    if (options?.method === "PUT") [now, step] = [now + step, {WRITE_MS}];
    return response;
  }};
}} 0"""


class PagesDrill(PagesCase):
    def test_failover_drill(self) -> None:
        page = self.open()
        page.run(CLOCK_OF_WRITES)
        with Writers(self.cluster.balancer) as writers:
            page.click("text=Failover drill")
            page.click("text=Start drill")
            text = page.wait_text("No data was lost.")
        self.assertEqual(writers.faults, [], "another client noticed the drill")
        self.assertIn("Failed writes\n0", text)
        page.click("text=Close")
        result = json.loads(self.assert_status(self.cluster.balancer.client().get("drill", "last"), 200).body)
        self.assertEqual((result["lost"], result["failed"]), (0, 0))
        self.assertGreater(result["writes"], 10)
        self.assertNotEqual(result["new_leader"], result["old_leader"])
        # The page has two writers, and both may get a response before either reads the clock.
        self.assertIn(result["pause_ms"], (PAUSE_MS, PAUSE_MS + WRITE_MS))
        self.assertIn(f"Writes paused for {result['pause_ms']} ms", text.replace("\u00a0", " "))
        self.saw(f"the page showed the pause of {result['pause_ms']} ms; {result['writes']} writes were kept")
        self.assert_no_faults(page)


if __name__ == "__main__":
    main()
