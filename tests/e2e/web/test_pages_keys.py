"""The dashboard's key browser, groups, checklist, backup setup and manual. Screenshots go to build/screenshots."""

from __future__ import annotations

from case import main
from cluster import ADMIN, PASSWORD, ROOT
from pages_data_case import OneNodeCase, accessibility_findings, close_dialog, go, why_not
from waiting import wait_for

SCREENSHOTS = ROOT / "build" / "screenshots"
ROWS = "[...document.querySelectorAll('#keys tbody tr')].map(row => [...row.cells].slice(0, 4).map(cell => cell.innerText))"
FILTER = "[aria-label='Filter by prefix or pattern']"


class Tools(OneNodeCase):
    def redis(self, namespace: str, *commands: str, kind: str = "write") -> bytes:
        packed = "".join(f"*{len(words)}\r\n" + "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
                         for words in map(str.split, commands))
        headers = self.node.with_token({"Content-Type": "application/x-resp"})
        return self.assert_status(self.node.ask("POST", f"/api/v1/redis/{namespace}/{kind}", packed.encode(), headers), 200).body

    def look(self, name: str) -> None:
        SCREENSHOTS.mkdir(parents=True, exist_ok=True)
        for width, scheme in ((390, "light"), (1440, "dark"), (1440, "light")):
            self.page.call("setViewportSize", {"width": width, "height": 900})
            self.page.call("emulateMedia", {"colorScheme": scheme})
            self.assertEqual(accessibility_findings(self.page), [])
            self.assertLessEqual(self.page.run("document.documentElement.scrollWidth"), width)
            self.page.screenshot(SCREENSHOTS / f"{name}-{width}-{scheme}.png")

    def test_keys_are_found_by_folder_and_pattern_and_deleted_after_a_preview(self) -> None:
        page = self.page
        self.redis("shop", "MSET " + " ".join(f"user:{number:03}:name Ada" for number in range(300)), "HSET cart a 1 b 2",
                   "SET token abcde EX 7200", "SET img/logo x", "SET users 300")
        go(page, "state/shop", "300 keys")
        self.assertEqual(page.run(ROWS), [["cart", "hash", "2 fields", "–"], ["img/", "folder", "1 key", ""],
                                          ["token", "string", "5 B", "2 h"], ["user:", "folder", "300 keys", ""],
                                          ["users", "string", "3 B", "–"]])
        self.look("keys")
        page.call("fill", FILTER, "user:*")
        page.wait_text("user:000:name", "Page 1")
        page.click("main button:text-is('Next')")
        page.wait_text("user:299:name")
        self.assertEqual(why_not(page, "Next"), "This is the last page.")
        page.click("text=Delete matching")
        page.wait_text("300 keys match", "user:009:name", "and 290 more", selector="dialog")
        self.look("keys-deletion")
        self.redis("shop", "SET user:late x")
        page.fill({"confirm": "shop"})
        page.click("dialog button.danger")
        page.wait_text("Deleted 300 keys", selector="dialog")
        close_dialog(page)
        self.assertEqual(sorted(self.node.list_all("shop")), ["cart", "img/logo", "token", "user:late", "users"])
        go(page, "state/shop/user:", "late")

    def test_a_stream_shows_its_groups_and_gets_a_ttl(self) -> None:
        page = self.page
        self.redis("queues", "XADD jöbs 1-1 n 1", "XADD jöbs 2-1 n 2", "XADD jöbs 3-1 n 3", "XGROUP CREATE jöbs workers 0")
        go(page, "state/queues/jöbs", "Consumer groups")
        page.wait_text("workers\t0\t0\t3\t0-0")
        for typed, expected in (("soon", "must be between 1 second"), ("15 min", None)):
            if expected:
                page.click("text=Change TTL")
            page.fill({"ttl": typed})
            page.click("dialog button.main")
            page.wait_text(expected or "in 15 min")
        self.assertIn(int(self.redis("queues", "TTL jöbs", kind="read")[1:]), range(800, 901))
        self.look("stream")
        page.click("text=Change TTL")
        page.fill({"ttl": ""})
        page.click("dialog button.main")
        page.wait_text("never")
        self.assertEqual(self.redis("queues", "TTL jöbs", kind="read"), b":-1\r\n")

    def test_a_group_is_created_edited_and_deleted(self) -> None:
        page = self.page
        ann = self.assert_status(self.node.post("/api/v1/users", {"email": "ann@example.org", "name": "Ann", "role": "member",
                                                                  "password": PASSWORD}), 201).json()["id"]
        go(page, "access", "No groups", "ann@example.org")
        page.click("text=Add group")
        page.fill({"name": "finance"})
        page.click(f"dialog label:has-text('{ADMIN}') input")
        page.call("fill", "dialog [type=search]", "ANN")
        page.click("dialog label:has-text('ann@example.org') input")
        page.wait_text("Members (2)")
        self.look("group")
        page.click("dialog button.main")
        page.wait_text("finance\t2", selector="#groups")
        page.click("[aria-label='Edit group finance']")
        page.click(f"dialog label:has-text('{ADMIN}') input")
        page.click("dialog button.main")
        page.wait_text("finance\t1", selector="#groups")
        self.assertEqual(self.node.ask("GET", "/api/v1/groups/finance").json()["users"], [ann])
        page.click("[aria-label='Delete group finance']")
        page.fill({"confirm": "finance"})
        page.click("dialog button.danger")
        page.wait_text("No groups")

    def test_the_checklist_agrees_with_doctor_and_turns_backups_on(self) -> None:
        page = self.page
        text = go(page, "checklist", "Turn on backups")
        told = self.shell(f"{self.node.environment['PATRONUS_CTL_COMMAND']} doctor --production || true")
        for line in [line for line in told.splitlines() if line.startswith("[") and "authority" not in line]:
            self.assertIn(line.split(": ", 1)[1].lower(), text.lower())
        self.look("checklist")
        target = self.cluster.directory / "archive"
        target.mkdir()
        page.click("text=Turn on backups")
        page.fill({"url": f" file://{target} "})
        self.look("backup-setup")
        page.click("dialog button.main")
        page.wait_text("The target is saved", "backup kit", selector="dialog")
        close_dialog(page)
        go(page, "backups", "Archive at")
        wait_for("a base snapshot at the target", lambda: self.node.ask("GET", "/api/v1/backup/status").json()["archives"][0]["revision"])
        self.shell(f"{self.node.environment['PATRONUS_CTL_COMMAND']} backup verify")
        go(page, "checklist", "Backups · done")

    def test_pages_and_findings_link_to_the_manual(self) -> None:
        page = self.page
        go(page, "state", "Keys")
        page.click("text=Help for this page")
        wait_for("the heading to have the focus", lambda: page.run("document.activeElement.textContent") == "Browse keys")
        self.look("manual")
        page.click("article a[href^='#/manual/reference/monitoring']")
        page.wait_text("Health checks", "patronus_finding{code,severity}", selector="article")
        go(page, "manual/reference/nothing", "Page not found")
        self.assertEqual([fault for fault in page.faults() if "404" not in fault], [])


if __name__ == "__main__":
    main()
