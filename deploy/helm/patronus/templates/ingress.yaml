{{- define "patronus.ingressSpec" -}}
ingressClassName: {{ .Values.ingress.className }}
tls:
  - hosts: [{{ .Values.ingress.host }}]
    secretName: {{ .Values.ingress.tlsSecret | default (print (include "patronus.name" .) "-public") | toYaml }} # certificate and key for clients
rules:
  - host: {{ .Values.ingress.host }}
    http:
      paths:
        - path: {{ .path }}
          pathType: {{ .pathType }}
          backend:
            service:
              name: {{ include "patronus.name" . }}
              port:
                name: https
{{- end }}

{{- if .Values.ingress.enabled -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "patronus.name" . }}
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
  annotations: {{- merge (dict) .Values.ingress.annotations (dict "haproxy.org/ssl-redirect" "true") | toYaml | nindent 4 }}
spec:
  {{- include "patronus.ingressSpec" (dict "Values" .Values "Release" .Release "Chart" .Chart "Template" .Template "path" "/" "pathType" "Prefix") | nindent 2 }}
---
# What nodes count is no business of the public: Prometheus asks the pods themselves.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "patronus.name" . }}-metrics
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
  annotations:
    haproxy.org/allow-list: 127.0.0.1
spec:
  {{- include "patronus.ingressSpec" (dict "Values" .Values "Release" .Release "Chart" .Chart "Template" .Template "path" "/metrics" "pathType" "Exact") | nindent 2 }}
{{- end }}
