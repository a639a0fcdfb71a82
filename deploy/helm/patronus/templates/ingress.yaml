{{- define "patronus.ingressSpec" -}}
ingressClassName: {{ .Values.ingress.className }}
tls:
  - hosts: [{{ .Values.ingress.host }}]
    secretName: {{ .Values.ingress.tlsSecret | default (print .Release.Name "-public") | toYaml }} # certificate and key for clients
rules:
  - host: {{ .Values.ingress.host }}
    http:
      paths:
        - path: {{ .path }}
          pathType: {{ .pathType }}
          backend:
            service:
              name: {{ .Release.Name }}
              port:
                name: https
{{- end }}

{{- if .Values.ingress.enabled -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
  annotations: {{- merge (dict) .Values.ingress.annotations (dict "haproxy.org/ssl-redirect" "true") | toYaml | nindent 4 }}
spec:
  {{- include "patronus.ingressSpec" (dict "Values" .Values "Release" .Release "path" "/" "pathType" "Prefix") | nindent 2 }}
---
# What nodes count is no business of the public: Prometheus asks the pods themselves.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}-metrics
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
  annotations:
    haproxy.org/allow-list: 127.0.0.1
spec:
  {{- include "patronus.ingressSpec" (dict "Values" .Values "Release" .Release "path" "/metrics" "pathType" "Exact") | nindent 2 }}
{{- end }}
