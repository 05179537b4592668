---
__load_balancer_settings: "{{ lookup('ansible.builtin.template', 'haproxy.cfg.j2') }}"
# The running process reports this description after it has loaded these settings.
__load_balancer_description: "kubeadm.ha {{ __load_balancer_settings | hash('sha256') }}"
__load_balancer_is_red_hat: >-
  {{ __load_balancer_installed.package_manager | default(load_balancer_package_manager) in ['dnf', 'dnf5', 'yum'] }}
# Only Debian's package creates the folder in /run.
__load_balancer_socket: "{{ '/var/lib' if __load_balancer_is_red_hat else '/run' }}/haproxy/admin.sock"
__load_balancer_readiness_socket: "{{ __load_balancer_socket | dirname }}/readiness.sock"
# The address for connections from this host.
__load_balancer_address: >-
  {{ {'*': '127.0.0.1', '::': '[::1]', '[::]': '[::1]'}[load_balancer_bind_address]
  | default('[' ~ load_balancer_bind_address ~ ']' if load_balancer_bind_address is match('[^[].*:')
  else load_balancer_bind_address) }}
# If nodes have their own proxies, only other clients come here.
__load_balancer_endpoint: >-
  {{ cluster_external_endpoint | default('', true) or ':6443' if cluster_load_balancer | default('', true) == 'local'
  else cluster_control_plane_endpoint }}
