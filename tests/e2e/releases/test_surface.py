"""What the latest release offered is still there, and nothing more is required, unless the changelog has the upgrade step.
`make surface` records the present surface, and the OpenAPI document from which `make lint` generates the dashboard's types."""

from __future__ import annotations

import json
import sys
from typing import Any

from case import Case, main
from certificates import patronusctl
from cluster import ROOT, binary
from fixtures import FIXTURES
from releases import LATEST
from surface import breaks, openapi_document, surface, unexplained, upgrade_steps

FILE = FIXTURES / "surface.txt"
OPENAPI_FILE = FIXTURES / "openapi.json"


def openapi_text(document: Any) -> str:
    """The version is replaced, so that raising it doesn't change the fixture."""
    return json.dumps({**document, "info": {**document["info"], "version": "0"}}, indent=1) + "\n"


def recorded() -> set[str]:
    return set(FILE.read_text().splitlines())


def unexplained_breaks(now: set[str]) -> list[str]:
    released = set((FIXTURES / LATEST / "surface.txt").read_text().splitlines())
    return unexplained(breaks(released, now), upgrade_steps((ROOT / "CHANGELOG.md").read_text()))


class Surface(Case):
    def test_all_is_recorded(self) -> None:
        document = openapi_document(binary())
        now = surface(document, binary(), patronusctl(), ROOT)
        self.assertEqual(sorted(now ^ recorded()), [], "this has changed; record it with make surface")
        self.assertTrue(openapi_text(document) == OPENAPI_FILE.read_text(), "the OpenAPI document has changed; record it with make surface")
        self.saw(f"{len(now)} lines")

    def test_each_break_since_the_latest_release_has_an_upgrade_step(self) -> None:
        self.assertEqual(unexplained_breaks(recorded()), [], "name these under 'What you must do' in CHANGELOG.md")

    def test_what_counts_as_an_upgrade_step(self) -> None:
        found = breaks({"ctl go", "ctl go: --fast", "ctl stop", "ctl stop: --now", "metric a_total"}, {"ctl stop"})
        steps = upgrade_steps("# Changelog\n## 2\n`a_total` is gone.\n**What you must do**\nReplace `ctl go`, --now and `--nowhere`.\n"
                              "## 1\n**What you must do**\n`a_total`")
        self.assertEqual(unexplained(found, steps), ["is gone: ctl stop: --now", "is gone: metric a_total"])
        self.assertEqual(unexplained(found, steps + "Replace `stop --now` and `a_total`."), [])

    def test_what_counts_as_a_break(self) -> None:
        offered = {"GET /a", "GET /a: 200 id", "GET /a: 200 note?", "ctl go", "ctl go: --fast", "ctl go: requires --fast"}
        self.assertEqual(breaks(offered, offered - {"ctl go: requires --fast"} | {"ctl new", "ctl new: requires X"}), [])
        self.assertEqual(breaks(offered, offered - {"GET /a: 200 note?"} | {"GET /a: 200 note"}), [])
        self.assertEqual(breaks(offered, offered - {"GET /a: 200 id"} | {"GET /a: 200 id?"}), ["is gone: GET /a: 200 id"])
        self.assertEqual(breaks(offered, offered | {"GET /a: requires query q"}), ["is new: GET /a: requires query q"])


def record() -> None:
    document = openapi_document(binary())
    now = surface(document, binary(), patronusctl(), ROOT)
    if found := unexplained_breaks(now):
        sys.exit("nothing is recorded, since programs would break and CHANGELOG.md has no upgrade step for them:\n" + "\n".join(found))
    print(f"{len(now - recorded())} lines are new, and {len(recorded() - now)} are gone")
    FILE.write_text("\n".join(sorted(now)) + "\n")
    OPENAPI_FILE.write_text(openapi_text(document))


if __name__ == "__main__":
    record() if sys.argv[1:] == ["--record"] else main()
