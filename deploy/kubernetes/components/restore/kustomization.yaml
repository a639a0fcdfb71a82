# Restores a lost cluster from its archive when the pods start. The Secret dashboard-backup says what to restore.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: restore.yaml
