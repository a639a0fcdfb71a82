{{/* What values.schema.json can't check, or can't explain. */}}
{{- define "patronus.checkValues" }}
{{- $values := .Values }}

{{- /* Services are named after the release. YAML would read the listed words as no text. */}}
{{- if or (not (regexMatch "^[a-z][a-z0-9-]{0,39}$" (include "patronus.name" .))) (has (include "patronus.name" .) (list "y" "n" "yes" "no" "on" "off" "true" "false" "null")) }}
  {{- fail (printf "The release can't be called %q. Take a name such as dashboard, or set fullnameOverride: up to 40 letters, digits and hyphens, with a letter first." (include "patronus.name" .)) }}
{{- end }}

{{- if eq (toString $values.enabled) "false" }}
  {{- fail "enabled=false works only in a subchart whose dependency has `condition: patronus.enabled` in the parent's Chart.yaml." }}
{{- end }}

{{- range list "name" "instance" "component" }}
  {{- if hasKey ($values.podLabels | default dict) (print "app.kubernetes.io/" .) }}
    {{- fail (printf "Take app.kubernetes.io/%s out of podLabels: the chart selects its pods by it." .) }}
  {{- end }}
{{- end }}

{{- if not (has (int $values.replicas) (list 3 5 7)) }}
  {{- fail (printf "replicas is %d, but must be 3, 5 or 7. Fewer nodes survive no failure, and an even number survives no more than the odd one below it. For more clients, set readReplicas.enabled=true." (int $values.replicas)) }}
{{- end }}

{{- if not $values.image.repository }}
  {{- fail "Set image.repository to where you have pushed what `make image` built, such as registry.example.org/patronus/dashboard." }}
{{- end }}
{{- if regexMatch "[:@][^/]*$" $values.image.repository }}
  {{- fail (printf "image.repository is %q, which has a tag or digest. Put that into image.tag." $values.image.repository) }}
{{- end }}

{{- if not (regexMatch "^[1-9][0-9]*[GT]i$" $values.storage.size) }}
  {{- fail (printf "storage.size is %q, but must be a whole number with Gi or Ti, such as 10Gi." $values.storage.size) }}
{{- end }}

{{- if and (eq $values.zones.spread "required") $values.zones.names (lt (len (uniq $values.zones.names)) 3) }}
  {{- fail "zones.spread=required needs at least three zones in zones.names: with two, one of them has the majority." }}
{{- end }}

{{- if and $values.service.loadBalancerSourceRanges (ne (include "patronus.serviceType" .) "LoadBalancer") }}
  {{- fail "service.loadBalancerSourceRanges needs service.type=LoadBalancer." }}
{{- end }}

{{- if $values.ingress.enabled }}
  {{- if not (regexMatch "^[a-z0-9-]+(\\.[a-z0-9-]+)*$" $values.ingress.host) }}
    {{- fail (printf "ingress.host is %q, but must be a host name in lower case, such as dashboard.example.org." $values.ingress.host) }}
  {{- end }}
  {{- if not $values.ingress.trustedProxies }}
    {{- fail "Set ingress.trustedProxies to the addresses of the controller's pods, such as {10.244.0.0/16}. Without them all clients count as one, and one's wrong passwords slow down the others' logins." }}
  {{- end }}
{{- end }}

{{- with $values.backup }}
  {{- if and .litestream.enabled (not .targets) (not .secret) }}
    {{- fail "Litestream needs backup.targets, or a backup.secret that has PATRONUS_BACKUP_TARGETS." }}
  {{- end }}
  {{- if and .restore.enabled (not .restore.from) (not .secret) }}
    {{- fail "Set backup.restore.from to the lost cluster's folder, such as s3://bucket/patronus/CLUSTER-ID." }}
  {{- end }}
  {{- if and .restore.from (not .restore.enabled) }}
    {{- fail "backup.restore.from is set, but backup.restore.enabled is not, so empty pods would begin an empty cluster. Set both or neither." }}
  {{- end }}
{{- end }}

{{- with $values.readReplicas }}
  {{- if gt (int .min) (int .max) }}
    {{- fail (printf "readReplicas.min is %d, which is above readReplicas.max, %d." (int .min) (int .max)) }}
  {{- end }}
  {{- if and (eq (int .min) 0) (not .metrics) }}
    {{- fail "readReplicas.min=0 needs an external metric in readReplicas.metrics, since no pod is left whose CPU time could rise." }}
  {{- end }}
{{- end }}

{{- /* A second value for one of these would cut a node off from its data, its keys or the others. */}}
{{- $fixed := splitList " " "NODE_ID ROLE ZONE NODE_ADDR ADVERTISE_ADDR PEER_ADDR PEERS FOUNDING_NODES DATA_DIR DB_PATH TLS_CERT TLS_KEY TLS_CRL CA PEER_CA CLUSTER_SECRET CLUSTER_SECRET_FILE CTL_COMMAND" }}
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
    {{- fail (printf "settings has %q, but takes the variables of a node, such as PATRONUS_LOG_LEVEL." $name) }}
  {{- else if has $short $fixed }}
    {{- fail (printf "Take %s out of settings: the chart decides it." $name) }}
  {{- else if hasKey $byValue $short }}
    {{- fail (printf "Take %s out of settings, and use the value %s." $name (get $byValue $short)) }}
  {{- end }}
{{- end }}
{{- end }}
