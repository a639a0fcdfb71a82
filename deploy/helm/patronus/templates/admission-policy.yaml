{{- if and .Values.admissionPolicy (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) -}}
# `helm rollback`, and tools that use `helm template`, never run the chart's checks of the cluster. So the API server has this one.
# A node that was removed from the cluster is not ready.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "patronus.clusterWideName" . }}
  labels:
    {{- include "patronus.labels" . | nindent 4 }}
spec:
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote .Release.Namespace }}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets]
        scope: "*"
        resourceNames: [{{ include "patronus.name" . }}]
  validations:
    - expression: >-
        object.spec.replicas >= oldObject.spec.replicas ||
        !has(oldObject.status.readyReplicas) || object.spec.replicas >= oldObject.status.readyReplicas
      message: >-
        Scaling down would stop nodes that still count towards quorum. Remove them from the cluster first, starting with the highest number:
        {{ include "patronus.kubectl" . }} exec {{ include "patronus.name" . }}-0 -- patronusctl --yes node remove {{ include "patronus.name" . }}-NUMBER --allow-rejoin
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "patronus.clusterWideName" . }}
  labels:
    {{- include "patronus.labels" . | nindent 4 }}
spec:
  policyName: {{ include "patronus.clusterWideName" . }}
  validationActions: [Deny]
{{- end }}
