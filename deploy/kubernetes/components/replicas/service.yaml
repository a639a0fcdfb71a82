# `make manifests` writes this file from the chart in deploy/helm/patronus.
# The addresses of the replicas that are ready: for Prometheus, and for FRONT_REPLICAS_DNS of an HAProxy of your own.
apiVersion: v1
kind: Service
metadata:
  name: dashboard-replicas
  labels: &labels
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: replica
spec:
  clusterIP: None
  selector: *labels
  ports:
    - name: https
      port: 8443
      targetPort: 8443
