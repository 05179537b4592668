---
cluster_control_plane_endpoint: 10.210.0.21:6443
cluster_virtual_ip: ""
