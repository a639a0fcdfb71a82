# Three nodes on this machine, two HAProxys in front of them, and Litestream beside each node. In this directory:
#
#   docker compose up -d                                     builds the images, makes certificates and secrets, starts all
#   docker compose exec dashboard1 patronusctl init-admin --email me@example.org
#   docker cp patronus-dashboard-1:/etc/patronus/tls/ca.crt .       for clients: curl --cacert ca.crt https://localhost/health
#   docker compose --profile monitoring up -d                with Prometheus and Grafana
#   docker compose --profile postgres up -d                  with PostgreSQL under Patroni; it needs secrets, see
#                                                            deploy/docs/reference/compose.md
#   docker compose -f compose.yml -f fourth-node.yml up -d   with a fourth node
#   docker compose -f compose.yml -f replicas.yml up -d --scale replica=4      with four replicas
#
# Settings, from the environment or from a file .env beside this one:
#
#   PATRONUS_HOST             localhost        the name that clients use; HAProxy's certificate is made for it
#   PATRONUS_HTTPS            443              port, or address:port, of this machine for clients
#   PATRONUS_HTTPS2           127.0.0.1:10443  the same for the second HAProxy
#   PATRONUS_STATISTICS       127.0.0.1:8404   the same for the first one's statistics, which need no login
#   PATRONUS_PROMETHEUS       127.0.0.1:9090   and for Prometheus
#   PATRONUS_GRAFANA          127.0.0.1:3000   and for Grafana, where everybody may look and nobody can change anything
#   PATRONUS_POSTGRES         127.0.0.1:5432   and for PostgreSQL's primary
#   PATRONUS_EXPORT_NAMESPACES                 namespaces that are copied to PostgreSQL, separated by commas
#   PATRONUS_EXPORT_REPLACE                    after a restore: the id of the former cluster, whose rows are overwritten
#   PATRONUS_BACKUP_TARGETS   file:///backup   where the encrypted archive goes. That is a volume of this machine; another
#                                              place is safer
#   PATRONUS_LITESTREAM_TARGETS file:///backup where Litestream's copies of the database go, which are not encrypted
#
# Each up renews certificates that end within 90 days. Nodes notice, and the HAProxys are told:
# docker compose kill -s SIGUSR2 haproxy haproxy2
# To update without interruption, build, and then replace one node after the other, the next when patronusctl status is well:
# docker compose build; docker compose up -d --no-deps dashboard1
#
# Volumes and ports are sorted by the container's side. Otherwise docker-compose 1.29 takes them for changed when a second file is
# added, and replaces the containers.

# Images are built here and come from no registry. Each is built once, by the first service that has it.
x-node: &node
  image: localhost/patronus/dashboard
  command: [patronusd]
  depends_on: &certificates
    certificates:
      condition: service_completed_successfully
  restart: unless-stopped
  # A node that is told to stop gives leadership away, and finishes what its clients wait for.
  stop_grace_period: 40s
  logging: &logging
    driver: json-file
    options: {max-size: 50m, max-file: "4"}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # This memory serves a quota of up to 1194 MiB (docs/guides/size-the-machines.md).
  mem_limit: 2g

