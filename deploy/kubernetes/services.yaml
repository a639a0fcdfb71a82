# `make manifests` writes this file from the chart in deploy/helm/patronus.
# Where nodes find each other: every pod, ready or not, since none is ready before they have met.
apiVersion: v1
kind: Service
metadata:
  name: dashboard-nodes
  labels: &labels
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - name: peers
      port: 7443
      targetPort: peers
    - name: https
      port: 8443
      targetPort: 8443
---
# Where clients go: pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: dashboard
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
spec:
  # Clients may arrive under the address of one of the cluster's machines. Nodes then count wrong passwords for all of them
  # together. externalTrafficPolicy: Local keeps their addresses, but requests are lost when a machine's only pod stops before
  # the load balancer notices.
  type: LoadBalancer
  selector:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
  ports:
    - name: https
      port: 443
      targetPort: https
      appProtocol: https
