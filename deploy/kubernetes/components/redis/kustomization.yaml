# Serves Redis clients on port 6379 of the service dashboard-redis, with TLS: see ../../../docs/reference/ports.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policy.yaml
  - service.yaml
patches:
  - path: listener.yaml
    target: {kind: StatefulSet|Deployment, name: dashboard|dashboard-replicas}
