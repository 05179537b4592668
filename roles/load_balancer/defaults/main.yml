---
# BEGIN constants: make generate writes this
load_balancer_package_manager: auto
load_balancer_packages:
  - haproxy
load_balancer_backends: {}
load_balancer_backend_port: 6443
load_balancer_idle_timeout: 24h
load_balancer_max_connections: 8000
# END constants

load_balancer_bind_address: >-
  {{ cluster_load_balancer_bind_address
  | default((__load_balancer_endpoint.startswith('[') or ':' in cluster_virtual_ip | default('', true)
  or cluster_service_subnet | default('', true) is match('[^,]*:')) | ternary('::', '*'), true) }}
load_balancer_port: "{{ cluster_load_balancer_port | default(__load_balancer_endpoint.split(':')[-1], true) | int }}"
load_balancer_monitor_port: >-
  {{ (cluster_virtual_ip | default('', true) != '' and cluster_virtual_ip_provider | default('keepalived', true) == 'keepalived')
  | ternary(cluster_load_balancer_monitor_port | default(8405, true) | int, 0) }}
load_balancer_transparent: >-
  {{ (cluster_virtual_ip | default('', true)).split('/')[0] == load_balancer_bind_address }}
load_balancer_probe: >-
  {{ load_balancer_transparent | bool
  | ternary('127.0.0.1:' ~ load_balancer_monitor_port, __load_balancer_address ~ ':' ~ load_balancer_port) }}
