apiVersion: v2
name: patronus
description: A replicated store for sessions, keys and locks with HTTP, Redis and etcd APIs
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.29.0-0"
