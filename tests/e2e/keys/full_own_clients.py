"""Clients that users build themselves: from the OpenAPI document, and with the C++ library from git."""

from __future__ import annotations

import re
import shutil
import tempfile
from pathlib import Path

from case import Case, main
from cluster import ROOT, Cluster
from cpp_guide import build_program, run
from offsite import installed
from processes import Process
from waiting import wait_for


class OwnClients(Case):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-e2e-")))
        self.program = Process("program", self.folder / "program.log")
        self.addCleanup(lambda: self.program.alive() and self.program.kill())

    def test_a_generated_client_sees_each_change_once(self) -> None:
        tools = installed("openapi") / "node_modules/.bin"
        document = self.folder / "openapi.json"
        page = (ROOT / "deploy/docs/reference/http-api.md").read_text()
        (self.folder / "watch.ts").write_text(re.search(r"^```ts\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)[1])
        with Cluster().start() as cluster:
            document.write_bytes(cluster.nodes[0].ask("GET", "/api/v1/openapi.json").body)
            run("env", "REDOCLY_TELEMETRY=off", "REDOCLY_SUPPRESS_UPDATE_NOTICE=true", tools / "redocly", "lint", document)
            run(tools / "openapi-ts", "-i", document, "-o", self.folder / "patronus")
            run("esbuild", "--bundle", "--format=esm", f"--outfile={self.folder}/watch.mjs", self.folder / "watch.ts")
            endpoints = [f"http://{node.address}" for node in cluster.nodes]
            self.program.spawn([shutil.which("node"), str(self.folder / "watch.mjs"), *endpoints], {"TOKEN": cluster.nodes[0].token})
            wait_for("the watch", lambda: cluster.nodes[0].put("demo", "start", b"now") and self.program.log_lines())
            written = []

            def write(without) -> None:
                for _ in range(20):
                    value = str(len(written))
                    changes = {"then": [{"op": "put", "key": key, "value": value} for key in "ab"]}
                    writer = cluster.others(without)[0]
                    wait_for("a write", lambda: writer.batch("demo", changes, {"Idempotency-Key": value}).status == 200)
                    written.extend(f"{key} {value}" for key in "ab")
                wait_for("the last change", lambda: self.program.log_lines()[-1] == written[-1])

            for node in cluster.nodes:
                node.terminate()
                write(without=node)
                node.start()
                cluster.wait_ready()
            cluster.nodes[0].pause()
            cluster.leader(cluster.nodes[1:])
            write(without=cluster.nodes[0])
            cluster.nodes[0].resume()
            self.assertEqual([line for line in self.program.log_lines() if line != "start now"], written)

    def test_fetch_content_builds_only_the_library(self) -> None:
        commit = run("git", "-C", ROOT, "rev-parse", "HEAD").strip()
        program = build_program(self.folder, "-DCMAKE_BUILD_TYPE=Release", find_library=f"""include(FetchContent)
            FetchContent_Declare(patronus GIT_REPOSITORY {ROOT.as_uri()} GIT_TAG {commit})
            FetchContent_MakeAvailable(patronus)""")
        self.assertEqual(len(list((self.folder / "build").rglob("*.o"))), 2)
        with Cluster(tls=True).start() as cluster:
            node = cluster.nodes[0]
            shutil.copy(cluster.authority.certificate, self.folder / "ca.crt")
            self.program.spawn([str(program), f"https://{node.address}"], {"TOKEN": node.token}, self.folder)
            wait_for("its writes", lambda: "watching" in self.program.log_lines())
            self.assertEqual(node.get("reports", "key2").body, b"2.5")


if __name__ == "__main__":
    main()
