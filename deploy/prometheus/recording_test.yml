# promtool test rules recording_test.yml
rule_files: [recording.yml]
evaluation_interval: 1m

tests:
  # The first node leads for an hour, then for half an hour nobody answers.
  - name: the share of time in which the cluster serves
    interval: 1m
    input_series:
      - {series: 'patronus_has_leader{instance="a"}', values: 1x59 stale}
      - {series: 'patronus_writes_served{instance="a"}', values: 1x59 stale}
      - {series: 'patronus_ready{instance="a"}', values: 0x59 stale}
      - {series: 'patronus_ready{instance="b"}', values: 1x59 stale}
    promql_expr_test:
      - {eval_time: 59m, expr: 'cluster:patronus_has_leader:max', exp_samples: [{labels: 'cluster:patronus_has_leader:max', value: 1}]}
      - {eval_time: 70m, expr: 'cluster:patronus_has_leader:max', exp_samples: [{labels: 'cluster:patronus_has_leader:max', value: 0}]}
      - {eval_time: 119m, expr: 'round(cluster:patronus_has_leader:avg1d, 0.001)', exp_samples: [{labels: '{}', value: 0.5}]}
      - {eval_time: 119m, expr: 'round(cluster:patronus_writes_served:avg1d, 0.001)', exp_samples: [{labels: '{}', value: 0.5}]}
      - {eval_time: 119m, expr: 'round(cluster:patronus_reads_served:avg1d, 0.001)', exp_samples: [{labels: '{}', value: 0.5}]}

  - name: the share of requests that failed, by route
    interval: 1m
    input_series:
      - {series: 'patronus_http_request_duration_seconds_count{route="/a",code="200"}', values: 0+90x20}
      - {series: 'patronus_http_request_duration_seconds_count{route="/a",code="503"}', values: 0+10x20}
      - {series: 'patronus_http_request_duration_seconds_count{route="/b",code="404"}', values: 0+10x20}
      - {series: 'patronus_http_request_duration_seconds_count{route="/idle",code="200"}', values: 10x20}
      - {series: 'patronus_http_request_duration_seconds_count{route="/health/ready",code="503"}', values: 0+10x20}
    promql_expr_test:
      - eval_time: 10m
        # Rounded: the last digit depends on the version of Prometheus.
        expr: round(route:patronus_http_errors:ratio_rate5m, 0.001)
        exp_samples:
          - {labels: '{route="/a"}', value: 0.1}
          - {labels: '{route="/b"}', value: 0}
