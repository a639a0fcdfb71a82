"""The dashboard's map: the geographic one, and the diagram of sites without coordinates."""

from __future__ import annotations

import json
from pathlib import Path

from case import main
from cluster import ROOT
from pages_data_case import go
from pages_network_case import LARGE_NETWORK, NetworkCase
from waiting import wait_for

HERE = Path(__file__).parent
WORLD_NETWORK = (HERE / "world_network.js").read_text()
FRAME = ".earth > [role=group]"
VIEW = "document.querySelector('.land > g').getAttribute('transform')"
PLACES = "[...document.querySelectorAll('.place title')].map(one => one.textContent)"
FOCUSED = "document.activeElement.querySelector('title')?.textContent"
OVERLAPS = """[...document.querySelectorAll('.place > :is(rect, circle, text:not(.size))')].filter((one, at, all) =>
    all.slice(0, at).some(other => {
        const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
        return one.parentNode !== other.parentNode && Math.min(a.right - b.left, b.right - a.left, a.bottom - b.top, b.bottom - a.top) > 3;
    })).length"""


def place(name: str) -> str:
    return f".earth .place:has(> title:text-matches('^{name}:')) > :is(rect, circle)"


class Map(NetworkCase):
    def show(self, network: str, *texts: str) -> None:
        self.reload_at("history")
        self.page.run(network)
        go(self.page, "map", *texts)
        wait_for("the places", lambda: self.page.run(PLACES))

    def changed_view(self, method: str, *arguments: object) -> str:
        before = self.page.run(VIEW)
        self.page.call(method, *arguments)
        wait_for(f"{method} {arguments} to move the map", lambda: self.page.run(VIEW) != before)
        return str(self.page.run(VIEW))

    def test_geometry(self) -> None:
        module = json.dumps(self.page.run("document.querySelector('script').src.replace('start.js', 'map_geometry.js')"))
        self.assertEqual(self.page.run(f"import({module}).then({(HERE / 'map_geometry_test.js').read_text().strip()})"), [])

    def test_twelve_sites_are_found_by_mouse_and_keyboard(self) -> None:
        page = self.page
        self.show(f"({WORLD_NETWORK})(12)", "12 sites", "1 site without coordinates", "Field office")
        self.assertEqual(page.run(PLACES)[:2], ["São Paulo: offline", "Lisbon: degraded"])
        self.assertEqual(page.run(OVERLAPS), 0)
        self.assert_accessible()
        page.call("screenshot", {"path": str(ROOT / "build/screenshots/map.png"), "fullPage": True})

        whole = page.run(VIEW)
        self.changed_view("click", "[aria-label='Zoom in']")
        self.changed_view("dragAndDrop", FRAME, FRAME, {"sourcePosition": {"x": 20, "y": 20}, "targetPosition": {"x": 90, "y": 60}})
        wheel = f"document.querySelector('{FRAME}').dispatchEvent(new WheelEvent('wheel', {{deltaY: -100, cancelable: true, ctrlKey: %s}}))"
        self.assertTrue(page.run(wheel % "false"), "the wheel alone scrolls the page")
        self.changed_view("evaluate", wheel % "true")
        page.call("focus", FRAME)
        self.changed_view("press", "ArrowLeft")
        self.assertEqual(self.changed_view("press", "0"), whole)

        self.changed_view("selectOption", "select", "europe")
        self.assertEqual(page.run("location.hash"), "#/map?tag=europe")
        oslo, frankfurt = (page.run(f"[...document.querySelectorAll('.place')].find(one => one.textContent.startsWith('{name}'))"
                                    ".getBoundingClientRect().top") for name in ("Oslo", "Frankfurt"))
        self.assertLess(oslo, frankfurt - 100)
        page.click(place("Frankfurt"))
        page.wait_text("2 sites here", "Offenbach", selector=".members")
        self.assert_accessible()

    def test_an_update_keeps_the_view_and_the_focus(self) -> None:
        page = self.page
        self.show(f"({WORLD_NETWORK})(12)", "12 sites")
        page.call("focus", FRAME)
        view = self.changed_view("press", "ArrowRight")
        page.call("focus", ".earth [href='#/sites/site-1']")
        page.run("Object.assign(world.sites[1], {status: 'inactive'}); Object.assign(world.sites[9], {latitude: -70})")
        wait_for("Oslo to fail", lambda: page.run(FOCUSED) == "Oslo: offline")
        self.assertEqual(page.run(VIEW), view)

    def test_the_largest_network_has_few_elements_at_each_zoom(self) -> None:
        page = self.page
        self.show(f"({WORLD_NETWORK})(16384)", "16,384 sites")
        sizes = page.run("[...document.querySelectorAll('.earth .place')].map(one => one.querySelector('.size')?.textContent ?? '1')")
        self.assertEqual(sum(int(size.replace(",", "")) for size in sizes), 16383, "all but the one without coordinates")
        for _ in range(2):
            self.assertRegex(page.run(PLACES)[0], r"group of [\d,]+ sites, 1 offline")
            self.assertLess(page.run("document.querySelectorAll('.place, .link').length"), 350)
            self.assertEqual(page.run(OVERLAPS), 0)
            page.call("focus", FRAME)
            page.call("press", "Tab")
            self.changed_view("press", "Enter")
        self.assert_accessible()

    def test_a_thousand_sites_without_coordinates_are_grouped_by_tag(self) -> None:
        page = self.page
        self.show(f"({LARGE_NETWORK})(true)", "1,000 sites without coordinates", "Branch 0137\n offline")
        places = page.run(PLACES)
        self.assertEqual(places[:2], ["asia: group of 200 sites, 3 offline", "europe: group of 200 sites, 2 degraded"])
        self.assertEqual(len(places), 7, "five regions and two hubs")
        for title, first in (("asia", "district 3: group of 25 sites, 1 offline"), ("district 3", "Branch 0412: offline")):
            page.call("focus", "input[type=search]")
            while not page.run("document.activeElement.matches('.place')"):
                page.call("press", "Tab")
            page.call("press", "Enter")
            page.wait_text(f"Map: {title}")
            wait_for("the title to have the focus", lambda: page.run("document.activeElement.matches('h1')"))
            self.assertEqual(page.run(PLACES)[0], first)
            self.assertEqual(page.run(OVERLAPS), 0)
        self.assertEqual(page.run("location.hash"), "#/map?group=asia&group=district+3")
        self.assert_accessible()


if __name__ == "__main__":
    main()
