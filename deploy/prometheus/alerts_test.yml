# promtool test rules alerts_test.yml
# One sample each minute. `1x9` is ten samples of 1, `_` a scrape that failed.
rule_files: [alerts.yml]
evaluation_interval: 30s

tests:
  - name: no leader
    interval: 1m
    input_series:
      - {series: 'cluster_is_leader{instance="a"}', values: 1x9 0x9}
      - {series: 'cluster_is_leader{instance="b"}', values: 0x19}
      - {series: 'patronus_has_leader{instance="b"}', values: 1x9 0x9}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterNoLeader"}'}
      - {eval_time: 10m, expr: 'ALERTS{alertname="ClusterNoLeader",alertstate="firing"}'}
      - eval_time: 10m30s
        expr: ALERTS{alertname="ClusterNoLeader",alertstate="firing"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterNoLeader",alertstate="firing",severity="critical"}', value: 1}

  - name: the leader can't be scraped, but the others follow it
    interval: 1m
    input_series:
      - {series: 'cluster_is_leader{instance="b"}', values: 0x19}
      - {series: 'patronus_has_leader{instance="b"}', values: 1x19}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ClusterNoLeader"}'}

  - name: no node can be scraped
    interval: 1m
    input_series:
      - {series: 'up{job="patronus",instance="a"}', values: 0x19}
    promql_expr_test:
      - eval_time: 5m
        expr: ALERTS{alertstate="firing",severity="critical"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterNoLeader",alertstate="firing",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="ClusterUnhealthy",alertstate="firing",severity="critical"}', value: 1}

  # A node that is cut off counts itself alone; the others know better.
  - name: three nodes, of which one is cut off, then two
    interval: 1m
    input_series:
      - {series: 'cluster_nodes_healthy{instance="a"}', values: 2x9 1x9}
      - {series: 'cluster_nodes_healthy{instance="b"}', values: 1x19}
      - {series: 'cluster_nodes_total{instance="a"}', values: 3x19}
      - {series: 'cluster_nodes_total{instance="b"}', values: 3x19}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterUnhealthy"}'}
      - eval_time: 11m
        expr: ALERTS{alertname="ClusterUnhealthy",alertstate="firing"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterUnhealthy",alertstate="firing",severity="critical"}', value: 1}

  - name: five nodes need three
    interval: 1m
    input_series:
      - {series: cluster_nodes_healthy, values: 3x9 2x9}
      - {series: cluster_nodes_total, values: 5x19}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterUnhealthy"}'}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="ClusterUnhealthy",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: seven nodes need four
    interval: 1m
    input_series:
      - {series: cluster_nodes_healthy, values: 4x9 3x9}
      - {series: cluster_nodes_total, values: 7x19}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterUnhealthy"}'}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="ClusterUnhealthy",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  # Two of five have been added and did not come yet: the cluster still has a majority of its voters. Later disks are full.
  - name: what nodes say about writes counts more than their number
    interval: 1m
    input_series:
      - {series: cluster_nodes_healthy, values: 2x19}
      - {series: cluster_nodes_total, values: 5x19}
      - {series: patronus_writes_served, values: 1x9 0x9}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterUnhealthy"}'}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="ClusterUnhealthy",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  # A leader that is cut off takes a moment to notice.
  - name: two leaders are wrong at once in the same term, and after a while in any
    interval: 1m
    input_series:
      - {series: 'cluster_is_leader{instance="a"}', values: 1x19}
      - {series: 'cluster_is_leader{instance="b"}', values: 1 1 0 0 0 0 1x13}
      - {series: 'cluster_is_leader{instance="c"}', values: 0x19}
      - {series: 'cluster_current_term{instance="a"}', values: 7x19}
      - {series: 'cluster_current_term{instance="b"}', values: 6x9 7x9}
      - {series: 'cluster_current_term{instance="c"}', values: 7x19}
    promql_expr_test:
      - {eval_time: 7m, expr: 'ALERTS{alertname="ClusterSplit",alertstate="firing"}'}
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterTwoLeaders"}'}
      - eval_time: 9m
        expr: ALERTS{alertname="ClusterSplit"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterSplit",alertstate="firing",severity="critical"}', value: 1}
      - eval_time: 10m
        expr: ALERTS{alertname="ClusterTwoLeaders"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterTwoLeaders",alertstate="firing",severity="critical",term="7"}', value: 1}

  # Seven nodes restarted one after the other, and later a failover every two minutes. A node that starts counts from 0.
  - name: frequent failovers
    interval: 1m
    input_series:
      - {series: 'cluster_failovers_total{instance="a"}', values: 40x9 41+1x6 47x43 48 48 49 49 50 50 51 51 52 52 53 53 54 54 55 55 56 56 57 57 58x9}
      - {series: 'cluster_failovers_total{instance="b"}', values: 40x9 41+1x6 47x43 48 48 49 49 50 50 51 51 52 52 53 53 54 54 55 55 56 56 57 57 58x9}
      - {series: 'cluster_failovers_total{instance="c"}', values: 40x9 0x50 1 1 2 2 3 3 4 4 5 5 6 6 7 7 8 8 9 9 10 10 11x9}
    promql_expr_test:
      - {eval_time: 36m30s, expr: 'ALERTS{alertname="HighFailoverRate"}'}
      - eval_time: 85m
        expr: ALERTS{alertname="HighFailoverRate",alertstate="firing"}
        exp_samples:
          - {labels: 'ALERTS{alertname="HighFailoverRate",alertstate="firing",severity="warning"}', value: 1}

  - name: one more failure stops writes
    interval: 1m
    input_series:
      - {series: 'patronus_failure_tolerance{instance="a"}', values: 1x9 0x19}
      - {series: 'patronus_failure_tolerance{instance="b"}', values: 0x29}
      - {series: 'patronus_writes_served{instance="a"}', values: 1x19 0x9}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ClusterNoSpare"}'}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="ClusterNoSpare",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      # Then it has happened, which is another alert.
      - {eval_time: 21m, expr: 'ALERTS{alertname="ClusterNoSpare"}'}

  - name: a finding alerts once, unless it has an alert of its own or its node has no leader
    interval: 1m
    input_series:
      - {series: 'patronus_has_leader{instance="a"}', values: 1x19}
      - {series: 'patronus_has_leader{instance="b"}', values: 1x19}
      - {series: 'patronus_has_leader{instance="c"}', values: 0x19}
      - {series: 'patronus_finding{instance="a",code="notification_failing",severity="warning"}', values: 1x9 stale}
      - {series: 'patronus_finding{instance="b",code="notification_failing",severity="warning"}', values: 1x9 stale}
      - {series: 'patronus_finding{instance="a",code="virtual_address_unheld",severity="critical"}', values: 1x9 stale}
      - {series: 'patronus_finding{instance="a",code="disk_full",severity="warning"}', values: 1x19}
      - {series: 'patronus_finding{instance="c",code="no_balancer",severity="critical"}', values: 1x19}
    promql_expr_test:
      - eval_time: 7m
        expr: ALERTS{alertname="Finding",alertstate="firing"}
        exp_samples:
          - {labels: 'ALERTS{alertname="Finding",alertstate="firing",code="notification_failing",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Finding",alertstate="firing",code="virtual_address_unheld",severity="critical"}', value: 1}
      - {eval_time: 15m, expr: 'ALERTS{alertname="Finding"}'}

  - name: one of two HAProxies refuses all nodes, then it is down
    interval: 1m
    input_series:
      - {series: 'up{job="patronus-haproxy",instance="h"}', values: 1x19 0x9}
      - {series: 'haproxy_backend_active_servers{job="patronus-haproxy",instance="h",proxy="patronus"}', values: 3x9 0x9 stale}
      - {series: 'up{job="patronus-haproxy",instance="works"}', values: 1x29}
      - {series: 'haproxy_backend_active_servers{job="patronus-haproxy",instance="works",proxy="patronus"}', values: 3x29}
      - {series: 'patronus_ready{instance="a"}', values: 1x29}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="BalancerHasNoNode"}'}
      - eval_time: 12m
        expr: ALERTS{alertname="BalancerHasNoNode"}
        exp_samples: &broken
          - {labels: 'ALERTS{alertname="BalancerHasNoNode",alertstate="firing",severity="critical",instance="h"}', value: 1}
      - {eval_time: 20m30s, expr: 'ALERTS{alertname="BalancerHasNoNode"}', exp_samples: *broken}
      - {eval_time: 25m, expr: 'ALERTS{alertname="BalancerHasNoNode"}', exp_samples: *broken}

  - name: without HAProxy nobody misses it
    interval: 1m
    input_series:
      - {series: 'patronus_ready{instance="a"}', values: 1x29}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="BalancerHasNoNode"}'}

  # The third node is cut off too, but doesn't lead.
  - name: the leader reaches no site
    interval: 1m
    input_series:
      - {series: 'cluster_is_leader{job="patronus",instance="a"}', values: 1x19}
      - {series: 'cluster_is_leader{job="patronus",instance="c"}', values: 0x19}
      - {series: 'patronus_probes_cut_off{job="patronus",instance="a"}', values: 0x4 1x14}
      - {series: 'patronus_probes_cut_off{job="patronus",instance="c"}', values: 1x19}
      - {series: 'patronus_probe_answers_total{job="patronus",instance="a"}', values: 0x19}
      - {series: 'patronus_probe_answers_total{job="patronus",instance="b"}', values: 100x19}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="LeaderReachesNoSite",alertstate="firing"}'}
      - eval_time: 11m
        expr: ALERTS{alertname="LeaderReachesNoSite"}
        exp_samples:
          - {labels: 'ALERTS{alertname="LeaderReachesNoSite",alertstate="firing",severity="warning",job="patronus",instance="a"}', value: 1}

  - name: sites without responders
    interval: 1m
    input_series:
      - {series: 'cluster_is_leader{job="patronus",instance="a"}', values: 1x19}
      - {series: 'patronus_probes_cut_off{job="patronus",instance="a"}', values: 1x19}
      - {series: 'patronus_probe_answers_total{job="patronus",instance="a"}', values: 0x19}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="LeaderReachesNoSite"}'}

  - name: nodes that are down, not ready, or impaired
    interval: 1m
    input_series:
      - {series: 'up{job="patronus",instance="a"}', values: 1x4 0x24}
      - {series: 'patronus_ready{job="patronus",instance="b"}', values: 1x4 0x24}
      - {series: 'patronus_ready{job="patronus",instance="c"}', values: 1x29}
      - {series: 'patronus_component_ok{job="patronus",instance="b",component="leader"}', values: 1x4 0x24}
      - {series: 'patronus_component_ok{job="patronus",instance="c",component="clock"}', values: 1x4 0x24}
      - {series: 'patronus_component_ok{job="patronus",instance="c",component="leader"}', values: 1x29}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname=~"Node.+",alertstate="firing"}'}
      - eval_time: 20m
        expr: ALERTS{alertname=~"Node.+"}
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown",alertstate="firing",severity="warning",job="patronus",instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="NodeNotReady",alertstate="firing",severity="warning",job="patronus",instance="b"}', value: 1}
          - {labels: 'ALERTS{alertname="NodeImpaired",alertstate="firing",severity="warning",job="patronus",instance="c",component="clock"}', value: 1}

  # What a follower believes about others does not count, nor does a node that is down.
  - name: a node that lags
    interval: 1m
    input_series:
      - {series: 'cluster_is_leader{job="patronus",instance="a:1"}', values: 1x19}
      - {series: 'cluster_is_leader{job="patronus",instance="b:1"}', values: 0x19}
      - {series: 'patronus_build_info{job="patronus",instance="a:1",node="a"}', values: 1x19}
      - {series: 'patronus_build_info{job="patronus",instance="b:1",node="b"}', values: 1x19}
      - {series: 'patronus_peer_lag_entries{job="patronus",instance="a:1",peer="b"}', values: 900x4 2000x14}
      - {series: 'patronus_peer_lag_entries{job="patronus",instance="a:1",peer="c"}', values: 5000x19}
      - {series: 'patronus_peer_lag_entries{job="patronus",instance="b:1",peer="a"}', values: 5000x19}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="NodeLags"}'}
      - eval_time: 12m
        expr: ALERTS{alertname="NodeLags"}
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeLags",alertstate="firing",severity="warning",peer="b"}', value: 1}

  # A tenth of a small disk, 10 GiB of a large one.
  - name: disks that fill up
    interval: 1m
    input_series:
      - {series: 'patronus_disk_size_bytes{instance="small"}', values: 10737418240x29}
      - {series: 'patronus_disk_free_bytes{instance="small"}', values: 1100000000x4 1000000000x24}
      - {series: 'patronus_disk_size_bytes{instance="large"}', values: 1099511627776x29}
      - {series: 'patronus_disk_free_bytes{instance="large"}', values: 11000000000x29}
      - {series: 'patronus_disk_size_bytes{instance="full"}', values: 10737418240x29}
      - {series: 'patronus_disk_free_bytes{instance="full"}', values: 1000000x29}
      - {series: 'patronus_disk_full{instance="full"}', values: 1x29}
    promql_expr_test:
      - eval_time: 20m
        expr: ALERTS{alertname=~"Disk.+"}
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskFull",alertstate="firing",severity="warning",instance="full"}', value: 1}
          - {labels: 'ALERTS{alertname="DiskNearlyFull",alertstate="firing",severity="warning",instance="small"}', value: 1}

  - name: the quota fills up
    interval: 1m
    input_series:
      - {series: 'patronus_state_quota_bytes{instance="a"}', values: 1000x39}
      - {series: 'cluster_state_size_bytes{instance="a"}', values: 890x14 910x14 980x9}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname=~"Quota.+"}'}
      - eval_time: 28m
        expr: ALERTS{alertname=~"Quota.+"}
        exp_samples:
          - {labels: 'ALERTS{alertname="QuotaNearlyFull",alertstate="firing",severity="warning"}', value: 1}
      - eval_time: 33m
        expr: ALERTS{alertname=~"Quota.+"}
        exp_samples:
          - {labels: 'ALERTS{alertname="QuotaFull",alertstate="firing",severity="critical"}', value: 1}

  - name: a node's memory fills up
    interval: 1m
    input_series:
      - {series: 'patronus_memory_budget_bytes{instance="a"}', values: 1000x19}
      - {series: 'patronus_memory_pool_bytes{instance="a",pool="data"}', values: 800x19}
      - {series: 'patronus_memory_pool_bytes{instance="a",pool="clients"}', values: 90x9 110x9}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MemoryNearlyFull"}'}
      - eval_time: 13m
        expr: ALERTS{alertname="MemoryNearlyFull"}
        exp_samples:
          - {labels: 'ALERTS{alertname="MemoryNearlyFull",alertstate="firing",severity="warning",instance="a"}', value: 1}

  - name: a namespace fills up, and a full cache is no problem
    interval: 1m
    input_series:
      - {series: 'patronus_namespace_quota_bytes{instance="a",name="shop"}', values: 1000x29}
      - {series: 'patronus_namespace_bytes{instance="a",name="shop"}', values: 890x14 910x14}
      - {series: 'patronus_namespace_quota_bytes{instance="a",name="cache"}', values: 1000x29}
      - {series: 'patronus_namespace_bytes{instance="a",name="cache"}', values: 999x29}
      - {series: 'patronus_namespace_evicted_keys_total{instance="a",name="cache"}', values: 0x29}
      - {series: 'patronus_namespace_bytes{instance="a",name="unlimited"}', values: 5000x29}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="NamespaceNearlyFull"}'}
      - eval_time: 22m
        expr: ALERTS{alertname="NamespaceNearlyFull"}
        exp_samples:
          - {labels: 'ALERTS{alertname="NamespaceNearlyFull",alertstate="firing",severity="warning",name="shop"}', value: 1}

  - name: an application fills up, and one that evicts is no problem
    interval: 1m
    input_series:
      - {series: 'patronus_application_quota_bytes{instance="a",application="shop"}', values: 1000x29}
      - {series: 'patronus_application_bytes{instance="a",application="shop"}', values: 890x14 910x14}
      - {series: 'patronus_application_evicts{instance="a",application="shop"}', values: 0x29}
      - {series: 'patronus_application_quota_bytes{instance="a",application="cache"}', values: 1000x29}
      - {series: 'patronus_application_bytes{instance="a",application="cache"}', values: 999x29}
      - {series: 'patronus_application_evicts{instance="a",application="cache"}', values: 1x29}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="ApplicationNearlyFull"}'}
      - eval_time: 22m
        expr: ALERTS{alertname="ApplicationNearlyFull"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ApplicationNearlyFull",alertstate="firing",severity="warning",application="shop"}', value: 1}

  - name: lines of a log are dropped, and the alert ends when none is any more
    interval: 1m
    input_series:
      - {series: 'patronus_log_lines_dropped_total{instance="a"}', values: 0x4 10x40}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="LogLinesDropped"}'}
      - {eval_time: 6m, expr: 'count(ALERTS{alertname="LogLinesDropped",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 25m, expr: 'ALERTS{alertname="LogLinesDropped"}'}

  # Time begins at 0 here: after ten minutes they last for 21 days, and for three.
  - name: certificates and lists of revoked ones expire
    interval: 1m
    input_series:
      - {series: 'patronus_cert_not_after_timestamp_seconds{instance="a",cert="peer"}', values: 1815000x19}
      - {series: 'patronus_cert_not_after_timestamp_seconds{instance="b",cert="peer"}', values: 259800x19}
      # The first balancer has renewed its certificate, and only one node has heard of it. The second one has not.
      - {series: 'patronus_balancer_cert_not_after_timestamp_seconds{instance="a",balancer="10.0.0.5"}', values: 259800x19}
      - {series: 'patronus_balancer_cert_not_after_timestamp_seconds{instance="b",balancer="10.0.0.5"}', values: 34300800x19}
      - {series: 'patronus_balancer_cert_not_after_timestamp_seconds{instance="b",balancer="10.0.0.6"}', values: 1815000x19}
      - {series: 'patronus_crl_next_update_timestamp_seconds{instance="a"}', values: 1815000x19}
      - {series: 'patronus_crl_next_update_timestamp_seconds{instance="b"}', values: 259800x19}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname=~".+Expires",instance="a"}'}
      - {eval_time: 9m, expr: 'ALERTS{alertname=~".+Expires",severity="critical"}'}
      - eval_time: 11m
        expr: ALERTS{alertname=~".+Expires",instance="a"}
        exp_samples:
          - {labels: 'ALERTS{alertname="CertificateExpires",alertstate="firing",severity="warning",instance="a",cert="peer"}', value: 1}
          - {labels: 'ALERTS{alertname="RevocationListExpires",alertstate="firing",severity="warning",instance="a"}', value: 1}
      - {eval_time: 9m, expr: 'ALERTS{alertname="BalancerCertificateExpires"}'}
      - eval_time: 11m
        expr: ALERTS{alertname="BalancerCertificateExpires"}
        exp_samples:
          - {labels: 'ALERTS{alertname="BalancerCertificateExpires",alertstate="firing",severity="warning",balancer="10.0.0.6"}', value: 1}
      - eval_time: 11m
        expr: ALERTS{alertname=~".+Expires",severity="critical"}
        exp_samples:
          - {labels: 'ALERTS{alertname="CertificateExpires",alertstate="firing",severity="critical",instance="b",cert="peer"}', value: 1}
          - {labels: 'ALERTS{alertname="RevocationListExpires",alertstate="firing",severity="critical",instance="b"}', value: 1}

  - name: a state that differs and heals, one that doesn't, and one without a majority
    interval: 1m
    input_series:
      - {series: 'patronus_state_diverged{instance="a"}', values: 0x4 1 0x20}
      - {series: 'patronus_state_diverged{instance="b"}', values: 0x9 1x15}
      - {series: 'patronus_state_disputed{instance="c"}', values: 0x19 1x5}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="StateDiverged"}'}
      - eval_time: 23m
        expr: ALERTS{alertname="StateDiverged"}
        exp_samples:
          - {labels: 'ALERTS{alertname="StateDiverged",alertstate="firing",severity="critical",instance="b"}', value: 1}
          - {labels: 'ALERTS{alertname="StateDiverged",alertstate="firing",severity="critical",instance="c"}', value: 1}

  - name: an old record of a state that differed, a node that is filled again, and a new record
    interval: 1m
    input_series:
      - {series: 'patronus_state_divergences{instance="a"}', values: 1x29 2x9}
      - {series: 'patronus_state_divergences{instance="b"}', values: 0x9 1x19 2x9}
      - {series: 'patronus_state_divergences{instance="c"}', values: 1x29 2x9}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="StateDiffered"}'}
      - eval_time: 35m
        expr: ALERTS{alertname="StateDiffered"}
        exp_samples:
          - {labels: 'ALERTS{alertname="StateDiffered",alertstate="firing",severity="warning"}', value: 1}

  - name: backups that fail, and none at all
    interval: 1m
    input_series:
      - {series: 'patronus_backup_ok{instance="a"}', values: 1x4 0x24}
      - {series: 'patronus_backup_ok{instance="b"}', values: NaN _x3 NaN _x3 NaN _x3 NaN _x3 NaN _x3 NaN}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="BackupFails",alertstate="firing"}'}
      - eval_time: 20m
        expr: ALERTS{alertname="BackupFails"}
        exp_samples:
          - {labels: 'ALERTS{alertname="BackupFails",alertstate="firing",severity="warning",instance="a"}', value: 1}
    alert_rule_test:
      - eval_time: 20m
        alertname: BackupFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Backups on a are failing or lagging
              description: >-
                An archive or database backup is lagging, is unreachable or failed verification. If all nodes were lost now, writes
                could be lost too. Run `patronusctl backup status` to see the target and the cause. After fixing the problem, check the
                backups with `patronusctl backup verify`.

  - name: exports of which one exporter is well, of which all lag, and of which none runs
    interval: 1m
    input_series:
      - {series: 'patronus_export_lag_seconds{job="patronus-export",instance="a"}', values: 1x20}
      - {series: 'patronus_export_lag_seconds{job="patronus-export",instance="b"}', values: 0+60x20}
      - {series: 'up{job="patronus-export",instance="a"}', values: 1x20}
      - {series: 'up{job="patronus-export",instance="c"}', values: 0x20}
      - {series: 'patronus_export_lag_seconds{job="patronus-export-slow",instance="a"}', values: 1x4 60+60x15}
      - {series: 'up{job="patronus-export-gone",instance="a"}', values: 1x4 0x15}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="ExportLags",alertstate="firing"}'}
      - eval_time: 15m
        expr: ALERTS{alertname="ExportLags"}
        exp_samples:
          - {labels: 'ALERTS{alertname="ExportLags",alertstate="firing",severity="warning",job="patronus-export-slow"}', value: 1}
          - {labels: 'ALERTS{alertname="ExportLags",alertstate="firing",severity="warning",job="patronus-export-gone"}', value: 1}

  - name: alarms of the network, once for all nodes that have a leader
    interval: 1m
    input_series:
      - {series: 'patronus_has_leader{job="patronus",instance="a"}', values: 1x9}
      - {series: 'patronus_has_leader{job="patronus",instance="b"}', values: 1x9}
      - {series: 'patronus_has_leader{job="patronus",instance="c"}', values: 0x9}
      - {series: 'patronus_alarm{job="patronus",instance="a",code="site_down",severity="critical",site="Bern",site_id="1"}', values: 2x9}
      - {series: 'patronus_alarm{job="patronus",instance="b",code="site_down",severity="critical",site="Bern",site_id="1"}', values: 2x9}
      - {series: 'patronus_alarm{job="patronus",instance="c",code="site_down",severity="critical",site="Oslo",site_id="2"}', values: 0x9}
      - {series: 'patronus_alarm{job="patronus",instance="a",code="line_down",severity="warning",site="Rome",site_id="3",line="lte"}', values: 0x9}
      - {series: 'patronus_alarm{job="patronus",instance="a",code="policy_no_path",severity="critical",policy="voice",policy_id="4"}', values: 1x9}
    promql_expr_test:
      - eval_time: 3m
        expr: count by (alertname, severity) (ALERTS{alertname=~"SiteDown|LineDown|PolicyWithoutPath",alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SiteDown",severity="critical"}', value: 1}
          - {labels: '{alertname="LineDown",severity="warning"}', value: 1}
          - {labels: '{alertname="PolicyWithoutPath",severity="critical"}', value: 1}
    alert_rule_test:
      - eval_time: 3m
        alertname: PolicyWithoutPath
        exp_alerts:
          - exp_labels: {code: policy_no_path, severity: critical, policy: voice, policy_id: "4"}
            exp_annotations:
              summary: Policy voice has no working path
              description: "For details, open #/policies/4 in the dashboard. Run `patronusctl alarm list` to see all alarms."

  - name: a silent agent
    interval: 1m
    input_series:
      - {series: 'patronus_has_leader{job="patronus",instance="a"}', values: 1x9}
      - {series: 'patronus_alarm{job="patronus",instance="a",code="agent_silent",severity="warning",site="Bern",site_id="1"}', values: 0x9}
    alert_rule_test:
      - {eval_time: 1m, alertname: SiteDoesNotFollow}
      - eval_time: 4m
        alertname: SiteDoesNotFollow
        exp_alerts:
          - exp_labels: {code: agent_silent, severity: warning, site: Bern, site_id: "1"}
            exp_annotations:
              summary: Site Bern has an offline agent
              description: >-
                Traffic may remain on a faulty uplink. Run `patronusctl alarm list` to find the cause, and check the agent log on the
                site's host for details.

  - name: a site that is down 30 s in every 90 fires once, and one that is down 30 s once doesn't
    interval: 15s
    input_series:
      - {series: 'patronus_has_leader{job="patronus",instance="a"}', values: 1x80}
      - series: 'patronus_alarm{job="patronus",instance="a",code="site_down",severity="critical",site="Bern",site_id="1"}'
        values: >-
          0 0 stale _ _ _ 0 0 stale _ _ _ 0 0 stale _ _ _ 0 0 stale _ _ _ 0 0 stale _ _ _
          0 0 stale _ _ _ 0 0 stale _ _ _ 0 0 stale _ _ _ 0 0 stale _ _ _ 0 0 stale _ _ _
      - series: 'patronus_alarm{job="patronus",instance="a",code="site_down",severity="critical",site="Oslo",site_id="2"}'
        values: 0 0 stale
    promql_expr_test:
      # At each evaluation from 2m30s on, without a gap.
      - eval_time: 15m
        expr: count_over_time(ALERTS{alertname="SiteDown",alertstate="firing"}[20m])
        exp_samples:
          - {labels: '{alertname="SiteDown",alertstate="firing",severity="critical",site="Bern",site_id="1"}', value: 26}
      - {eval_time: 16m, expr: 'ALERTS{alertname="SiteDown"}'}

  - name: the alert of a site that has failed once ends with its alarm
    interval: 15s
    input_series:
      - {series: 'patronus_has_leader{job="patronus",instance="a"}', values: 1x40}
      - series: 'patronus_alarm{job="patronus",instance="a",code="site_down",severity="critical",site="Bern",site_id="1"}'
        values: 0x11 stale
    promql_expr_test:
      - eval_time: 2m30s
        expr: count(ALERTS{alertname="SiteDown",alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
      - {eval_time: 3m, expr: 'ALERTS{alertname="SiteDown"}'}

  - name: a node or a backup that keeps failing, but not a node that is restarted twice
    interval: 30s
    input_series:
      - series: 'up{job="patronus",instance="a"}'
        values: &flaps 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 1x10
      - {series: 'patronus_ready{job="patronus",instance="b"}', values: *flaps}
      - {series: 'patronus_backup_ok{job="patronus",instance="b"}', values: *flaps}
      - {series: 'up{job="patronus",instance="c"}', values: 1 0 1 1 0 1x35}
    promql_expr_test:
      - eval_time: 14m
        expr: group by (alertname, instance) (count_over_time(ALERTS{alertname=~"Node.*|Backup.*",alertstate="firing"}[20m]))
        exp_samples:
          - {labels: '{alertname="NodeDown",instance="a"}', value: 1}
          - {labels: '{alertname="NodeNotReady",instance="b"}', value: 1}
          - {labels: '{alertname="BackupFails",instance="b"}', value: 1}
      - {eval_time: 16m, expr: 'ALERTS{alertname=~"Node.*|Backup.*"}'}

  - name: a load balancer is down only if no node hears it
    interval: 30s
    input_series:
      - {series: 'patronus_balancer_up{job="patronus",instance="a",balancer="dead"}', values: 0x20}
      - {series: 'patronus_balancer_up{job="patronus",instance="b",balancer="dead"}', values: 0x20}
      - {series: 'patronus_balancer_up{job="patronus",instance="a",balancer="far"}', values: 0x20}
      - {series: 'patronus_balancer_up{job="patronus",instance="b",balancer="far"}', values: 1x20}
    promql_expr_test:
      - eval_time: 6m
        expr: ALERTS{alertname="BalancerDown"}
        exp_samples:
          - {labels: 'ALERTS{alertname="BalancerDown",alertstate="firing",severity="warning",balancer="dead"}', value: 1}
