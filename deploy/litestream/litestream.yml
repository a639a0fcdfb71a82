# For Litestream's own image beside a node, in place of patronusctl backup run, which deploy/compose has: then
# PATRONUS_CLUSTER_ID and PATRONUS_NODE_ID are set in the environment, and the keys need patronusctl backup set. Made by
#   patronusctl render litestream --db /data/dashboard.db --targets 'file:///backup,s3://patronus-backups/patronus?region=us-east-1&retention=720h'

# Litestream 0.3.13 (litestream/litestream:0.3.13), made by patronusctl render litestream.
# Secrets are not in here: LITESTREAM_ACCESS_KEY_ID and LITESTREAM_SECRET_ACCESS_KEY (S3),
# LITESTREAM_AZURE_ACCOUNT_KEY (Azure), GOOGLE_APPLICATION_CREDENTIALS (GCS).
addr: "127.0.0.1:9190"
dbs:
  - path: "/data/dashboard.db"
    replicas:
      - name: "file"
        type: file
        path: "/backup/${PATRONUS_CLUSTER_ID}/${PATRONUS_NODE_ID}"
        retention: 108000s
        snapshot-interval: 21600s
        sync-interval: 1s
      - name: "s3"
        type: s3
        bucket: "patronus-backups"
        path: "patronus/${PATRONUS_CLUSTER_ID}/${PATRONUS_NODE_ID}"
        region: "us-east-1"
        retention: 2613600s
        snapshot-interval: 21600s
        sync-interval: 1s
