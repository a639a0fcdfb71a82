# Litestream's copies: `patronusctl backup run` beside each node. The Secret dashboard-backup says where to, and the
# nodes archive there too.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
images:
  - name: litestream/litestream
    newTag: 0.3.13 # the version that patronusctl works with
patches:
  - path: backup.yaml
