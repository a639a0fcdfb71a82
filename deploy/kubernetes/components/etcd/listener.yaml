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
            - name: PATRONUS_ETCD_LISTENER
              value: "on"
            # What patronusctl app add prints. For applications outside Kubernetes, use a public name that the certificates have.
            - name: PATRONUS_ETCD_URL
              value: https://dashboard-etcd.patronus.svc:2379
          ports:
            - name: etcd
              containerPort: 2379
