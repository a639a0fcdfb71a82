{{- range include "patronus.listeners" . | fromYamlArray }}
---
# For clients within Kubernetes.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "patronus.name" $ }}-{{ .name }}
  labels:
    {{- include "patronus.voterLabels" $ | nindent 4 }}
spec:
  selector:
    {{- include "patronus.labels" $ | nindent 4 }}
  ports:
    - name: {{ .name }}
      port: {{ .port }}
      targetPort: {{ .name }}
---
# This port is open to all pods, and every client needs a token.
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
