"""deploy/kubernetes without a cluster: whether an API server would take it, and whether its parts belong together.
full_kubernetes.py runs it."""

from __future__ import annotations

import base64
import shutil
import subprocess
import tempfile
from pathlib import Path

from case import Case, main
from manifests import MANUAL, SOURCE, Kustomization, check, find, provide_kubectl, secrets
from programs import require_program


def setUpModule() -> None:
    provide_kubectl()


class Manifests(Case):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-kubernetes-"))
        self.addCleanup(shutil.rmtree, self.directory)
        self.kustomization = Kustomization(self.directory)

    def test_an_api_server_would_take_them(self) -> None:
        plain = self.kustomization.render()
        check(plain)
        self.kustomization.use(["backup", "restore", "ingress"])
        everything = self.kustomization.render()
        check(everything)
        self.assertEqual(find(plain, "Service")["spec"]["type"], "LoadBalancer")
        self.assertEqual(find(everything, "Service")["spec"]["type"], "ClusterIP")
        backend = find(everything, "Ingress")["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]
        ports = find(everything, "Service", backend["name"])["spec"]["ports"]
        self.assertIn(backend["port"]["name"], [port["name"] for port in ports])
        authority = find(everything, "Service")["metadata"]["annotations"]["haproxy.org/server-ca"]
        self.assertIn("tls.crt", secrets(everything)[authority.removeprefix("patronus/")])
        self.saw(f"{len(plain)} objects, with components {len(everything)}")

    def test_the_archive_and_its_restore_need_no_litestream(self) -> None:
        self.kustomization.use(["restore"])
        manifests = self.kustomization.render()
        check(manifests)
        pod = find(manifests, "StatefulSet")["spec"]["template"]["spec"]
        (node,) = pod["containers"] + pod.get("initContainers", [])
        self.assertEqual(node["envFrom"], [{"secretRef": {"name": "dashboard-backup"}}])
        self.assertIn("PATRONUS_CLUSTER_SECRET_FILE", [one["name"] for one in node["env"]])
        self.assertEqual(node["startupProbe"]["failureThreshold"] * node["startupProbe"]["periodSeconds"], 86400)
        self.assertEqual(find(manifests, "NetworkPolicy")["spec"]["policyTypes"], ["Ingress"], "nodes must reach their targets")

    def test_they_belong_together(self) -> None:
        manifests = self.kustomization.render()
        stateful = find(manifests, "StatefulSet")["spec"]
        labels = stateful["template"]["metadata"]["labels"]
        self.assertEqual(stateful["serviceName"], "dashboard-nodes")
        self.assertEqual(stateful["updateStrategy"], {"type": "OnDelete"})
        ports = {port["name"] for port in stateful["template"]["spec"]["containers"][0]["ports"]}
        for name in ("dashboard", "dashboard-nodes"):
            service = find(manifests, "Service", name)["spec"]
            self.assertLessEqual(service["selector"].items(), labels.items())
            self.assertLessEqual({port["targetPort"] for port in service["ports"]}, ports)
        self.assertEqual(find(manifests, "PodDisruptionBudget")["spec"]["selector"]["matchLabels"], labels)
        for name, data in secrets(manifests).items():
            self.assertNotIn(b"".join((self.directory / "authority/ca.key").read_bytes().split()),
                             b"".join(b"".join(base64.b64decode(value).split()) for value in data.values()),
                             f"{name} holds the authority's key")
        self.saw(f"{', '.join(sorted(secrets(manifests)))}: without the authority's key")

    def test_prometheus_takes_what_the_manual_says(self) -> None:
        configuration = self.directory / "prometheus.yml"
        page = (MANUAL / "reference/kubernetes.md").read_text()
        configuration.write_text(page.split("## Prometheus\n")[1].split("```yaml\n")[1].split("```")[0])
        done = subprocess.run(["promtool", "check", "config", "--syntax-only", str(configuration)], capture_output=True, text=True,
                              timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.saw("promtool finds no fault")

    def test_the_update_script_explains_its_usage(self) -> None:
        self._assert_usage("update.sh", [
            (["--help"], 0, "Exit codes:"), (["--all"], 2, "unknown argument '--all'"), (["--timeout"], 2, "number of seconds"),
            (["--timeout=5m"], 2, "number of seconds"), (["--namespace", "--canary"], 2, "--namespace requires a name"),
            (["--release"], 2, "--release requires a name"),
            (["--canary", "--timeout=5", "-n", "patronus", "--release=other"], 1, "kubectl is required but not installed")])

    def test_the_script_for_keys_explains_its_usage(self) -> None:
        self._assert_usage("keys.sh", [
            (["--help"], 0, "Exit codes:"), (["--all"], 2, "unknown argument '--all'"), (["dashboard"], 2, "a release and a directory"),
            (["dashboard", ""], 2, "a release and a directory"), (["./keys", "dashboard"], 2, "invalid release name"),
            (["dashboard", "keys", "--name", "https://example.org"], 2, "--name requires a host name"),
            (["dashboard", "keys", "--name=example.org", "-n", "patronus"], 1, "kubectl is required but not installed")])

    def _assert_usage(self, script: str, cases: list[tuple[list[str], int, str]]) -> None:
        """Its PATH has no kubectl, so it reaches no cluster."""
        programs = self.directory / "programs"
        programs.mkdir()
        for name in ("bash", "cat"):
            (programs / name).symlink_to(require_program(name))
        for arguments, code, message in cases:
            done = subprocess.run([str(SOURCE / script), *arguments], env={"PATH": str(programs)}, capture_output=True, text=True,
                                  timeout=60)
            self.assertEqual(done.returncode, code, f"{arguments}: {done.stderr}")
            self.assertIn(message, done.stderr if code else done.stdout)
        self.saw(f"{len(cases)} calls")


if __name__ == "__main__":
    main()
