# Where nodes find each other: every pod, ready or not, since none is ready before they have met.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "patronus.name" . }}-nodes
  labels: &labels
    {{- include "patronus.voterLabels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - name: peers
      port: 7443
      targetPort: peers
    - name: https
      port: 8443
      targetPort: 8443
---
# Where clients go: pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "patronus.name" . }}
  labels:
    {{- include "patronus.voterLabels" . | nindent 4 }}
  {{- if or .Values.ingress.enabled .Values.service.annotations }}
  annotations:
    {{- if .Values.ingress.enabled }}
    # The controller talks HTTPS to the pods, and checks their certificates.
    haproxy.org/server-ssl: "true"
    haproxy.org/server-ca: {{ .Release.Namespace }}/{{ include "patronus.name" . }}-authority
    haproxy.org/check-http: GET /health/ready
    haproxy.org/check-interval: 1s
    # Watches are silent while nothing changes, and a snapshot may take a minute. The controller's default is 50 s.
    haproxy.org/timeout-server: 1h
    haproxy.org/cookie-persistence: PATRONUS_SERVER
    {{- end }}
    {{- with .Values.service.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
spec:
  # Clients may arrive under the address of one of the cluster's machines. Nodes then count wrong passwords for all of them
  # together. externalTrafficPolicy: Local keeps their addresses, but requests are lost when a machine's only pod stops before
  # the load balancer notices.
  type: {{ include "patronus.serviceType" . }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "patronus.servingLabels" . | nindent 4 }}
  ports:
    - name: https
      port: 443
      targetPort: https
      appProtocol: https
    {{- range include "patronus.listeners" . | fromYamlArray }}
    {{- if .shared }}
    - name: {{ .name }}
      port: {{ .port }}
      targetPort: {{ .name }}
    {{- end }}
    {{- end }}
