# A fourth node, while the others go on serving: docker compose -f compose.yml -f fourth-node.yml up -d
# HAProxy finds it by itself. For a fifth one copy this file, with 5 in place of each 4, up to seven nodes. To remove it:
# docker compose exec dashboard1 patronusctl node remove dashboard4 --allow-rejoin --yes
# Then, without this file: docker compose up -d --remove-orphans
# Its data does not come back: docker volume rm compose_dashboard4
x-backup: &backup
  PATRONUS_BACKUP_TARGETS: ${PATRONUS_BACKUP_TARGETS:-file:///backup}
  LITESTREAM_ACCESS_KEY_ID:
  LITESTREAM_SECRET_ACCESS_KEY:
  LITESTREAM_AZURE_ACCOUNT_KEY:

services:
  certificates4:
    image: localhost/patronus/dashboard
    command:
      - patronusctl
      - tls
      - provision
      - --dir=/data/authority
      - --out=/etc/patronus/tls
      - --node=dashboard4
      - --name=localhost,127.0.0.1
    depends_on:
      certificates:
        condition: service_completed_successfully
    volumes:
      - authority:/data
      - certificates:/etc/patronus/tls
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  dashboard4:
    image: localhost/patronus/dashboard
    command: [patronusd]
    container_name: patronus-dashboard-4
    hostname: dashboard4
    environment:
      <<: *backup
      # It joins these, and never begins a cluster of its own.
      PATRONUS_PEERS: dashboard1=dashboard1:7443,dashboard2=dashboard2:7443,dashboard3=dashboard3:7443
      PATRONUS_FOUNDING_NODES: "0"
      PATRONUS_PEER_CA: /etc/patronus/tls/ca.crt
      PATRONUS_TLS_CRL: /etc/patronus/tls/ca.crl
      PATRONUS_CLUSTER_SECRET_FILE: /etc/patronus/tls/cluster-secret
      PATRONUS_TRUSTED_PROXIES: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7
      PATRONUS_CTL_COMMAND: docker compose exec dashboard1 patronusctl
      PATRONUS_TLS_CERT: /etc/patronus/tls/dashboard4.crt
      PATRONUS_TLS_KEY: /etc/patronus/tls/dashboard4.key
    depends_on:
      certificates4:
        condition: service_completed_successfully
    volumes: ["backup:/backup", "dashboard4:/data", "certificates:/etc/patronus/tls:ro"]
    restart: unless-stopped
    logging:
      driver: json-file
      options: {max-size: 50m, max-file: "4"}
    stop_grace_period: 40s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 2g

  litestream4:
    image: localhost/patronus/litestream
    depends_on:
      litestream1:
        condition: service_started
    environment:
      <<: *backup
      PATRONUS_BACKUP_TARGETS: ${PATRONUS_LITESTREAM_TARGETS:-file:///backup}
    volumes: ["backup:/backup", "dashboard4:/data"]
    restart: unless-stopped
    logging:
      driver: json-file
      options: {max-size: 50m, max-file: "4"}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  dashboard4:
