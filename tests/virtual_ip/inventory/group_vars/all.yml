---
cluster_control_plane_endpoint: 10.210.0.10:6443
cluster_virtual_ip: 10.210.0.10
cluster_network_policy: false # the lab has no image of kube-router
# Where the stand-ins listen, so that cp1's own ports stay free.
load_balancer_backend_port: 7443