x-backup: &backup
  PATRONUS_BACKUP_TARGETS: ${PATRONUS_BACKUP_TARGETS:-file:///backup}
  LITESTREAM_ACCESS_KEY_ID:
  LITESTREAM_SECRET_ACCESS_KEY:
  LITESTREAM_AZURE_ACCOUNT_KEY:

x-settings: &settings
  # The nodes write the archive: it is encrypted with the cluster secret, which Litestream's containers don't have.
  <<: *backup
  PATRONUS_PEERS: dashboard1=dashboard1:7443,dashboard2=dashboard2:7443,dashboard3=dashboard3:7443
  PATRONUS_PEER_CA: /etc/patronus/tls/ca.crt
  PATRONUS_TLS_CRL: /etc/patronus/tls/ca.crl
  PATRONUS_CLUSTER_SECRET_FILE: /etc/patronus/tls/cluster-secret
  # HAProxy's address changes. Only containers of this project reach the nodes.
  PATRONUS_TRUSTED_PROXIES: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7
  # For the commands that the dashboard shows.
  PATRONUS_CTL_COMMAND: docker compose exec dashboard1 patronusctl

x-litestream: &litestream
  image: localhost/patronus/litestream
  depends_on:
    certificates:
      condition: service_completed_successfully
    litestream1:
      condition: service_started
  restart: unless-stopped
  logging: *logging
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    <<: *backup
    PATRONUS_BACKUP_TARGETS: ${PATRONUS_LITESTREAM_TARGETS:-file:///backup}

x-patroni: &patroni
  image: localhost/patronus/postgres
  profiles: [postgres]
  restart: unless-stopped
  # PostgreSQL writes a checkpoint when it stops.
  stop_grace_period: 60s
  logging: *logging
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:mode=1777"]
  environment:
    # Patroni takes the login from the environment only if the hosts are there too.
    PATRONI_ETCD3_HOSTS: dashboard1:8443,dashboard2:8443,dashboard3:8443
    PATRONI_ETCD3_USERNAME: patroni
    PATRONI_ETCD3_PASSWORD: ${PATRONUS_PATRONI_TOKEN:-}
    PATRONI_SUPERUSER_USERNAME: postgres
    PATRONI_SUPERUSER_PASSWORD: ${PATRONUS_POSTGRES_PASSWORD:-}
    PATRONI_REPLICATION_USERNAME: replicator
    PATRONI_REPLICATION_PASSWORD: ${PATRONUS_POSTGRES_PASSWORD:-}
    PATRONI_RESTAPI_USERNAME: patroni
    PATRONI_RESTAPI_PASSWORD: ${PATRONUS_POSTGRES_PASSWORD:-}
    EXPORT_PASSWORD: ${PATRONUS_EXPORT_PASSWORD:-}

services:
  # Makes what is missing, and ends. The authority's keys are in a volume that no other service has.
  certificates:
    image: localhost/patronus/dashboard
    build: &build
      context: ../..
      dockerfile: deploy/container/Containerfile
      target: patronus
    command:
      - patronusctl
      - tls
      - provision
      - --dir=/data/authority
      - --out=/etc/patronus/tls
      - --node=dashboard1,dashboard2,dashboard3
      - --host=${PATRONUS_HOST:-localhost}
      - --name=localhost,127.0.0.1
    volumes:
      - authority:/data
      - certificates:/etc/patronus/tls
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  dashboard1:
    <<: *node
    container_name: patronus-dashboard-1
    hostname: dashboard1
    environment:
      <<: *settings
      PATRONUS_TLS_CERT: /etc/patronus/tls/dashboard1.crt
      PATRONUS_TLS_KEY: /etc/patronus/tls/dashboard1.key
    volumes: ["backup:/backup", "dashboard1:/data", "certificates:/etc/patronus/tls:ro"]

  dashboard2:
    <<: *node
    container_name: patronus-dashboard-2
    hostname: dashboard2
    environment:
      <<: *settings
      PATRONUS_TLS_CERT: /etc/patronus/tls/dashboard2.crt
      PATRONUS_TLS_KEY: /etc/patronus/tls/dashboard2.key
    volumes: ["backup:/backup", "dashboard2:/data", "certificates:/etc/patronus/tls:ro"]

  dashboard3:
    <<: *node
    container_name: patronus-dashboard-3
    hostname: dashboard3
    environment:
      <<: *settings
      PATRONUS_TLS_CERT: /etc/patronus/tls/dashboard3.crt
      PATRONUS_TLS_KEY: /etc/patronus/tls/dashboard3.key
    volumes: ["backup:/backup", "dashboard3:/data", "certificates:/etc/patronus/tls:ro"]

  litestream1:
    <<: *litestream
    build:
      <<: *build
      target: litestream
    depends_on: *certificates
    volumes: ["backup:/backup", "dashboard1:/data"]

  litestream2:
    <<: *litestream
    volumes: ["backup:/backup", "dashboard2:/data"]

  litestream3:
    <<: *litestream
    volumes: ["backup:/backup", "dashboard3:/data"]

  haproxy: &haproxy
    image: haproxy:2.6
    command: [haproxy, -W, -f, /usr/local/etc/haproxy/haproxy.cfg]
    # The certificates' owner.
    user: "10001:10001"
    depends_on: *certificates
    restart: unless-stopped
    logging: *logging
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ports:
      - ${PATRONUS_STATISTICS:-127.0.0.1:8404}:8404
      - ${PATRONUS_HTTPS:-443}:8443
    environment:
      FRONT_BIND: ":8443"
      FRONT_STATS: ":8404"
      FRONT_CERT: /etc/patronus/tls/${PATRONUS_HOST:-localhost}.pem
      FRONT_CA: /etc/patronus/tls/ca.crt
      FRONT_CRL: /etc/patronus/tls/ca.crl
      # Nodes that are added later are found by their names.
      FRONT_NODE4: dashboard4:8443
      FRONT_NODE5: dashboard5:8443
      FRONT_NODE6: dashboard6:8443
      FRONT_NODE7: dashboard7:8443
      FRONT_REPLICAS_DNS: replica
      FRONT_LUA: /usr/local/etc/haproxy/login.lua
      FRONT_CONTROL: /dev/shm/control.sock
      FRONT_UPSTREAM_CA: "@system-ca"
    volumes:
      - certificates:/etc/patronus/tls:ro
      - ../haproxy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro
      - ../haproxy/login.lua:/usr/local/etc/haproxy/login.lua:ro

  haproxy2:
    <<: *haproxy
    ports: ["${PATRONUS_HTTPS2:-127.0.0.1:10443}:8443"]

  prometheus:
    image: prom/prometheus:v2.53.3
    profiles: [monitoring]
    depends_on: *certificates
    restart: unless-stopped
    logging: *logging
    # Its configuration expects the authority's certificate beside itself. Litestream's port also serves a debugger, so it stays
    # on loopback, and its job is left out.
    entrypoint: [/bin/sh, -ec]
    command:
      - >-
        cp /etc/prometheus/*.yml /etc/patronus/tls/ca.crt /tmp;
        sed -i '/job_name: patronus-litestream/,+2d' /tmp/prometheus.yml;
        sed -i 's/haproxy:8404/&, haproxy2:8404/' /tmp/prometheus.yml;
        exec prometheus --config.file=/tmp/prometheus.yml --storage.tsdb.path=/prometheus --storage.tsdb.retention.time=30d
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: [/tmp]
    ports: ["${PATRONUS_PROMETHEUS:-127.0.0.1:9090}:9090"]
    volumes:
      - certificates:/etc/patronus/tls:ro
      - ../prometheus:/etc/prometheus:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:11.6.0
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ports: ["${PATRONUS_GRAFANA:-127.0.0.1:3000}:3000"]
    environment:
      # Without logins there is no password that somebody would have to change first.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/provisioning/dashboards/patronus.json
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - grafana:/var/lib/grafana

  postgres1:
    <<: *patroni
    build: {context: postgres, dockerfile: Containerfile}
    depends_on: *certificates
    hostname: postgres1
    volumes: ["postgres1:/data", "certificates:/etc/patronus/tls:ro"]

  postgres2:
    <<: *patroni
    depends_on: [postgres1]
    hostname: postgres2
    volumes: ["postgres2:/data", "certificates:/etc/patronus/tls:ro"]

  # Applications connect to postgres:5432, and reach the primary.
  postgres:
    image: haproxy:2.6
    profiles: [postgres]
    command: [haproxy, -W, -f, /usr/local/etc/haproxy/postgres.cfg]
    user: "10001:10001"
    restart: unless-stopped
    # With the image's own signal, HAProxy would wait for all connections to end.
    stop_signal: SIGTERM
    logging: *logging
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ports: ["${PATRONUS_POSTGRES:-127.0.0.1:5432}:5432"]
    environment:
      FRONT_POSTGRES: ":5432"
    volumes: ["../haproxy/postgres.cfg:/usr/local/etc/haproxy/postgres.cfg:ro"]

  export:
    image: localhost/patronus/dashboard
    profiles: [postgres]
    command: [patronusctl, export, postgres, "postgres://patronus@postgres/patronus", --follow]
    depends_on: *certificates
    restart: unless-stopped
    logging: *logging
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    environment:
      PATRONUS_ENDPOINTS: dashboard1:8443,dashboard2:8443,dashboard3:8443
      PATRONUS_TOKEN: ${PATRONUS_EXPORT_TOKEN:-}
      PATRONUS_EXPORT_NAMESPACES: ${PATRONUS_EXPORT_NAMESPACES:-}
      PATRONUS_EXPORT_REPLACE: ${PATRONUS_EXPORT_REPLACE:-}
      PATRONUS_EXPORT_METRICS_ADDR: 0.0.0.0:9191
      PGPASSWORD: ${PATRONUS_EXPORT_PASSWORD:-}
    volumes: ["certificates:/etc/patronus/tls:ro"]

volumes:
  authority:
  certificates:
  dashboard1:
  dashboard2:
  dashboard3:
  backup:
  prometheus:
  grafana:
  postgres1:
  postgres2:
