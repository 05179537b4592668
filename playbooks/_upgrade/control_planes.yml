---
- name: Upgrade the control plane pods to the first version, one host at a time
  hosts: upgrade_round_1
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  vars:
    upgrade_version: "{{ upgrade_made.path[0] }}"
  tasks: &round
    - name: Upgrade the host, or say how to roll back
      block:
        - name: Wait until all control planes are healthy
          ansible.builtin.import_tasks: tasks/wait_until_healthy.yml

        - name: Install this version of kubeadm
          ansible.builtin.import_role:
            name: kubeadm.ha.kubernetes_packages
          vars:
            kubernetes_packages_version: "v{{ upgrade_version }}"
            kubernetes_packages_only_kubeadm: true
            __kubernetes_packages_kubelet_follows: true
            kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

        - name: Import images of the bundle that the kubelet has deleted meanwhile
          kubeadm.ha.bundle_images:
            files: "{{ upgrade_made.images[inventory_hostname] }}"
            socket: "{{ cluster_cri_socket | default(omit, true) }}"
          when: inventory_hostname in upgrade_made.images

        - name: Write the files that have waited for a restart
          kubeadm.ha.control_plane_files:
            files: "{{ upgrade_made.files[inventory_hostname] }}"
          when: inventory_hostname in upgrade_made.files

        - name: Upgrade the control plane pods
          kubeadm.ha.kubeadm_upgrade:
            version: "{{ upgrade_version }}"
            ignore_preflight_errors: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) + __upgrade_verdict.ignored }}"
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Rehearse the second version on all hosts
  hosts: upgrade_rehearsal_2
  gather_facts: false
  any_errors_fatal: true
  vars:
    __upgrade_rehearsal: "{{ upgrade_made.rehearsals[1] }}"
  tasks: &rehearsal
    - name: Rehearse, or say how to roll back
      block:
        - name: Wait until all control planes are healthy
          ansible.builtin.import_tasks: tasks/wait_until_healthy.yml
          delegate_to: "{{ upgrade_made.api_host }}"
          run_once: true

        - name: Let the new kubeadm rehearse its step
          ansible.builtin.import_tasks: tasks/rehearse.yml
      rescue: &advice
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Try the images of the second version
  hosts: upgrade_round_2
  gather_facts: false
  any_errors_fatal: true
  tasks: &images
    - name: Try the images, or say how to roll back
      block:
        - name: Try the images of this version
          ansible.builtin.import_tasks: tasks/try_images.yml
      rescue: *advice

- name: Upgrade the control plane pods to the second version, one host at a time
  hosts: upgrade_round_2
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  vars:
    upgrade_version: "{{ upgrade_made.path[1] }}"
  tasks: *round

- name: Rehearse the third version on all hosts
  hosts: upgrade_rehearsal_3
  gather_facts: false
  any_errors_fatal: true
  vars:
    __upgrade_rehearsal: "{{ upgrade_made.rehearsals[2] }}"
  tasks: *rehearsal

- name: Try the images of the third version
  hosts: upgrade_round_3
  gather_facts: false
  any_errors_fatal: true
  tasks: *images

- name: Upgrade the control plane pods to the third version, one host at a time
  hosts: upgrade_round_3
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  vars:
    upgrade_version: "{{ upgrade_made.path[2] }}"
  tasks: *round

- name: Keep changes by hand of CoreDNS and kube-proxy
  hosts: upgrade_end
  gather_facts: false
  tasks:
    - name: Apply the manual changes of CoreDNS and kube-proxy again
      kubeadm.ha.internal.upgrade_settings:
        step: end
      delegate_to: "{{ upgrade_made.api_host }}"
