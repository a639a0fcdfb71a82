# `make manifests` writes this file from the chart in deploy/helm/patronus.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: dashboard
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
  annotations:
    haproxy.org/ssl-redirect: "true"
spec:
  ingressClassName: haproxy
  tls:
    - hosts: [dashboard.example.org]
      secretName: dashboard-public # certificate and key for clients
  rules:
    - host: dashboard.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: dashboard
                port:
                  name: https
