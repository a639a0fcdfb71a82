# Names and passwords come from the environment: see start.sh and compose.yml.
scope: postgres

etcd3:
  protocol: https
  cacert: /etc/patronus/tls/ca.crt

restapi:
  listen: 0.0.0.0:8008

# Used once, for a new database. After that: patronictl edit-config.
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    # A commit waits for the replica while there is one, and only such a replica takes over. So a failover loses no commit.
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
  initdb: [data-checksums, {encoding: UTF8}, {locale: C.UTF-8}]
  post_bootstrap: psql --no-psqlrc --set ON_ERROR_STOP=1 --file /etc/patroni/create-database.sql

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /data/postgres
  bin_dir: /usr/lib/postgresql/15/bin
  # Otherwise a new replica waits minutes for the primary's next checkpoint.
  basebackup: [{checkpoint: fast}]
  pgpass: /tmp/pgpass
  parameters:
    unix_socket_directories: /tmp
  pg_hba:
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256
