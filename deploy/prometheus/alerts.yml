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
            No node that Prometheus reaches leads or knows a leader, so nobody can write or log in. Start the nodes that are
            down. `patronusctl doctor` says what is missing; if a majority is lost for good, use `patronusctl node recover`.

      # Nodes of versions without patronus_writes_served are judged by the majority of all nodes.
      - alert: ClusterUnhealthy
        expr: |
          max(cluster_nodes_healthy or vector(0)) < 2
            or max(patronus_writes_served or cluster_nodes_healthy > bool cluster_nodes_total / 2) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Fewer healthy nodes than the cluster needs
          description: >-
            Fewer than two nodes are healthy, or no majority of them can accept writes: they are down, cut off from each other,
            or their disks are full. `patronusctl status` shows which ones, `patronusctl doctor` what to do.

      # A node can lead a term only with the votes of a majority, so two leaders of one term are never legitimate.
      - alert: ClusterTwoLeaders
        expr: count_values("term", cluster_current_term and cluster_is_leader == 1) > 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes lead in term {{ $labels.term }}"
          description: >-
            These nodes belong to different clusters and accept different data. `patronusctl doctor` with an --endpoint for each
            node names the clusters. Stop the nodes of the wrong one, and let them join with empty data directories.

      # Clusters that parted seldom count the same terms. A leader that was cut off says that it leads for at most an election
      # timeout longer, which is a minute at most.
      - alert: ClusterSplit
        expr: sum(cluster_is_leader) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes lead"
          description: >-
            These nodes belong to different clusters and accept different data. `patronusctl doctor` with an --endpoint for each
            node names the clusters. Stop the nodes of the wrong one, and let them join with empty data directories.

      # A node that is rebuilt by itself differs for some seconds only.
      - alert: StateDiverged
        expr: patronus_state_diverged == 1 or patronus_state_disputed == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The state of {{ $labels.instance }} differs from that of other nodes
          description: >-
            A program is faulty or a data directory was changed, and that doesn't heal by itself. `patronusctl doctor` says what
            to do.

      # One node alone may count more: when it is filled again it sees old records come by.
      - alert: StateDiffered
        expr: quantile(0.5, delta(patronus_state_divergences[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: The state of a node has differed from that of the others within the last hour
          description: >-
            `patronusctl history` names the node. If it was rebuilt, its data is kept in a directory named aside-1 or the like.
            Check the memory and the disk of its machine.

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
            Leadership moved {{ $value | humanize }} times in half an hour, and writes wait each time. `patronusctl history` shows
            the causes: a process that crashes, a network that loses packets, or slow disks.

      - alert: ClusterNoSpare
        expr: max(patronus_failure_tolerance) == 0 and max(patronus_writes_served) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The next node that fails stops writes
          description: >-
            The cluster works, but only just with a majority. `patronusctl status` shows the node that is missing; start it, or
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
          summary: Nodes are ready, but HAProxy at {{ $labels.instance }} sends them no clients
          description: >-
            It is down, or it refuses all nodes. If its log says that certificates can't be verified, its copy of ca.crl has
            expired: sign a new one with `patronusctl tls crl`, copy it there and reload HAProxy.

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
          summary: "{{ $labels.instance }} leads, but reaches no site"
          description: >-
            The status of sites and paths is no longer updated, and policies keep their paths. Check this node's network: it needs
            UDP to the sites. If other nodes reach them, use `patronusctl leader transfer` meanwhile.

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
            Check its power, router and probe responder. The dashboard shows it at #/sites/{{ $labels.site_id }}, and so does
            `patronusctl site show {{ $labels.site_id }}`.
      - alert: LineDown
        expr: max by (site, site_id, line, severity) (cause:patronus_alarm:lasting{code="line_down"})
        for: 1m
        annotations:
          summary: "The {{ $labels.line }} line of site {{ $labels.site }} is down; policies without a path: {{ $value }}"
          description: >-
            Check its modem and provider. The dashboard shows it at #/sites/{{ $labels.site_id }}, and so does
            `patronusctl site show {{ $labels.site_id }}`.
      - alert: PolicyWithoutPath
        expr: |
          max by (code, site, site_id, policy, policy_id, severity) (
            cause:patronus_alarm:lasting{code=~"policy_no_path|policy_outside_limits"})
        for: 2m
        annotations:
          summary: >-
            {{ if $labels.policy }}Policy {{ $labels.policy }} has{{ else }}{{ $value }} policies through site {{ $labels.site }} have{{ end }}
            no {{ if eq $labels.code "policy_no_path" }}working path{{ else }}path within the limits{{ end }}
          description: >-
            The dashboard shows why at {{ if $labels.policy }}#/policies/{{ $labels.policy_id }}{{ else }}#/sites/{{ $labels.site_id }}{{ end }}.
            `patronusctl alarm list` lists all alarms.
      - alert: SiteDoesNotFollow
        expr: max by (code, site, site_id) (cause:patronus_alarm:lasting{code=~"agent_silent|route_differs"})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ if $labels.site }}Site {{ $labels.site }} has{{ else }}Many sites have{{ end }}
            {{ if eq $labels.code "agent_silent" }}a silent agent{{ else }}routes that differ from the selected paths{{ end }}
          description: >-
            Traffic may stay on a bad line. `patronusctl alarm list` names the cause, and the agent's log on the site's machine has the details.

  # Everything else that `patronusctl doctor` finds. The codes that are left out have alerts of their own, which also work with
  # nodes of release 0.3.0. A node without a leader has only its own view, so it doesn't count.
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
            `patronusctl doctor` names the machine and the command that helps.

  - name: patronus-nodes
    rules:
      # Like an alarm, a failure that keeps coming back counts as one.
      - alert: NodeDown
        expr: up{job="patronus"} == 0 or (min_over_time(up{job="patronus"}[2m]) == 0 and changes(up{job="patronus"}[4m]) >= 3)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: >-
            The process or its machine is down, or Prometheus can't reach it. Start it. `patronusctl node list` shows whether the
            other nodes hear it; if it never comes back, use `patronusctl node remove`.

      - alert: BalancerDown
        expr: max by (balancer) (patronus_balancer_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Load balancer {{ $labels.balancer }} doesn't work
          description: >-
            Its machine, its HAProxy or its agent is down; `patronusctl balancer list` shows which. If it never comes back, use
            `patronusctl balancer remove`.

      - alert: NodeNotReady
        expr: patronus_ready == 0 or (min_over_time(patronus_ready[2m]) == 0 and changes(patronus_ready[4m]) >= 3)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: >-
            Balancers send it no new clients. `patronusctl doctor` gives the reason. If it was drained and forgotten, use
            `patronusctl node undrain`.

      - alert: NodeImpaired
        expr: patronus_component_ok == 0 and on (job, instance) patronus_ready == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} serves clients, but its component {{ $labels.component }} fails"
          description: >-
            `patronusctl doctor` gives the reason. clock: the machine's time is wrong, set it with chrony or systemd-timesyncd;
            database: the dashboard's database is behind; clients: connections or memory for them are used up.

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
            It doesn't keep up: its disk is full or slow, or its network is. Until it has caught up it can't replace another node.
            `patronusctl node list` shows the lag. If it stays stuck, refill it from the others with `patronusctl node reinit`.

      - alert: DiskFull
        expr: patronus_disk_full == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: >-
            The node takes no more entries; once this is so on a majority, all writes are refused. Make room on the disk of its data
            directory, nothing has to be restarted. `patronusctl status` shows whose disks are full.

      - alert: DiskNearlyFull
        expr: patronus_disk_free_bytes < clamp_max(0.1 * patronus_disk_size_bytes, 10 * 2^30) unless patronus_disk_full == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left
          description: >-
            Make room on the disk of the data directory, or enlarge it, before the node can't take writes. Directories named
            aside-1 and so on hold old data that may be removed. `patronusctl status` shows full disks.

      # Redis clients leave the last 32nd to others.
      - alert: QuotaFull
        expr: max(cluster_state_size_bytes / patronus_state_quota_bytes) > 31 / 32
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The state has used up its quota, so writes that need more room are refused
          description: >-
            Delete keys that aren't needed, or give them a time to live. `patronusctl namespace list` shows who takes the space, and
            `patronusctl config set quota_bytes SIZE` raises the quota.

      - alert: QuotaNearlyFull
        expr: max(cluster_state_size_bytes / patronus_state_quota_bytes) > 0.9 <= 31 / 32
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The state takes {{ $value | humanizePercentage }} of its quota
          description: >-
            Delete keys that aren't needed, or give them a time to live. `patronusctl namespace list` shows who takes the space, and
            `patronusctl config set quota_bytes SIZE` raises the quota.

      - alert: MemoryNearlyFull
        expr: sum without (pool) (patronus_memory_pool_bytes) / patronus_memory_budget_bytes > 0.9
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory, and may be killed"
          description: >-
            `patronusctl doctor` names the largest pool. Give the node more memory, or delete keys that aren't needed.

      # A namespace that evicts is always full. Only such a namespace has the counter.
      - alert: NamespaceNearlyFull
        expr: >-
          max by (name) (patronus_namespace_bytes / patronus_namespace_quota_bytes unless patronus_namespace_evicted_keys_total) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The namespace {{ $labels.name }} takes {{ $value | humanizePercentage }} of its quota
          description: >-
            Writes beyond its quota are refused. Delete keys that aren't needed, or raise the quota: `patronusctl doctor` has the command.

      - alert: ApplicationNearlyFull
        expr: >-
          max by (application) (patronus_application_bytes / patronus_application_quota_bytes and patronus_application_evicts == 0) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The application {{ $labels.application }} takes {{ $value | humanizePercentage }} of its quota
          description: >-
            Writes beyond its quota are refused. Delete keys that aren't needed, or raise the quota: `patronusctl doctor` has the command.

      - alert: LogLinesDropped
        expr: increase(patronus_log_lines_dropped_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} drops lines of its log"
          description: >-
            Whatever reads its standard error has stopped, so the log will be missing when you need it. Restart the log collector.
            Meanwhile `patronusctl doctor` and `patronusctl history` tell what happens.

  - name: patronus-upkeep
    rules:
      - alert: CertificateExpires
        expr: patronus_cert_not_after_timestamp_seconds - time() < 21 * 86400
        labels: &soon
          severity: warning
        annotations: &certificate
          summary: A certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}
          description: >-
            After that neither clients nor other nodes connect to it ({{ $labels.cert }}). Run `patronusctl node renew --now` there, or
            `patronusctl tls renew` if you make certificates by hand; the node reads new files by itself.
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
          summary: The certificate of HAProxy at {{ $labels.balancer }} ends in {{ $value | humanizeDuration }}
          description: >-
            After that no client connects. A timer should have renewed it: `systemctl status patronus-balancer` on HAProxy's
            machine says why not. `patronusctl balancer renew --now` renews it. A certificate from elsewhere is renewed there.
      - alert: BalancerCertificateExpires
        expr: max by (balancer) (patronus_balancer_cert_not_after_timestamp_seconds) - time() < 3 * 86400
        labels: *now
        annotations: *balancer

      - alert: RevocationListExpires
        expr: patronus_crl_next_update_timestamp_seconds - time() < 21 * 86400
        labels: *soon
        annotations: &revocations
          summary: The list of revoked certificates on {{ $labels.instance }} ends in {{ $value | humanizeDuration }}
          description: >-
            After that HAProxy refuses all nodes. Sign a new list with `patronusctl tls crl` and copy it to every node. Then run
            `patronusctl balancer renew` on HAProxy's machine.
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
          summary: The backups of {{ $labels.instance }} fail or lag
          description: >-
            An archive or a copy of the database is behind, can't be reached, or has failed its verification. If all nodes were lost
            now, writes could be missing. `patronusctl backup status` names the target and the cause; `patronusctl backup verify`
            checks the backups after it is fixed.

      # Every exporter of a schema reports its lag, also one that waits. Give each schema a job whose name begins like this.
      - alert: ExportLags
        expr: >-
          min by (job) (patronus_export_lag_seconds) > 30
          or max by (job) (up{job=~"patronus-export.*"}) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The copy in PostgreSQL of {{ $labels.job }} is not kept up to date
          description: >-
            Queries there return old rows. `patronusctl export postgres` doesn't run, or it can't reach the cluster or the database.
            `journalctl -u patronus-export` on its machine names the cause. It catches up by itself once that is fixed.
