"""How Chromium loads the dashboard: its files, their size and caching, and the session after a reload."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from case import main
from client import Client
from cluster import ROOT
from haproxy import haproxy
from pages_case import WORKS, PagesCase, log_in
from ports import Ports
from processes import end_with_parent
from waiting import wait_for

# Another proxy in front, which serves the dashboard below a path.
PATH_PROXY = """
defaults
    mode http
    timeout connect 5s
    timeout client 30s
    timeout server 30s
listen path
    bind 127.0.0.1:{port} ssl crt {certificate}
    http-request return status 404 unless {{ path_beg /patronus/ }}
    http-request replace-path /patronus/(.*) /\\1
    http-response replace-header Set-Cookie (.*)[Pp]ath=/api/(.*) \\1path=/patronus/api/\\2
    server balancer 127.0.0.1:{target} ssl verify none
"""
FIRST_PAGE_BYTES_MAX = 100_000  # of the files that the login and the Overview with its charts load, compressed
FILES_LOADED = ("[...new Set(performance.getEntriesByType('resource').map(one => new URL(one.name).pathname))]"
                ".filter(path => path.startsWith('/assets/'))")


class Loading(PagesCase):
    def test_behind_a_proxy_that_adds_a_path(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        port, configuration = ports.take(), self.cluster.directory / "path.cfg"
        authority = self.cluster.authority
        assert authority is not None
        configuration.write_text(PATH_PROXY.format(port=port, target=self.cluster.balancer.port,
                                                   certificate=authority.directory / "localhost.pem"))
        proxy = subprocess.Popen([haproxy(), "-db", "-f", str(configuration)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                 preexec_fn=end_with_parent)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.terminate)
        wait_for("the proxy to answer", lambda: Client(port, authority.client_context()).ask("GET", "/patronus/").status == 200)
        page = self.browser.open(f"https://127.0.0.1:{port}/patronus/")
        self.addCleanup(page.call, "close")
        log_in(page)
        page.call("reload")
        page.wait_text(WORKS)
        self.assert_no_faults(page)

    def test_first_paint(self) -> None:
        """It needs the document and its style sheets, and waits for no script, image or response of the API."""
        page = self.browser.open(self.cluster.balancer.url + "/")
        self.addCleanup(page.call, "close")
        page.call("hold_requests_except", r"/$|/(style|data)\.css$")
        page.call("reload", {"waitUntil": "commit"})
        paint = "performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? null"
        took_ms = wait_for("the first paint", lambda: page.run(paint))
        self.assertIn("Connecting to the cluster", page.text())
        self.saw(f"the first paint after {took_ms:.0f} ms")

    def test_two_tabs_and_logout(self) -> None:
        page = self.open_own()
        refresh = "fetch('api/v1/auth/refresh', {method: 'POST'}).then(answer => answer.status)"
        self.assertIn(200, page.run(f"Promise.all([{refresh}, {refresh}])"))
        page.call("reload")
        page.wait_text(WORKS)
        api = "import(document.querySelector('script').src.replace('start.js', 'api.js'))"
        page.run(f"{api}.then(api => {{ api.session.token = 'an outdated one' }})")
        wait_for("another access token", lambda: page.run(f"{api}.then(api => api.session.token?.length > 100)"))
        page.wait_text(WORKS)
        page.click("text=Log out")
        page.wait_text("Log in", "Password")
        page.call("reload")
        page.wait_text("Log in", "Password")

    def test_files(self) -> None:
        client = self.cluster.nodes[0]
        page = client.ask("GET", "/")
        self.assertEqual(page.headers["cache-control"], "no-cache")
        self.assertIn("default-src 'none'", page.headers["content-security-policy"])
        self.assertEqual(client.ask("GET", "/", headers={"If-None-Match": page.headers["etag"]}).status, 304)
        head = client.ask("HEAD", "/")
        self.assertEqual((head.status, head.body, head.headers["etag"]), (200, b"", page.headers["etag"]))
        names = [path.name for path in (ROOT / "io/services/web/pages").rglob("*") if path.suffix in (".js", ".css")]
        version = re.findall(r"assets/([0-9a-f]+)/main.js", page.text())[0]
        self.assertNotRegex(page.text(), r'(src|href)="(/|http)', "addresses must be relative, for proxies that add a path")
        self.assertNotIn("chart.min.js", page.text(), "only pages with charts load the library")
        self.assertIn("Chart.js Contributors", client.ask("GET", f"/assets/{version}/chart.min.js").text(), "its licence notice")
        names += ["chart.min.js", "d3_geo.js", "icon.svg"]
        for name in names:
            plain = self.assert_status(client.ask("GET", f"/assets/{version}/{name}"), 200)
            packed = client.ask("GET", f"/assets/{version}/{name}", headers={"Accept-Encoding": "br, gzip"})
            self.assertIn("immutable", plain.headers["cache-control"])
            self.assertEqual(packed.headers["content-encoding"], "gzip")
        other = client.ask("GET", "/assets/0123/main.js")
        self.assertEqual((other.status, other.headers["location"]), (307, f"../{version}/main.js"))
        self.assert_problem(client.ask("GET", f"/assets/{version}/nothing.js"), 404)

    def test_the_first_page_is_small_and_the_others_load_on_demand(self) -> None:
        client = self.cluster.nodes[0]
        page = self.open_own()
        page.run("performance.setResourceTimingBufferSize(100_000)")
        wait_for("the charts", lambda: page.run("document.querySelector('.plot canvas[width]') !== null"))
        paths = page.run(FILES_LOADED)
        document = client.ask("GET", "/").text()
        unnamed = [Path(path).name for path in paths if path[1:] not in document]
        self.assertEqual(unnamed, ["chart.min.js"], "the document must name the first page's files, so that they load at once")
        loaded = sum(len(client.ask("GET", path, headers={"Accept-Encoding": "gzip"}).body) for path in ["/", *paths])
        self.assertLessEqual(loaded, FIRST_PAGE_BYTES_MAX)
        self.go(page, "settings")
        self.assertIn("settings.js", [Path(path).name for path in page.run(FILES_LOADED) if path not in paths])
        self.saw(f"{len(paths)} files, {loaded} bytes compressed")

    def test_a_page_of_another_release_reloads_the_dashboard(self) -> None:
        page = self.open_own()
        # For the node, this dashboard is then one of the release 0123.
        page.run("{ const usual = fetch; fetch = (url, more) => usual(`${url}`.replace(/assets.\\w+/, 'assets/0123'), more) } 0")
        page.run("document.documentElement.id = 'first'; location.hash = '#/nodes'")
        page.call("waitForSelector", "html:not(#first)")
        page.wait_text("Add node", "Log out")
        self.assert_no_faults(page)


if __name__ == "__main__":
    main()
