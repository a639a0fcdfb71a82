#!/bin/sh
# Starts Patroni under the container's host name.
set -eu

advice="is not set in .env; see PostgreSQL in deploy/docs/reference/compose.md"
: "${PATRONI_ETCD3_PASSWORD:?PATRONUS_PATRONI_TOKEN $advice}"
: "${PATRONI_SUPERUSER_PASSWORD:?PATRONUS_POSTGRES_PASSWORD $advice}"
: "${EXPORT_PASSWORD:?PATRONUS_EXPORT_PASSWORD $advice}"

PATRONI_NAME=$(uname -n)
export PATRONI_NAME
export PATRONI_RESTAPI_CONNECT_ADDRESS="$PATRONI_NAME:8008" PATRONI_POSTGRESQL_CONNECT_ADDRESS="$PATRONI_NAME:5432"
exec patroni /etc/patroni/patroni.yml
