{{/*
Refuses what doesn't fit the objects that exist, before anything is changed. `lookup` finds nothing under `helm template`, so it
only ever refuses: no manifest depends on it.
*/}}
{{- define "patronus.checkCluster" }}
{{- if lookup "v1" "ServiceAccount" .Release.Namespace "default" }}
  {{- include "patronus.checkSecrets" . }}
  {{- include "patronus.checkNeighbours" . }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "patronus.name" .) }}
    {{- include "patronus.checkShrinking" (list $ .) }}
    {{- include "patronus.checkStorage" (list $ .) }}
  {{- else }}
    {{- include "patronus.checkVolumes" $ }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "patronus.checkSecrets" }}
{{- $name := include "patronus.name" . }}
{{- $keys := list "cluster-secret" }}
{{- range until (int .Values.replicas) }}
  {{- $keys = concat $keys (list (printf "%s-%d.crt" $name .) (printf "%s-%d.key" $name .)) }}
{{- end }}
{{- $needed := dict (print $name "-keys") $keys (print $name "-authority") (list "ca.crt" "ca.crl") }}
{{- if .Values.readReplicas.enabled }}
  {{- $_ := set $needed (print $name "-replica-keys") (list "cluster-secret" "replicas.crt" "replicas.key") }}
{{- end }}
{{- /* The Job makes them from the CA, which it creates for a new cluster. */}}
{{- $isNew := not (or (lookup "v1" "Secret" .Release.Namespace (print $name "-keys")) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name))) }}
{{- if and (.Values.jobs).enabled (or $isNew (lookup "v1" "Secret" .Release.Namespace (print $name "-ca"))) }}
  {{- $needed = dict }}
{{- end }}
{{- range $secret, $files := $needed }}
  {{- $data := (lookup "v1" "Secret" $.Release.Namespace $secret).data | default dict }}
  {{- range $files }}
    {{- if not (hasKey $data .) }}
      {{- fail (printf "No Secret %s containing %s was found in namespace %s. Store the certificates and the cluster secret first. If the cluster already has volumes, specify the directory that contains its keys:\n  %s" $secret . $.Release.Namespace (include "patronus.keysCommand" $)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with .Values.backup.secret }}
  {{- if not (lookup "v1" "Secret" $.Release.Namespace .) }}
    {{- fail (printf "backup.secret is %s, but that Secret does not exist in namespace %s. The pods cannot start without it." . $.Release.Namespace) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The selectors of the plain manifests name no release, so they would take the pods of any other one for their own. */}}
{{- define "patronus.checkNeighbours" }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := .spec.selector.matchLabels | default dict }}
  {{- if eq (get $labels "app.kubernetes.io/name") "patronus" }}
    {{- $isPlain := not (hasKey $labels "app.kubernetes.io/instance") }}
    {{- if eq .metadata.name (include "patronus.name" $) }}
      {{- if ne $isPlain $.Values.likeManifests }}
        {{- fail (printf "Set likeManifests=%t: the StatefulSet %s was created with that setting, and its labels are immutable." $isPlain .metadata.name) }}
      {{- end }}
    {{- else if eq .metadata.name $.Release.Name }}
      {{- if eq (get (.metadata.annotations | default dict) "meta.helm.sh/release-name") $.Release.Name }}
        {{- fail (printf "Set fullnameOverride=%s: otherwise this release's existing cluster would be replaced with an empty one." .metadata.name) }}
      {{- end }}
    {{- else if or $isPlain $.Values.likeManifests }}
      {{- fail (printf "Namespace %s already contains cluster %s, and a cluster that uses the plain manifests' labels cannot share a namespace. Use another namespace." $.Release.Namespace .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* A pod may go if it isn't ready while others are: its node was removed, or is missed already. Takes the context and the StatefulSet. */}}
{{- define "patronus.checkShrinking" }}
{{- $top := first . }}
{{- $set := last . }}
{{- $name := include "patronus.name" $top }}
{{- $commands := "" }}
{{- range untilStep (int $top.Values.replicas) (int $set.spec.replicas) 1 | toStrings | reverse }}
  {{- $pod := printf "%s-%s" $name . }}
  {{- $status := (lookup "v1" "Pod" $top.Release.Namespace $pod).status | default dict }}
  {{- if and (eq ($status.phase | default "") "Running") (not $set.status.readyReplicas) }}
    {{- fail (printf "No pod is ready, so %s may be needed for quorum. Keep replicas=%d until the cluster has recovered." $pod (int $set.spec.replicas)) }}
  {{- end }}
  {{- range $status.conditions }}
    {{- if and (eq .type "Ready") (eq .status "True") }}
      {{- $commands = printf "%s\n  %s exec %s-0 -- patronusctl --yes node remove %s --allow-rejoin" $commands (include "patronus.kubectl" $top) $name $pod }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $commands }}
  {{- fail (printf "replicas=%d would stop nodes that still count towards quorum. Keep replicas=%d, or remove them from the cluster first:%s" (int $top.Values.replicas) (int $set.spec.replicas) $commands) }}
{{- end }}
{{- end }}

{{/* Takes the context and the StatefulSet. */}}
{{- define "patronus.checkStorage" }}
{{- $top := first . }}
{{- $claim := (first (last .).spec.volumeClaimTemplates).spec }}
{{- $size := $claim.resources.requests.storage }}
{{- $class := $claim.storageClassName | default "" }}
{{- if or (ne (include "patronus.gibibytes" $size) (include "patronus.gibibytes" $top.Values.storage.size)) (ne $class $top.Values.storage.className) }}
  {{- fail (printf "Kubernetes can't change the volumes of a StatefulSet. Keep storage.size=%s and storage.className=%q, or see \"Larger volumes\" in deploy/docs/reference/kubernetes.md." $size $class) }}
{{- end }}
{{- end }}

{{/* The API server turns 1024Gi into 1Ti. */}}
{{- define "patronus.gibibytes" -}}
{{ mul (regexFind "^[0-9]+" .) (ternary 1024 1 (hasSuffix "Ti" .)) }}
{{- end }}

{{/* The volumes outlive the StatefulSet, and the cluster on them still has all its members. */}}
{{- define "patronus.checkVolumes" }}
{{- $claim := printf "data-%s-%d" (include "patronus.name" .) (int .Values.replicas) }}
{{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim }}
  {{- fail (printf "Volume %s is left over from a cluster with more than %d nodes. Set replicas to the size of that cluster. If the node was removed, delete its PersistentVolumeClaim." $claim (int .Values.replicas)) }}
{{- end }}
{{- end }}
