"""deploy/kubernetes without a cluster: whether an API server would take it, and whether its parts belong together.
full_kubernetes.py runs it."""

from __future__ import annotations

import base64
import shutil
import subprocess
import tempfile
from pathlib import Path

from case import Case, main
from certificates import run_ctl
from manifests import MANUAL, Kustomization, check, find, provide_kubectl, secrets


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
            self.assertLessEqual({port["targetPort"] for port in service["ports"]}, ports | {8443})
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

    def test_the_commands_check_their_arguments_before_they_run_kubectl(self) -> None:
        """The PATH has no kubectl, so they reach no cluster."""
        keys = self.directory / "keys"
        cases = [(["update", "dashboard", "--give-up-after=5m"], 2, "--give-up-after"), (["update", "dashboard", "-n", "a/b"], 2, "a/b"),
                 (["keys", "./keys"], 2, "./keys"), (["keys", "dashboard", "--store-ca"], 2, "--dir"),
                 (["keys", "dashboard", "--name", "https://example.org"], 2, "--name"),
                 (["update", "other", "--canary", "-n", "patronus"], 1, "kubectl"),
                 (["keys", "dashboard", "--dir", str(keys), "--name=example.org", "--context=test"], 1, "kubectl")]
        for arguments, code, cause in cases:
            done = run_ctl("kubernetes", *arguments, environment={"PATH": str(self.directory)})
            self.assertEqual(done.returncode, code, f"{arguments}: {done.stderr}")
            self.assertIn(cause, done.stderr)
        self.assertFalse(keys.exists())
        self.saw(f"{len(cases)} calls")


if __name__ == "__main__":
    main()
