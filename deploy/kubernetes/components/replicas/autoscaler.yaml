# `make manifests` writes this file from the chart in deploy/helm/patronus.
# Needs metrics-server. Clients are spread over voters and replicas alike, so a replica's CPU tells how busy all are.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: dashboard-replicas
  labels:
    app.kubernetes.io/name: patronus
    app.kubernetes.io/component: replica
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: dashboard-replicas
  maxReplicas: 8 # a cluster admits 64
  minReplicas: 1 # 0 needs an external metric
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 80 # percent of the pod's request
