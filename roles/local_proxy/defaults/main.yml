---
# BEGIN constants: make generate writes this
local_proxy_state: present
local_proxy_servers: []
local_proxy_package_manager: auto
local_proxy_packages:
  - haproxy
# END constants

local_proxy_endpoints: ["{{ lookup('kubeadm.ha.endpoint') if cluster_load_balancer | default('', true) == 'local' else '127.0.0.1:7445' }}"]
