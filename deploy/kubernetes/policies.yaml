# `make manifests` writes this file from the chart in deploy/helm/patronus.
# Machines are drained one at a time, each when the pod of the last one is ready again. Updates obey this too.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dashboard
  labels: &labels
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
spec:
  maxUnavailable: 1
  selector:
    matchLabels: *labels
---
# Only nodes reach the nodes' own port; certificates protect it as well. Outgoing connections, such as those to the
# targets of backups and notifications, are not restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dashboard
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: patronus
      app.kubernetes.io/component: dashboard
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: https
          protocol: TCP
        - port: direct
          protocol: TCP
    - ports:
        - port: peers
          protocol: TCP
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: patronus
              app.kubernetes.io/component: dashboard
