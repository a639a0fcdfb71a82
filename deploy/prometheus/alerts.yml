# Alerts about one cluster of three to seven nodes. critical: clients are affected, or soon will be. warning: look at it
# today. Each names the command that helps; `patronusctl doctor` explains everything that is wrong.
groups:
  - name: patronus-cluster
    rules:
      # The fallback to 0 makes this fire also when no node can be asked.
      - alert: ClusterNoLeader
        expr: max(cluster_is_leader or vector(0)) + max(patronus_has_leader or vector(0)) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: No cluster leader elected
          description: >-
            No node reachable from Prometheus reports a leader, so writes and logins are unavailable. Start any nodes that are down, and
            run `patronusctl doctor` for details. If quorum is permanently lost, use `patronusctl node recover`.

      # Nodes of versions without patronus_writes_served are judged by the majority of all nodes.
      - alert: ClusterUnhealthy
        expr: |
          max(cluster_nodes_healthy or vector(0)) < 2
            or max(patronus_writes_served or cluster_nodes_healthy > bool cluster_nodes_total / 2) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Not enough healthy nodes
          description: >-
            Fewer than two nodes are healthy, or no majority can accept writes: nodes are down, partitioned or out of disk space. Run
            `patronusctl status` to see the affected nodes and `patronusctl doctor` for suggested fixes.

      # A node can lead a term only with the votes of a majority, so two leaders of one term are never legitimate.
      - alert: ClusterTwoLeaders
        expr: count_values("term", cluster_current_term and cluster_is_leader == 1) > 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes claim leadership in term {{ $labels.term }}"
          description: >-
            These nodes belong to different clusters and are accepting different data. To identify the clusters, run
            `patronusctl doctor` with an --endpoint for each node. Stop the nodes of the wrong cluster and rejoin them with empty data
            directories.

      # Clusters that parted seldom count the same terms. A leader that was cut off says that it leads for at most an election
      # timeout longer, which is a minute at most.
      - alert: ClusterSplit
        expr: sum(cluster_is_leader) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes claim leadership"
          description: >-
            These nodes belong to different clusters and are accepting different data. To identify the clusters, run
            `patronusctl doctor` with an --endpoint for each node. Stop the nodes of the wrong cluster and rejoin them with empty data
            directories.

      # A node that is rebuilt by itself differs for some seconds only.
      - alert: StateDiverged
        expr: patronus_state_diverged == 1 or patronus_state_disputed == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The state on {{ $labels.instance }} has diverged from the other nodes
          description: >-
            This indicates a software bug or a modified data directory, and requires manual intervention. Run `patronusctl doctor` for
            instructions.

      # One node alone may count more: when it is filled again it sees old records come by.
      - alert: StateDiffered
        expr: quantile(0.5, delta(patronus_state_divergences[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: A node's state diverged from the other nodes within the last hour
          description: >-
            Run `patronusctl history` to identify the node. If it was rebuilt, its old data is kept in a directory such as aside-1.
            Check the host's memory and disk.

      # A rolling restart of seven nodes moves leadership at most seven times. One node alone may count more: when it is filled
      # again it sees old changes of leadership come by.
      - alert: HighFailoverRate
        expr: quantile(0.5, increase(cluster_failovers_total[30m])) >= 8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Frequent failover events detected
          description: >-
            The leader changed {{ $value | humanize }} times in 30 minutes, and each change stalls writes. Run `patronusctl history` to
            find the cause, such as a crashing process, packet loss or slow disks.

      - alert: ClusterNoSpare
        expr: max(patronus_failure_tolerance) == 0 and max(patronus_writes_served) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: One more node failure will block writes
          description: >-
            The cluster is available, but has only a bare majority. Run `patronusctl status` to find the missing node, then start it or
            replace it with `patronusctl node add` and `patronusctl node remove`.

      - alert: BalancerHasNoNode
        expr: |
          max by (instance) (haproxy_backend_active_servers{proxy="patronus"} or 0 * up{job="patronus-haproxy"}) == 0
            unless on (instance) haproxy_backend_backup_servers{proxy="patronus"} > 0
            and on () max(patronus_ready) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Nodes are ready, but HAProxy at {{ $labels.instance }} is unreachable or is not routing traffic to them
          description: >-
            HAProxy is down or is rejecting all nodes, or Prometheus can't reach its metrics. For the metrics, set FRONT_STATS on the
            HAProxy host to an address that Prometheus can reach. If HAProxy's log shows certificate verification errors, its copy of
            ca.crl has expired: sign a new CRL with `patronusctl tls crl`, copy it to the HAProxy host and reload HAProxy.

      # Silent where no site has ever answered, since responders may not be set up yet. With fewer than three endpoints no node
      # counts as cut off: then the sites are down.
      - alert: LeaderReachesNoSite
        expr: |
          patronus_probes_cut_off == 1 and on (job, instance) cluster_is_leader == 1
            and on () max(patronus_probe_answers_total) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Leader {{ $labels.instance }} cannot reach any site
          description: >-
            Site and path status is no longer being updated, and policies stay on their current paths. Check that this node has UDP
            connectivity to the sites. If other nodes can reach them, use `patronusctl leader transfer` as a workaround.

  # One alert for each cause. The nodes leave out sites in maintenance, and a node without a leader may know only old results.
  - name: patronus-network
    rules:
      # 1 during an alarm, and 0 for a while after it, so that its returns can be counted.
      - record: cause:patronus_alarm:present
        expr: |
          group by (code, severity, site, site_id, line, policy, policy_id) (patronus_alarm)
            or 0 * group by (code, severity, site, site_id, line, policy, policy_id) (max_over_time(patronus_alarm[2m]))
      # An alarm that has come back lasts until it has been away for two minutes. Else each gap would begin `for` again.
      - record: cause:patronus_alarm:lasting
        expr: |
          max by (code, severity, site, site_id, line, policy, policy_id) (patronus_alarm and on (job, instance) patronus_has_leader == 1)
            or (max by (code, severity, site, site_id, line, policy, policy_id) (max_over_time(patronus_alarm[2m]))
              and changes(cause:patronus_alarm:present[4m]) >= 2)

      - alert: SiteDown
        expr: max by (site, site_id) (cause:patronus_alarm:lasting{code="site_down"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Site {{ $labels.site }} is down; policies without a path: {{ $value }}"
          description: >-
            Check the site's power, router and probe responder. For details, open #/sites/{{ $labels.site_id }} in the dashboard or run
            `patronusctl site show {{ $labels.site_id }}`.
      - alert: LineDown
        expr: max by (site, site_id, line, severity) (cause:patronus_alarm:lasting{code="line_down"})
        for: 1m
        annotations:
          summary: "Uplink {{ $labels.line }} at site {{ $labels.site }} is down; policies without a path: {{ $value }}"
          description: >-
            Check the uplink's modem and provider. For details, open #/sites/{{ $labels.site_id }} in the dashboard or run
            `patronusctl site show {{ $labels.site_id }}`.
      - alert: PolicyWithoutPath
        expr: |
          max by (code, site, site_id, policy, policy_id, severity) (
            cause:patronus_alarm:lasting{code=~"policy_no_path|policy_outside_limits"})
        for: 2m
        annotations:
          summary: >-
            {{ if $labels.policy }}Policy {{ $labels.policy }} has{{ else }}{{ $value }} policies through site {{ $labels.site }} have{{ end }}
            no {{ if eq $labels.code "policy_no_path" }}working path{{ else }}path that meets the limits{{ end }}
          description: >-
            For details, open {{ if $labels.policy }}#/policies/{{ $labels.policy_id }}{{ else }}#/sites/{{ $labels.site_id }}{{ end }}
            in the dashboard. Run `patronusctl alarm list` to see all alarms.
      - alert: SiteDoesNotFollow
        expr: max by (code, site, site_id) (cause:patronus_alarm:lasting{code=~"agent_silent|route_differs"})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ if $labels.site }}Site {{ $labels.site }} has{{ else }}Many sites have{{ end }}
            {{ if eq $labels.code "agent_silent" }}an offline agent{{ else }}routes that differ from the selected paths{{ end }}
          description: >-
            Traffic may remain on a faulty uplink. Run `patronusctl alarm list` to find the cause, and check the agent log on the site's
            host for details.

  # Everything else that `patronusctl doctor` finds. The codes that are left out have alerts of their own.
  # A node without a leader has only its own view, so it doesn't count.
  - name: patronus-findings
    rules:
      - alert: Finding
        expr: |
          max by (code, severity) (
            patronus_finding{
              code!~"no_quorum|disks_full|no_spare|silent|drains|not_ready|impaired|clock|state_.*|disk_full|disk_fills|quota_full",
              code!~"certificate_expire[sd]|shared_certificate_expire[sd]|revocations_expire|backup|export_lags",
              code!~"balancer_down|balancer_without_haproxy|namespace_fills|application_fills"
            } and on (job, instance) patronus_has_leader == 1)
        for: 2m
        annotations:
          summary: "The cluster has a problem: {{ $labels.code }}"
          description: >-
            Run `patronusctl doctor` to see the affected host and the suggested fix.

  - name: patronus-nodes
    rules:
      # Like an alarm, a failure that keeps coming back counts as one.
      - alert: NodeDown
        expr: up{job="patronus"} == 0 or (min_over_time(up{job="patronus"}[2m]) == 0 and changes(up{job="patronus"}[4m]) >= 3)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          description: >-
            The process or its host is down, or Prometheus can't reach it. Start the node. Run `patronusctl node list` to check whether
            the other nodes can reach it. If it is permanently lost, use `patronusctl node remove`.

      - alert: BalancerDown
        expr: max by (balancer) (patronus_balancer_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Load balancer {{ $labels.balancer }} is down
          description: >-
            The host, HAProxy or the agent is down; run `patronusctl balancer list` to see which. If the load balancer is permanently
            lost, use `patronusctl balancer remove`.

      - alert: NodeNotReady
        expr: patronus_ready == 0 or (min_over_time(patronus_ready[2m]) == 0 and changes(patronus_ready[4m]) >= 3)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: >-
            Load balancers are not sending new clients to this node. Run `patronusctl doctor` for the reason. If it was left drained by
            mistake, use `patronusctl node undrain`.

      - alert: NodeImpaired
        expr: patronus_component_ok == 0 and on (job, instance) patronus_ready == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is serving clients, but its {{ $labels.component }} component is unhealthy"
          description: >-
            Run `patronusctl doctor` for the reason. clock: the system time is wrong and must be synchronised with chrony or
            systemd-timesyncd; database: the dashboard database is lagging; clients: client connections or memory are exhausted.

      # Only of nodes that answer: those that are down have an alert of their own.
      - alert: NodeLags
        expr: |
          max by (peer) (patronus_peer_lag_entries > 1000 and on (job, instance) cluster_is_leader == 1)
            and on (peer) label_replace(patronus_build_info, "peer", "$1", "node", "(.+)")
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} entries behind the leader"
          description: >-
            The node can't keep up: its disk is full or slow, or its network is slow. It can't take over from another node until it
            catches up. Run `patronusctl node list` to see the lag. If it stays stuck, resync it from the other nodes with
            `patronusctl node reinit`.

      - alert: DiskFull
        expr: patronus_disk_full == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The disk on {{ $labels.instance }} is full
          description: >-
            The node is not accepting new log entries. If this happens on a majority of nodes, all writes are rejected. Free up space on
            the data disk; no restart is needed. Run `patronusctl status` to see which disks are full.

      - alert: DiskNearlyFull
        expr: patronus_disk_free_bytes < clamp_max(0.1 * patronus_disk_size_bytes, 10 * 2^30) unless patronus_disk_full == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk on {{ $labels.instance }} has {{ $value | humanize1024 }}B left
          description: >-
            Free up space on the data disk, or expand it, before the node stops accepting writes. Directories such as aside-1 contain
            old data and can be deleted. Run `patronusctl status` to see which disks are full.

      # Redis clients leave the last 32nd to others.
      - alert: QuotaFull
        expr: max(cluster_state_size_bytes / patronus_state_quota_bytes) > 31 / 32 or max(patronus_finding{code="quota_full"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The cluster's quota is exhausted; writes that need more space are rejected
          description: >-
            Delete unneeded keys or set a TTL on them. Run `patronusctl namespace list` to see usage by namespace, or
            `patronusctl config set quota_bytes SIZE` to raise the quota.

      - alert: QuotaNearlyFull
        expr: max(cluster_state_size_bytes / patronus_state_quota_bytes) > 0.9 <= 31 / 32
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The cluster is using {{ $value | humanizePercentage }} of its quota
          description: >-
            Delete unneeded keys or set a TTL on them. Run `patronusctl namespace list` to see usage by namespace, or
            `patronusctl config set quota_bytes SIZE` to raise the quota.

      - alert: MemoryNearlyFull
        expr: sum without (pool) (patronus_memory_pool_bytes) / patronus_memory_budget_bytes > 0.9
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its memory and may be killed"
          description: >-
            Run `patronusctl doctor` to find the largest memory pool. Give the node more memory or delete unneeded keys.

      # A namespace that evicts is always full. Only such a namespace has the counter.
      - alert: NamespaceNearlyFull
        expr: >-
          max by (name) (patronus_namespace_bytes / patronus_namespace_quota_bytes unless patronus_namespace_evicted_keys_total) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Namespace {{ $labels.name }} is using {{ $value | humanizePercentage }} of its quota
          description: >-
            Writes that exceed the quota are rejected. Delete unneeded keys or raise the quota; run `patronusctl doctor` for the exact
            command.

      - alert: ApplicationNearlyFull
        expr: >-
          max by (application) (patronus_application_bytes / patronus_application_quota_bytes and patronus_application_evicts == 0) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Application {{ $labels.application }} is using {{ $value | humanizePercentage }} of its quota
          description: >-
            Writes that exceed the quota are rejected. Delete unneeded keys or raise the quota; run `patronusctl doctor` for the exact
            command.

      - alert: LogLinesDropped
        expr: increase(patronus_log_lines_dropped_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is dropping log lines"
          description: >-
            The process reading the node's standard error has stalled, so log output is being lost. Restart the log collector. In the
            meantime, use `patronusctl doctor` and `patronusctl history` for diagnostics.

  - name: patronus-upkeep
    rules:
      - alert: CertificateExpires
        expr: patronus_cert_not_after_timestamp_seconds - time() < 21 * 86400
        labels: &soon
          severity: warning
        annotations: &certificate
          summary: A certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: >-
            Once the certificate ({{ $labels.cert }}) expires, clients and other nodes can't connect. Run `patronusctl node renew --now`
            on the node, or `patronusctl tls renew` if you issue certificates manually. The node reloads the files automatically.
      - alert: CertificateExpires
        expr: patronus_cert_not_after_timestamp_seconds - time() < 3 * 86400
        labels: &now
          severity: critical
        annotations: *certificate

      # HAProxy tells its nodes with the requests that it forwards, so after a renewal only some of them know the new time.
      - alert: BalancerCertificateExpires
        expr: max by (balancer) (patronus_balancer_cert_not_after_timestamp_seconds) - time() < 21 * 86400
        labels: *soon
        annotations: &balancer
          summary: The HAProxy certificate on {{ $labels.balancer }} expires in {{ $value | humanizeDuration }}
          description: >-
            Once it expires, clients can't connect. It should have been renewed automatically; run `systemctl status patronus-balancer`
            on the HAProxy host to see why it wasn't, and `patronusctl balancer renew --now` to renew it. Renew an externally issued
            certificate with its issuer.
      - alert: BalancerCertificateExpires
        expr: max by (balancer) (patronus_balancer_cert_not_after_timestamp_seconds) - time() < 3 * 86400
        labels: *now
        annotations: *balancer

      - alert: RevocationListExpires
        expr: patronus_crl_next_update_timestamp_seconds - time() < 21 * 86400
        labels: *soon
        annotations: &revocations
          summary: The certificate revocation list on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: >-
            Once it expires, HAProxy rejects all nodes. Sign a new list with `patronusctl tls crl` and copy it to every node. Then run
            `patronusctl balancer renew` on the HAProxy host.
      - alert: RevocationListExpires
        expr: patronus_crl_next_update_timestamp_seconds - time() < 3 * 86400
        labels: *now
        annotations: *revocations

      # Not a number, and silent, on a node with neither an archive nor Litestream's copies.
      - alert: BackupFails
        expr: patronus_backup_ok == 0 or (min_over_time(patronus_backup_ok[2m]) == 0 and changes(patronus_backup_ok[4m]) >= 3)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Backups on {{ $labels.instance }} are failing or lagging
          description: >-
            An archive or database backup is lagging, is unreachable or failed verification. If all nodes were lost now, writes could be
            lost too. Run `patronusctl backup status` to see the target and the cause. After fixing the problem, check the backups with
            `patronusctl backup verify`.

      # Every exporter of a schema reports its lag, also one that waits. Give each schema a job whose name begins like this.
      - alert: ExportLags
        expr: >-
          min by (job) (patronus_export_lag_seconds) > 30
          or max by (job) (up{job=~"patronus-export.*"}) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The PostgreSQL export {{ $labels.job }} is out of date
          description: >-
            PostgreSQL queries are returning stale rows. `patronusctl export postgres` is not running, or can't reach the cluster or the
            database. Run `journalctl -u patronus-export` on its host to find the cause. The export catches up automatically once the
            problem is fixed.
