# `make manifests` writes this file from the chart in deploy/helm/patronus.
# For clients within Kubernetes.
apiVersion: v1
kind: Service
metadata:
  name: dashboard-redis
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: dashboard
spec:
  selector:
    app.kubernetes.io/name: patronus
  ports:
    - name: redis
      port: 6379
      targetPort: redis
