---
# BEGIN constants: make generate writes this
certificates_days: 30
certificates_renew: false
certificates_renewed: false
certificates_rotate_ca: ''
certificates_rotated: 0
# END constants

certificates_kubeconfig: "{{ cluster_kubeconfig_path | default(lookup('kubeadm.ha.kubeconfig_path'), true) }}"
certificates_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
certificates_cluster_name: "{{ cluster_name | default('kubernetes', true) }}"
certificates_users: "{{ cluster_users | default([], true) }}"
