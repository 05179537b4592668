---
image: registry.k8s.io/dns/k8s-dns-node-cache:1.26.7
imagePullSecrets: []
resources:
  requests: {cpu: 25m, memory: 32Mi}

# The preset takes these from the cluster. The first address is one that only the cache has.
addresses: [169.254.20.10, 10.96.0.10]
domain: cluster.local
