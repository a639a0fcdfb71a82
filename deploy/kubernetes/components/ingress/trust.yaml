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
            # Behind an Ingress the nodes tell clients apart by X-Forwarded-For. They believe it only from these addresses: those of
            # the controller's pods. With wrong ones all clients count as one, and one's wrong passwords slow down the others' logins.
            - name: PATRONUS_TRUSTED_PROXIES
              value: 10.244.0.0/16
