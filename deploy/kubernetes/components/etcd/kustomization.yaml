# Serves etcd's gRPC clients on port 2379 of the service dashboard, with TLS: see ../../../docs/reference/ports.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policy.yaml
patches:
  - path: listener.yaml
    target: {kind: StatefulSet|Deployment, name: dashboard|dashboard-replicas}
  - target: {kind: Service, name: dashboard}
    patch: |
      - op: add
        path: /spec/ports/-
        value: {name: etcd, port: 2379, targetPort: etcd}
