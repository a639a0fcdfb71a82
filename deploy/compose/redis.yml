# Serves Redis clients through HAProxy, with TLS (../docs/reference/ports.md):
# docker compose -f compose.yml -f redis.yml up -d
#
#   PATRONUS_REDIS_PORT    6379              the port of this machine for them
#   PATRONUS_REDIS_PORT2   127.0.0.1:16379   port, or address:port, of the second HAProxy
x-node: &node
  environment:
    PATRONUS_REDIS_LISTENER: "on"
    PATRONUS_REDIS_URL: rediss://${PATRONUS_HOST:-localhost}:${PATRONUS_REDIS_PORT:-6379}

services:
  dashboard1: *node
  dashboard2: *node
  dashboard3: *node

  haproxy:
    ports: ["${PATRONUS_REDIS_PORT:-6379}:6379"]
    environment: &front
      FRONT_REDIS: ":6379 ssl crt /etc/patronus/tls/${PATRONUS_HOST:-localhost}.pem"

  haproxy2:
    ports: ["${PATRONUS_REDIS_PORT2:-127.0.0.1:16379}:6379"]
    environment: *front
