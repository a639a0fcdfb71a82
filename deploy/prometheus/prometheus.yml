# Prometheus 2.42 or later. Copy this directory to /etc/prometheus, put the cluster's ca.crt beside this file, and write
# your own machines where dashboard1 to dashboard3 stand. The rules know the jobs by the names that they have here.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml
  - recording.yml

# Without an Alertmanager alerts are only on Prometheus's own page.
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: [alertmanager:9093]

scrape_configs:
  - job_name: patronus
    scheme: https
    tls_config:
      ca_file: ca.crt
    static_configs:
      - targets: [dashboard1:8443, dashboard2:8443, dashboard3:8443]
    # Where the nodes are behind one name (PATRONUS_PEERS=dns:...), use this instead of static_configs. Targets are then
    # addresses, which certificates don't hold: give all nodes one name (patronusctl tls issue --name) and add it to
    # tls_config as server_name.
    # dns_sd_configs:
    #   - names: [patronus]
    #     type: A
    #     port: 8443

  # HAProxy's statistics listen on loopback unless FRONT_STATS names a private address.
  - job_name: patronus-haproxy
    static_configs:
      - targets: [haproxy:8404]

  # Litestream's metrics listen on loopback unless PATRONUS_BACKUP_METRICS_ADDR names a private address. The alert about
  # backups does not need them: each node reports the archives and its own copies. Without Litestream, remove this job.
  - job_name: patronus-litestream
    static_configs:
      - targets: [dashboard1:9190, dashboard2:9190, dashboard3:9190]

  # Exporters to PostgreSQL, at their PATRONUS_EXPORT_METRICS_ADDR.
  # - job_name: patronus-export
  #   static_configs:
  #     - targets: [dashboard1:9191, dashboard2:9191]
