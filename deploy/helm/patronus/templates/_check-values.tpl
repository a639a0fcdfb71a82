{{/* What values.schema.json can't check, or can't explain. */}}
{{- define "patronus.checkValues" }}
{{- $values := .Values }}

{{- /* Services are named after the release. YAML would read the listed words as no text. */}}
{{- if or (not (regexMatch "^[a-z][a-z0-9-]{0,39}$" (include "patronus.name" .))) (has (include "patronus.name" .) (list "y" "n" "yes" "no" "on" "off" "true" "false" "null")) }}
  {{- fail (printf "Invalid release name %q. Use a name such as dashboard, or set fullnameOverride: up to 40 letters, digits and hyphens, starting with a letter." (include "patronus.name" .)) }}
{{- end }}

{{- if eq (toString $values.enabled) "false" }}
  {{- fail "enabled=false works only in a subchart whose dependency has `condition: patronus.enabled` in the parent's Chart.yaml." }}
{{- end }}

{{- range list "name" "instance" "component" }}
  {{- if hasKey ($values.podLabels | default dict) (print "app.kubernetes.io/" .) }}
    {{- fail (printf "Remove app.kubernetes.io/%s from podLabels: the chart uses this label in its pod selectors." .) }}
  {{- end }}
{{- end }}

{{- if not (has (int $values.replicas) (list 3 5 7)) }}
  {{- fail (printf "replicas is %d, but must be 3, 5 or 7. A smaller cluster cannot tolerate a node failure, and an even number of nodes adds no fault tolerance. To serve more clients, set readReplicas.enabled=true." (int $values.replicas)) }}
{{- end }}

{{- if not $values.image.repository }}
  {{- fail "Set image.repository to the repository you pushed the `make image` build to, such as registry.example.org/patronus/dashboard." }}
{{- end }}
{{- if regexMatch "[:@][^/]*$" $values.image.repository }}
  {{- fail (printf "image.repository is %q, but must not include a tag or digest. Use image.tag instead." $values.image.repository) }}
{{- end }}

{{- if not (regexMatch "^[1-9][0-9]*[GT]i$" $values.storage.size) }}
  {{- fail (printf "storage.size is %q, but must be a whole number followed by Gi or Ti, such as 10Gi." $values.storage.size) }}
{{- end }}

{{- /* An existing release must stay upgradable. Its quota follows its memory. */}}
{{- $memory := dig "limits" "memory" "" ($values.resources | default dict) }}
{{- if and $memory .Release.IsInstall }}
  {{- $unit := regexFind "[kKMGT]i?$" (toString $memory) }}
  {{- $factor := get (dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776) $unit }}
  {{- if lt (mulf (trimSuffix $unit (toString $memory)) $factor) 536870912.0 }}
    {{- fail (printf "resources.limits.memory is %v, but a node needs at least 512Mi." $memory) }}
  {{- end }}
{{- end }}

{{- if and (eq $values.zones.spread "required") $values.zones.names (lt (len (uniq $values.zones.names)) 3) }}
  {{- fail "zones.spread=required needs at least three zones in zones.names: with only two, one zone would hold a majority of the nodes." }}
{{- end }}

{{- if and $values.service.loadBalancerSourceRanges (ne (include "patronus.serviceType" .) "LoadBalancer") }}
  {{- fail "service.loadBalancerSourceRanges requires service.type=LoadBalancer." }}
{{- end }}

{{- if $values.ingress.enabled }}
  {{- if not (regexMatch "^[a-z0-9-]+(\\.[a-z0-9-]+)*$" $values.ingress.host) }}
    {{- fail (printf "ingress.host is %q, but must be a lowercase host name, such as dashboard.example.org." $values.ingress.host) }}
  {{- end }}
  {{- if not $values.ingress.trustedProxies }}
    {{- fail "Set ingress.trustedProxies to the addresses of the ingress controller's pods, such as {10.244.0.0/16}. Otherwise all clients appear to share one address, and one client's failed logins throttle everyone else." }}
  {{- end }}
{{- end }}

{{- with $values.backup }}
  {{- if and .litestream.enabled (not .targets) (not .secret) }}
    {{- fail "Litestream requires backup.targets, or a backup.secret that contains PATRONUS_BACKUP_TARGETS." }}
  {{- end }}
  {{- if and .restore.enabled (not .restore.from) (not .secret) }}
    {{- fail "Set backup.restore.from to the backup location of the cluster to restore, such as s3://bucket/patronus/CLUSTER-ID." }}
  {{- end }}
  {{- if and .restore.from (not .restore.enabled) }}
    {{- fail "backup.restore.from is set, but backup.restore.enabled is not, so pods without data would start an empty cluster. Set both or neither." }}
  {{- end }}
{{- end }}

{{- with $values.readReplicas }}
  {{- if gt (int .min) (int .max) }}
    {{- fail (printf "readReplicas.min (%d) must not exceed readReplicas.max (%d)." (int .min) (int .max)) }}
  {{- end }}
  {{- if and (eq (int .min) 0) (not .metrics) }}
    {{- fail "readReplicas.min=0 requires an external metric in readReplicas.metrics, because CPU usage cannot trigger scaling from zero pods." }}
  {{- end }}
{{- end }}

{{- /* A second value for one of these would cut a node off from its data, its keys or the others. */}}
{{- $fixed := splitList " " "NODE_ID ROLE ZONE NODE_ADDR PUBLIC_ADDR ADVERTISE_ADDR PEER_ADDR PEERS FOUNDING_NODES DATA_DIR DB_PATH TLS_CERT TLS_KEY TLS_CRL CA PEER_CA CLUSTER_SECRET CLUSTER_SECRET_FILE CTL_COMMAND" }}
{{- $byValue := dict "DRAIN_GRACE" "drainSeconds" "BACKUP_TARGETS" "backup.targets" "LITESTREAM" "backup.litestream"
      "RESTORE" "backup.restore" "RESTORE_FROM" "backup.restore" "RESTORE_NODE" "backup.restore"
      "REDIS_LISTENER" "redis.enabled" "REDIS_ADDR" "redis.enabled" "REDIS_URL" "redis.url"
      "ETCD_LISTENER" "etcd.enabled" "ETCD_ADDR" "etcd.enabled" "ETCD_URL" "etcd.url" }}
{{- if $values.ingress.enabled }}
  {{- $_ := set $byValue "TRUSTED_PROXIES" "ingress.trustedProxies" }}
{{- end }}
{{- range $name, $_ := $values.settings }}
  {{- $short := trimPrefix "PATRONUS_" $name }}
  {{- if not (regexMatch "^PATRONUS_[A-Z0-9_]+$" $name) }}
    {{- fail (printf "Invalid key %q in settings: expected a node environment variable, such as PATRONUS_LOG_LEVEL." $name) }}
  {{- else if has $short $fixed }}
    {{- fail (printf "Remove %s from settings: it is managed by the chart." $name) }}
  {{- else if hasKey $byValue $short }}
    {{- fail (printf "Remove %s from settings and set the chart value %s instead." $name (get $byValue $short)) }}
  {{- end }}
{{- end }}
{{- end }}
