apiVersion: v1
kind: Service
metadata:
  name: dashboard
  annotations:
    # The controller talks HTTPS to the pods, and checks their certificates.
    haproxy.org/server-ssl: "true"
    haproxy.org/server-ca: patronus/dashboard-authority
    haproxy.org/check-http: GET /health/ready
    haproxy.org/check-interval: 1s
    # Watches are silent while nothing changes, and a snapshot may take a minute. The controller's default is 50 s.
    haproxy.org/timeout-server: 1h
    haproxy.org/cookie-persistence: PATRONUS_SERVER
spec:
  type: ClusterIP
