---
image: docker.io/cloudnativelabs/kube-router:v2.11.1
imagePullSecrets: []
extraArgs: []
resources:
  requests: {cpu: 50m, memory: 64Mi}

# The preset takes these from the cluster.
ipv4: true
ipv6: false
serviceSubnets: [10.96.0.0/12]
nodePorts: 30000-32767
