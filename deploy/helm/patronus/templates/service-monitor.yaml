{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "patronus.name" . }}
  labels: {{- merge (include "patronus.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "patronus.labels" . | nindent 6 }}
  endpoints:
    - port: https
      scheme: https
      interval: {{ .Values.serviceMonitor.interval }}
      tlsConfig:
        serverName: {{ include "patronus.name" . }}
        ca:
          secret:
            name: {{ include "patronus.name" . }}-authority
            key: ca.crt
      relabelings:
        # The service for clients leads to the same pods once more.
        - action: keep
          sourceLabels: [__meta_kubernetes_service_name]
          regex: {{ include "patronus.name" . }}-(nodes|replicas)
        # The names that the alerts of Patronus expect.
        - action: replace
          targetLabel: job
          replacement: patronus
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
{{- end }}
