"""What deploy/docs/reference/kubernetes.md has an operator do for replicas."""

from __future__ import annotations

from certificates import run_ctl
from manifests import MANUAL, NAMES, Kustomization

REPLICAS = "dashboard-replicas"  # the Deployment, its autoscaler and its headless service
REPLICAS_DNS = f"{REPLICAS}.patronus.svc.cluster.local"
DEPLOYMENT_FILE = "components/replicas/deployment.yaml"
AUTOSCALER_FILE = "components/replicas/autoscaler.yaml"


def use_replicas(kustomization: Kustomization, *other_components: str) -> None:
    done = run_ctl("tls", "provision", "--dir", str(kustomization.directory.parent / "authority"), "--out", str(kustomization.tls),
                   "--name", NAMES, "--replicas", REPLICAS_DNS)
    assert done.returncode == 0, done.stderr
    kustomization.use(["replicas", *other_components])
    kustomization.edit("# - {name: dashboard-replica-keys", "- {name: dashboard-replica-keys")


def allow_zero(kustomization: Kustomization) -> None:
    """Replaces the end of the autoscaler's file by the example in the manual."""
    file = kustomization.directory / AUTOSCALER_FILE
    ending = (MANUAL / "reference/kubernetes.md").read_text().split("```yaml\n  minReplicas")[1].split("```")[0]
    file.write_text(file.read_text().split("  minReplicas")[0] + "  minReplicas" + ending)
