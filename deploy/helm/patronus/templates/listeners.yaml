{{- range include "patronus.listeners" . | fromYamlArray }}
---
# Like the port for HTTPS, this one is open to all, and every client needs a token.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "patronus.name" $ }}-{{ .name }}
  labels: &labels
    {{- include "patronus.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels: *labels
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: {{ .name }}
          protocol: TCP
{{- end }}
