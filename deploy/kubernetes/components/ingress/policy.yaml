# `make manifests` writes this file from the chart in deploy/helm/patronus.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dashboard
spec:
  ingress:
    - ports:
        - port: https
          protocol: TCP
        - port: direct
          protocol: TCP
      from:
        # Any other pod could claim to be any client, which counts for wrong passwords. So only the namespace of the Ingress's
        # controller is named here, and that of Prometheus if it runs in this cluster.
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: haproxy-controller
        # patronusctl in a pod asks the other nodes.
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: patronus
              app.kubernetes.io/component: dashboard
    - ports:
        - port: peers
          protocol: TCP
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: patronus
              app.kubernetes.io/component: dashboard
