# Replicas, which serve clients and never vote (../docs/reference/replicas.md). Any number from 0 to 64, while the others go
# on serving:
# docker compose -f compose.yml -f replicas.yml up -d --scale replica=4
# HAProxy finds them by the name of their service.
services:
  replica-certificate:
    image: localhost/patronus/dashboard
    command:
      - patronusctl
      - tls
      - provision
      - --dir=/data/authority
      - --out=/etc/patronus/tls
      - --replicas=replica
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

  # Each one's id is its container's host name.
  replica:
    image: localhost/patronus/dashboard
    command: [patronusd]
    environment:
      PATRONUS_ROLE: replica
      # Name every voter: only the leader admits a replica.
      PATRONUS_PEERS: dashboard1=dashboard1:7443,dashboard2=dashboard2:7443,dashboard3=dashboard3:7443
      PATRONUS_PEER_CA: /etc/patronus/tls/ca.crt
      PATRONUS_TLS_CRL: /etc/patronus/tls/ca.crl
      PATRONUS_CLUSTER_SECRET_FILE: /etc/patronus/tls/cluster-secret
      PATRONUS_TRUSTED_PROXIES: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7
      PATRONUS_CTL_COMMAND: docker compose exec dashboard1 patronusctl
      PATRONUS_TLS_CERT: /etc/patronus/tls/replicas.crt
      PATRONUS_TLS_KEY: /etc/patronus/tls/replicas.key
    depends_on:
      replica-certificate:
        condition: service_completed_successfully
    # A volume without a name: nothing in it is needed again.
    volumes: ["/data", "certificates:/etc/patronus/tls:ro"]
    restart: unless-stopped
    logging:
      driver: json-file
      options: {max-size: 50m, max-file: "4"}
    stop_grace_period: 40s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 2g
