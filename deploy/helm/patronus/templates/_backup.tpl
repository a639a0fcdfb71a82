{{- define "patronus.backupSecret" -}}
envFrom:
  - secretRef:
      name: {{ toYaml .Values.backup.secret }}
{{- end }}

{{- define "patronus.backupTargets" -}}
- name: PATRONUS_BACKUP_TARGETS
  value: {{ join "," .Values.backup.targets | quote }}
{{- end }}

{{- define "patronus.litestream" -}}
- name: litestream
  image: {{ .Values.backup.litestream.image }}
  command: [cp, /usr/local/bin/litestream, /programs/]
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
    limits:
      memory: 64Mi
  {{- include "patronus.confined" . | nindent 2 }}
  volumeMounts:
    - name: programs
      mountPath: /programs
# A sidecar: it stops after the node, and so copies what that writes last.
- name: backup
  {{- include "patronus.containerImage" . | nindent 2 }}
  restartPolicy: Always
  command: [patronusctl, backup, run]
  {{- if .Values.backup.secret }}
  {{- include "patronus.backupSecret" . | nindent 2 }}
  {{- end }}
  env:
    - name: PATRONUS_DATA_DIR
      value: /data/raft
    - name: PATRONUS_DB_PATH
      value: /data/dashboard.db
    - name: PATRONUS_LITESTREAM
      value: /programs/litestream
    {{- if .Values.backup.targets }}
    {{- include "patronus.backupTargets" . | nindent 4 }}
    {{- end }}
  # Each day it restores the copies of the database, to check them.
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  {{- include "patronus.confined" . | nindent 2 }}
  volumeMounts:
    - name: data
      mountPath: /data
    - name: programs
      mountPath: /programs
      readOnly: true
    - name: tmp
      mountPath: /tmp
{{- end }}
