---
# BEGIN constants: make generate writes this
virtual_ip_package_manager: auto
virtual_ip_packages:
  - keepalived
virtual_ip_advert_seconds: 0.5
virtual_ip_image: ghcr.io/kube-vip/kube-vip:v1.2.3
virtual_ip_kubeconfig: /etc/kubernetes/admin.conf
# END constants

virtual_ip_password: "{{ cluster_virtual_ip_password | default('', true) }}"
virtual_ip_monitor_port: "{{ cluster_load_balancer_monitor_port | default(8405, true) | int }}"
virtual_ip_port: "{{ cluster_load_balancer_port | default(__virtual_ip_endpoint.split(':')[-1], true) | int }}"
