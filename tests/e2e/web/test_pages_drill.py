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
# Answers all but the first two of the drill's test writes with an error, as a full quota would.
FAILING_WRITES = """{
  const real_fetch = fetch;
  let writes = 0;
  window.fetch = async (url, options) => {
    if (!String(url).includes("ttl_seconds") || ++writes <= 2) return real_fetch(url, options);
    await new Promise(resolve => setTimeout(resolve, 50));
    return Response.json({ detail: "the quota is full" }, { status: 507 });
  };
} 0"""


class PagesDrill(PagesCase):
    def test_failover_drill(self) -> None:
        page = self.open()
        page.run(CLOCK_OF_WRITES)
        with Writers(self.cluster.balancer) as writers:
            page.click("text=Failover drill")
            page.click("text=Start drill")
            text = page.wait_text("No data was lost.", selector="dialog")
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

    def test_a_drill_whose_writes_fail_does_not_pass(self) -> None:
        page = self.open()
        page.run(FAILING_WRITES)
        page.click("text=Failover drill")
        page.click("text=Start drill")
        page.wait_text("writes failed", "The quota is full", selector="dialog .note.critical")
        page.click("text=Close")
        result = json.loads(self.assert_status(self.cluster.balancer.client().get("drill", "last"), 200).body)
        self.assertEqual((result["writes"], result["lost"], result["resumed"]), (2, 0, False))
        self.assertGreater(result["failed"], 0)
        self.assertGreater(result["pause_ms"], 0)


if __name__ == "__main__":
    main()
