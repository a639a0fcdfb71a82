# `make manifests` writes this file from the chart in deploy/helm/patronus.
# What nodes count is no business of the public: Prometheus asks the pods themselves.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: dashboard-metrics
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
  annotations:
    haproxy.org/allow-list: 127.0.0.1
spec:
  ingressClassName: haproxy
  tls:
    - hosts: [dashboard.example.org]
      secretName: dashboard-public # certificate and key for clients
  rules:
    - host: dashboard.example.org
      http:
        paths:
          - path: /metrics
            pathType: Exact
            backend:
              service:
                name: dashboard
                port:
                  name: https
