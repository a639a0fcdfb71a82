# `make manifests` writes this file from the chart in deploy/helm/patronus.
# A replica dials the voters, and they dial it back. The policy `dashboard` allows the latter.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dashboard-replicas
  labels: &labels
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: replica
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: patronus
      app.kubernetes.io/component: dashboard
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: peers
          protocol: TCP
      from:
        - podSelector:
            matchLabels: *labels
---
# Below the voters' 0. Otherwise replicas could take the room that a voter needs after an update or a drain, and keep it.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: patronus-replicas
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: replica
value: -1
preemptionPolicy: Never
description: Patronus read replicas have lower priority than voters.
