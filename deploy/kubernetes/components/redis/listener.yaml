# `make manifests` writes this file from the chart in deploy/helm/patronus.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dashboard
spec:
  template:
    spec:
      containers:
        - name: patronusd
          env:
            - name: PATRONUS_REDIS_LISTENER
              value: "on"
            # What patronusctl app add prints. For applications outside Kubernetes, use a public name that the certificates have.
            - name: PATRONUS_REDIS_URL
              value: rediss://dashboard-redis.patronus.svc:6379
          ports:
            - name: redis
              containerPort: 6379
