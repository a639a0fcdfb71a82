{{- define "patronus.setupRules" -}}
{{ include "patronus.keyRules" . }}
# An image of release 0.4.0 reads it.
- apiGroups: [apps]
  resources: [statefulsets]
  resourceNames: [{{ include "patronus.name" . }}]
  verbs: [get]
# Kubernetes can't limit a creation to names, so this role exists only while the Job runs.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
{{- end }}

{{- if (.Values.jobs).enabled }}
{{- $name := include "patronus.name" . }}
{{- $account := print $name "-setup" }}
{{- $command := concat (list "kubernetes" "keys" $name) (include "patronus.nameOptions" . | fromYamlArray) }}
{{- include "patronus.account" (dict "top" . "name" $account "annotations" (include "patronus.hook" (list "pre-install,pre-upgrade" -2)) "rules" (include "patronus.setupRules" .)) }}
---
# The Secrets that it creates are no part of the release, so no upgrade, rollback or uninstallation can replace or delete them.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-keys
  labels: {{- include "patronus.jobLabels" . | nindent 4 }}
  annotations:
    {{- include "patronus.hook" (list "pre-install,pre-upgrade" -1) | nindent 4 }}
    helm.sh/hook-output-log-policy: hook-failed
spec: {{- include "patronus.jobSpec" (dict "top" . "account" $account "command" $command) | nindent 2 }}
{{- end }}
