---
- name: Give the control planes a key for the Secrets
  hosts: upgrade_encryption
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Read the configuration that kubeadm has written for the new version
      kubeadm.ha.node_info:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
        version: "{{ cluster_kubernetes_version }}"
        local_proxy: "{{ cluster_plan_check.local_proxy }}"
      delegate_to: "{{ upgrade_made.api_host }}"
      run_once: true
      register: __upgrade_cluster

    - name: Create a missing key, and copy the keys
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
      vars:
        __encryption_action: share
        __encryption_provider: "{{ upgrade_made.protections.encryption.options.provider }}"
        __encryption_recorded: "{{ __upgrade_cluster.api.settings.cluster }}"

- name: Let the API servers read the key, one at a time
  hosts: upgrade_encryption
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart the API server with the flag and the volume for the key
      kubeadm.ha.control_plane_settings:
        cluster: "{{ __encryption_made.cluster }}"

- name: Encrypt the Secrets
  hosts: upgrade_encryption
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Record the flag and the volume for later joins and upgrades
      kubeadm.ha.kubernetes_objects:
        objects:
          - apiVersion: v1
            kind: ConfigMap
            metadata: {name: kubeadm-config, namespace: kube-system}
            data: {ClusterConfiguration: "{{ __encryption_made.recorded }}"}
      delegate_to: "{{ upgrade_made.api_host }}"
      run_once: true

    - name: Rewrite all Secrets with the key
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
      vars:
        __encryption_action: rewrite
        __encryption_provider: "{{ upgrade_made.protections.encryption.options.provider }}"
