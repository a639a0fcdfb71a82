{{- if .Values.ingress.enabled -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "patronus.name" . }}
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
  annotations: {{- merge (dict) .Values.ingress.annotations (dict "haproxy.org/ssl-redirect" "true") | toYaml | nindent 4 }}
spec:
  ingressClassName: {{ .Values.ingress.className }}
  tls:
    - hosts: [{{ .Values.ingress.host }}]
      secretName: {{ .Values.ingress.tlsSecret | default (print (include "patronus.name" .) "-public") | toYaml }} # certificate and key for clients
  rules:
    - host: {{ .Values.ingress.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "patronus.name" . }}
                port:
                  name: https
{{- end }}
