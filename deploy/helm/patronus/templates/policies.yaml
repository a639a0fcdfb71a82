# Machines are drained one at a time, each when the pod of the last one is ready again. Updates obey this too.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "patronus.name" . }}
  labels: &labels
    {{- include "patronus.voterLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: *labels
---
# Only nodes reach the nodes' own port; certificates protect it as well. Outgoing connections, such as those to the
# targets of backups and notifications, are not restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "patronus.name" . }}
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "patronus.servingLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: https
          protocol: TCP
        - port: direct
          protocol: TCP
      {{- if .Values.ingress.enabled }}
      from:
        # Any other pod could claim to be any client, which counts for wrong passwords. So only the namespace of the Ingress's
        # controller is named here, and that of Prometheus if it runs in this cluster.
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ toYaml .Values.ingress.controllerNamespace }}
        {{- if .Values.serviceMonitor.enabled }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ toYaml .Values.serviceMonitor.prometheusNamespace }}
        {{- end }}
        # patronusctl in a pod asks the other nodes.
        - podSelector:
            matchLabels:
              {{- include "patronus.voterLabels" . | nindent 14 }}
        {{- if (.Values.jobs).enabled }}
        - podSelector:
            matchLabels:
              {{- include "patronus.jobLabels" . | nindent 14 }}
        {{- end }}
      {{- end }}
    - ports:
        - port: peers
          protocol: TCP
      from:
        - podSelector:
            matchLabels:
              {{- include "patronus.voterLabels" . | nindent 14 }}
