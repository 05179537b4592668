---
- name: Check the new container runtime on all hosts before the first change
  hosts: upgrade_runtime
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Download it, and check its configuration
      ansible.builtin.import_role:
        name: kubeadm.ha.container_runtime
        tasks_from: check
      vars:
        container_runtime_version: "{{ upgrade_made.runtimes[inventory_hostname] | default('') }}"
        container_runtime_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"
        container_runtime_install_packages: "{{ container_runtime_name == 'crio' and inventory_hostname in upgrade_made.runtimes }}"

- name: Import the images of the bundle on all hosts before the first change
  hosts: upgrade_images
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy those that the host lacks, and pin them
      kubeadm.ha.bundle_images:
        files: "{{ upgrade_made.images[inventory_hostname] }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"

- name: Try the images of the control planes before the first restart
  hosts: upgrade_round_1
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Try the images of the first version
      ansible.builtin.import_tasks: tasks/try_images.yml

- name: Pull on all hosts before the first restart
  hosts: upgrade_round_1:upgrade_control_plane:upgrade_workers:upgrade_etcd:upgrade_etcd_last:upgrade_network_first:upgrade_network_last
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Pull the images
      kubeadm.ha.internal.upgrade_settings:
        step: pull
        images: "{{ upgrade_made.pulls[inventory_hostname] }}"
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
      when: inventory_hostname in upgrade_made.pulls

- name: Check the settings before the first restart
  hosts: upgrade_round_1:upgrade_round_2:upgrade_round_3
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Ask the new programs about the flags, and keep changes by hand
      kubeadm.ha.internal.upgrade_settings:
        questions: "{{ upgrade_made.questions[inventory_hostname] | default([]) }}"
        patches: "{{ cluster_patches | to_json if cluster_patches | default({}, true) else omit }}"
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
      throttle: 1 # they write the same ConfigMap

- name: Download on all hosts before the first restart
  hosts: upgrade_round_1:upgrade_control_plane:upgrade_workers:upgrade_etcd:upgrade_etcd_last
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Download the binaries
      ansible.builtin.import_role:
        name: kubeadm.ha.kubernetes_packages
        tasks_from: _download
