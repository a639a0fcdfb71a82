apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dashboard
spec:
  template:
    spec:
      containers:
        - name: patronusd
          envFrom:
            - secretRef:
                name: dashboard-backup
          # A day. A restore that is cut short would begin again, and never end.
          startupProbe:
            failureThreshold: 43200
