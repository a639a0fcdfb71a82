"""The files for Compose are valid, also for docker-compose 1.29, and fit the other files. That the containers work is shown by
full_containers.py."""

from __future__ import annotations

import subprocess
from typing import Any

import yaml

from case import Case, main
from cluster import ROOT, clean_environment

COMPOSE = ROOT / "deploy" / "compose"
STYLE = "{extends: default, rules: {line-length: {max: 130}, document-start: disable}}"


class ComposeFiles(Case):
    def services(self, *arguments: str, **settings: str) -> dict[str, Any]:
        done = subprocess.run(["docker-compose", *arguments, "config"], cwd=COMPOSE, env=clean_environment(settings),
                              capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        found: dict[str, Any] = yaml.safe_load(done.stdout)["services"]
        return found

    def test_style(self) -> None:
        done = subprocess.run(["yamllint", "--strict", "-d", STYLE, str(COMPOSE)], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_files_that_are_mounted_exist(self) -> None:
        mounted = [volume.split(":")[0] for one in self.services("--profile", "monitoring", "--profile", "postgres").values()
                   for volume in one.get("volumes", ()) if volume.startswith("/")]
        self.assertIn(str(ROOT / "deploy/haproxy/haproxy.cfg"), mounted)
        self.assertIn(str(ROOT / "deploy/haproxy/postgres.cfg"), mounted)
        self.assertEqual([path for path in mounted if not (ROOT / path).exists()], [])

    def test_a_fourth_node_is_as_the_others(self) -> None:
        one_file = self.services()
        services = self.services("-f", "compose.yml", "-f", "fourth-node.yml")
        # What docker-compose sees changed it makes again, and HAProxy's clients would notice.
        self.assertEqual({name: services[name] for name in one_file}, one_file)
        for kind in ("dashboard", "litestream"):
            third, fourth = ({name: value for name, value in services[f"{kind}{number}"].items()
                              if name != "depends_on"} for number in (3, 4))
            expected = yaml.safe_load(yaml.safe_dump(third).replace("dashboard3", "dashboard4").replace("dashboard-3", "dashboard-4"))
            if kind == "dashboard":
                expected["environment"]["PATRONUS_PEERS"] = third["environment"]["PATRONUS_PEERS"]
                expected["environment"]["PATRONUS_FOUNDING_NODES"] = "0"
            self.assertEqual(fourth, expected)

    def test_all_nodes_tell_the_dashboard_the_command_of_the_manual(self) -> None:
        services = self.services("-f", "compose.yml", "-f", "fourth-node.yml", "-f", "replicas.yml")
        (told,) = {one["environment"].get("PATRONUS_CTL_COMMAND") for one in services.values() if one.get("command") == ["patronusd"]}
        self.assertIn(f"\n{told} status\n", (ROOT / "deploy/docs/guides/run-with-compose.md").read_text())

    def test_only_the_encrypted_archive_leaves_the_machine_unless_litestream_is_asked(self) -> None:
        local, far = "file:///backup", "s3://bucket/prefix"
        for settings, expected in (({}, (local, local)), ({"PATRONUS_BACKUP_TARGETS": far}, (far, local)),
                                   ({"PATRONUS_LITESTREAM_TARGETS": far}, (local, far))):
            services = self.services(**settings, LITESTREAM_SECRET_ACCESS_KEY="secret")
            for number in (1, 2, 3):
                node, copies = services[f"dashboard{number}"], services[f"litestream{number}"]
                for one, target in zip((node, copies), expected):
                    self.assertLessEqual({"PATRONUS_BACKUP_TARGETS": target, "LITESTREAM_SECRET_ACCESS_KEY": "secret"}.items(),
                                         one["environment"].items())
                    self.assertIn("backup:/backup:rw", one["volumes"])
                self.assertNotIn("certificates", " ".join(copies["volumes"]), "Litestream must not get the cluster secret")

    def test_one_file_turns_each_port_for_applications_on(self) -> None:
        services = self.services("-f", "compose.yml", "-f", "redis.yml", "-f", "etcd.yml", PATRONUS_HOST="www.example.org",
                                 PATRONUS_REDIS_PORT="7000")
        wanted = {"PATRONUS_REDIS_LISTENER": "on", "PATRONUS_REDIS_URL": "rediss://www.example.org:7000",
                  "PATRONUS_ETCD_LISTENER": "on", "PATRONUS_ETCD_URL": "https://127.0.0.1:2379"}
        before = self.services()
        for name in ("dashboard1", "dashboard2", "dashboard3"):
            self.assertEqual(services[name]["environment"], {**before[name]["environment"], **wanted})
        front = services["haproxy"]["environment"]
        self.assertEqual((front["FRONT_REDIS"], front["FRONT_ETCD"]), (f":6379 ssl crt {front['FRONT_CERT']}", ":2379"))
        self.assertCountEqual([port for port in services["haproxy"]["ports"] if port not in before["haproxy"]["ports"]],
                              [{"published": 7000, "target": 6379}, "127.0.0.1:2379:2379/tcp"])

    def test_the_second_load_balancer_is_as_the_first(self) -> None:
        services = self.services("-f", "compose.yml", "-f", "redis.yml", "-f", "etcd.yml", PATRONUS_HTTPS2="192.0.2.11:443")
        self.assertCountEqual(services["haproxy2"]["ports"],
                              ["192.0.2.11:443:8443/tcp", "127.0.0.1:16379:6379/tcp", "127.0.0.1:12379:2379/tcp"])
        self.assertEqual({**services["haproxy2"], "ports": []}, {**services["haproxy"], "ports": []})

    def test_settings(self) -> None:
        services = self.services("--profile", "postgres", PATRONUS_HOST="www.example.org", PATRONUS_HTTPS="8443")
        self.assertIn("--host=www.example.org", services["certificates"]["command"])
        self.assertEqual(services["haproxy"]["environment"]["FRONT_CERT"], "/etc/patronus/tls/www.example.org.pem")
        # Clients come in by HAProxy; all else is for this machine alone.
        published = [port for one in services.values() for port in one.get("ports", ())]
        self.assertEqual([port for port in published if not str(port).startswith("127.0.0.1:")], [{"published": 8443, "target": 8443}])


if __name__ == "__main__":
    main()
