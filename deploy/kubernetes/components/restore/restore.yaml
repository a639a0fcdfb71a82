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
          # The node archives to the targets, and reads them for PATRONUS_RESTORE.
          envFrom:
            - secretRef:
                name: dashboard-backup
          startupProbe:
            # A day. A restore that is cut short would begin again, and never end.
            failureThreshold: 43200
