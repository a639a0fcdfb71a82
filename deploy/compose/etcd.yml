# Serves etcd's gRPC clients through HAProxy (../docs/reference/ports.md):
# docker compose -f compose.yml -f etcd.yml up -d
#
#   PATRONUS_ETCD_PORT    2379    the port of this machine for them
#   PATRONUS_ETCD_PORT2   12379   that of the second HAProxy
#
# It is for clients on this machine: their TLS ends at the nodes, whose certificates have no public name. Containers of
# the project connect to dashboard1:2379, dashboard2:2379 and dashboard3:2379.
x-node: &node
  environment:
    PATRONUS_ETCD_LISTENER: "on"
    PATRONUS_ETCD_URL: https://127.0.0.1:${PATRONUS_ETCD_PORT:-2379}

services:
  dashboard1: *node
  dashboard2: *node
  dashboard3: *node

  haproxy:
    ports: ["127.0.0.1:${PATRONUS_ETCD_PORT:-2379}:2379"]
    environment: &front
      FRONT_ETCD: ":2379"

  haproxy2:
    ports: ["127.0.0.1:${PATRONUS_ETCD_PORT2:-12379}:2379"]
    environment: *front
