# An Ingress instead of a load balancer of its own, for HAProxy's controller (https://github.com/haproxytech/kubernetes-ingress).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ingress.yaml
patches:
  - path: service.yaml
  - path: trust.yaml
    target: {kind: StatefulSet|Deployment, name: dashboard|dashboard-replicas}
  - path: policy.yaml
