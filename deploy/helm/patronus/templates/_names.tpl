{{/* The name of the StatefulSet and of the clients' Service, with which all other names begin. A subchart leaves the release's to its parent. */}}
{{- define "patronus.name" -}}
{{ .Values.fullnameOverride | default (ternary (print .Release.Name "-" .Chart.Name) .Release.Name (contains "/charts/" .Template.BasePath)) }}
{{- end }}

{{/* No Service or budget selects these pods. */}}
{{- define "patronus.jobLabels" -}}
app.kubernetes.io/name: patronus-jobs
app.kubernetes.io/instance: {{ include "patronus.name" . | quote }}
{{- end }}

{{/* The labels of all pods of the release. They are in selectors, which Kubernetes never lets change. */}}
{{- define "patronus.labels" -}}
app.kubernetes.io/name: patronus
{{- if not .Values.likeManifests }}
app.kubernetes.io/instance: {{ include "patronus.name" . | quote }}
{{- end }}
{{- end }}

{{- define "patronus.voterLabels" -}}
{{ include "patronus.labels" . }}
app.kubernetes.io/component: dashboard
{{- end }}

{{- define "patronus.replicaLabels" -}}
{{ include "patronus.labels" . }}
app.kubernetes.io/component: replica
{{- end }}

{{/* The pods that serve clients. */}}
{{- define "patronus.servingLabels" -}}
{{ include (ternary "patronus.labels" "patronus.voterLabels" .Values.readReplicas.enabled) . }}
{{- end }}

{{/* For objects that are in no namespace. Neither part has a dot, so no two releases get the same name. */}}
{{- define "patronus.clusterWideName" -}}
{{ include "patronus.name" . }}.{{ .Release.Namespace }}.patronus
{{- end }}

{{- define "patronus.priorityClass" -}}
{{ ternary "patronus-replicas" (print "replicas." (include "patronus.clusterWideName" .)) .Values.likeManifests }}
{{- end }}

{{- define "patronus.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "patronus.serviceType" -}}
{{ .Values.service.type | default (ternary "ClusterIP" "LoadBalancer" .Values.ingress.enabled) }}
{{- end }}

{{/* The beginnings of commands, for notes and refusals. */}}
{{- define "patronus.kubectl" -}}
kubectl -n {{ .Release.Namespace }}
{{- end }}

{{- define "patronus.keysCommand" -}}
patronusctl kubernetes keys {{ include "patronus.name" . }} -n {{ .Release.Namespace }} --dir DIRECTORY
{{- end }}
