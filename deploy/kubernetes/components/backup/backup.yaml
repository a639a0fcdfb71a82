# `make manifests` writes this file from the chart in deploy/helm/patronus.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dashboard
spec:
  template:
    spec:
      initContainers:
        - name: litestream
          image: litestream/litestream
          command: [cp, /usr/local/bin/litestream, /programs/]
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: programs
              mountPath: /programs
        # A sidecar: it stops after the node, and so copies what that writes last.
        - name: backup
          image: patronus
          restartPolicy: Always
          command: [patronusctl, backup, run]
          envFrom:
            - secretRef:
                name: dashboard-backup
          env:
            - name: PATRONUS_DATA_DIR
              value: /data/raft
            - name: PATRONUS_DB_PATH
              value: /data/dashboard.db
            - name: PATRONUS_LITESTREAM
              value: /programs/litestream
          # Each day it restores the copies of the database, to check them.
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: programs
              mountPath: /programs
              readOnly: true
            - name: tmp
              mountPath: /tmp
      containers:
        - name: patronusd
          # The node archives to the targets, and reads them for PATRONUS_RESTORE.
          envFrom:
            - secretRef:
                name: dashboard-backup
          env:
            - name: PATRONUS_LITESTREAM
              value: /programs/litestream
          startupProbe:
            # A day. A restore that is cut short would begin again, and never end.
            failureThreshold: 43200
          volumeMounts:
            - name: programs
              mountPath: /programs
              readOnly: true
      volumes:
        - name: programs
          emptyDir:
            sizeLimit: 100Mi
