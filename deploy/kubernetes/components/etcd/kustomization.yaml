# Serves etcd's gRPC clients on port 2379 of the service dashboard-etcd, with TLS: see ../../../docs/reference/ports.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policy.yaml
  - service.yaml
patches:
  - path: listener.yaml
    target: {kind: StatefulSet|Deployment, name: dashboard|dashboard-replicas}
