# `make manifests` writes this file from the chart in deploy/helm/patronus.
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
  # Clients may arrive under the address of one of the cluster's machines. Nodes then count wrong passwords for all of them
  # together. externalTrafficPolicy: Local keeps their addresses, but requests are lost when a machine's only pod stops before
  # the load balancer notices.
  type: ClusterIP
