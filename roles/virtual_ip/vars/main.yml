---
__virtual_ip_own: "{{ virtual_ip_hosts[inventory_hostname] }}"
__virtual_ip_peers: "{{ virtual_ip_hosts | dict2items | rejectattr('key', 'eq', inventory_hostname) | sort(attribute='key') }}"
__virtual_ip_template: "{{ lookup('ansible.builtin.template', 'keepalived.conf.j2') }}"
# At most 15 characters, the kernel's limit for names of processes. All users can read it, so it does not depend on the
# password.
__virtual_ip_process: "vrrp-{{ (__virtual_ip_template | hash('sha256'))[:10] }}"
__virtual_ip_settings: "{{ __virtual_ip_template | ansible.builtin.regex_replace('__PROCESS_NAME__', __virtual_ip_process) }}"
__virtual_ip_check: /usr/libexec/keepalived/check_haproxy
__virtual_ip_password_file: /etc/keepalived/authentication.conf
__virtual_ip_authentication: |
  authentication {
      auth_type PASS
      auth_pass {{ virtual_ip_password }}
  }
__virtual_ip_pod: "{{ lookup('ansible.builtin.template', 'kube-vip.yaml.j2') }}"
# If nodes have their own proxies, only other clients come here.
__virtual_ip_endpoint: >-
  {{ cluster_external_endpoint | default('', true) or ':6443' if cluster_load_balancer | default('', true) == 'local'
  else cluster_control_plane_endpoint }}
