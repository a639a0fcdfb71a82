# `make manifests` writes this file from the chart in deploy/helm/patronus.
# This port is open to all pods, and every client needs a token.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dashboard-etcd
  labels: &labels
    app.kubernetes.io/name: patronus
spec:
  podSelector:
    matchLabels: *labels
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: etcd
          protocol: TCP
