---
# Ansible cannot repeat plays. So this file has the tasks of those plays of site.yml that a new host needs, in their order.
# Its condition selects the same hosts as each play does. tests/unit/test_replace_playbook.py compares them.
- name: Configure the unpacked packages
  kubeadm.ha.interrupted_packages:
  when: "'plan_interrupted_packages' in __steps"

- name: Open the firewall
  ansible.builtin.include_tasks: ../../_site/tasks/firewall.yml
  when: "'plan_firewall' in __steps"

- name: Run the load balancer
  ansible.builtin.include_tasks: ../../_site/tasks/load_balancer.yml
  when: "'plan_prepare' in __steps and 'load_balancers' in group_names"

- name: Configure the virtual IP
  ansible.builtin.include_tasks: ../../_site/tasks/virtual_ip.yml
  when: "'plan_prepare' in __steps and 'plan_virtual_ip' in __steps"

- name: Prepare the host
  ansible.builtin.include_tasks: ../../_site/tasks/prepare.yml
  when: "'plan_prepare' in __steps and not __turn.is_only_balancer"

- name: Run the proxy
  ansible.builtin.include_tasks: ../../_site/tasks/local_proxy.yml
  when: "'plan_local_proxy' in __steps"

- name: Import the images
  ansible.builtin.include_tasks: ../../_site/tasks/images.yml
  when: "'plan_images' in __steps"

- name: Prepare the network of the node
  ansible.builtin.include_tasks: ../../_site/tasks/node_network.yml
  when: "'plan_prepare' in __steps and __is_node"

- name: Run etcd
  ansible.builtin.include_tasks: ../../_site/tasks/etcd.yml
  when: "'plan_prepare' in __steps and 'etcd' in group_names"

- name: Install the library for sealed files
  ansible.builtin.include_tasks: ../../_site/tasks/cryptography.yml
  when: "'plan_cryptography' in __steps"

- name: Begin to apply the security profile
  ansible.builtin.include_tasks: ../../_site/tasks/begin_security.yml
  when: "'plan_security' in __steps"

- name: Record the kubelets for the certificate approver
  ansible.builtin.include_tasks: ../../_site/tasks/kubelet_names.yml
  when: "'plan_kubelet_names' in __steps"

- name: Prepare the folder of certificates
  ansible.builtin.include_tasks: ../../_site/tasks/kubespray_folder.yml
  when: "'plan_kubespray_folder' in __steps"

- name: Copy the shared certificates
  ansible.builtin.include_tasks: ../../_site/tasks/shared_certificates.yml
  when: "'plan_receive' in __steps"

- name: Copy the files of the control plane
  ansible.builtin.include_tasks: ../../_site/tasks/control_plane_files.yml
  when: "'plan_copy_files' in __steps"

- name: Create the credentials
  ansible.builtin.include_tasks: ../../_site/tasks/create_credentials.yml
  when: "'plan_join' in __steps"

- name: Join the node
  ansible.builtin.include_tasks: ../../_site/tasks/try_to_join.yml
  when: "'plan_join' in __steps"

- name: Delete the credentials, and report the errors of the joins
  ansible.builtin.include_tasks: ../../_site/tasks/delete_credentials.yml
  when: "'plan_join' in __steps"

- name: Run kube-vip
  ansible.builtin.include_tasks: ../../_site/tasks/kube_vip.yml
  when: "'plan_kube_vip' in __steps"

- name: Set the labels and taints of the inventory
  ansible.builtin.include_tasks: ../../_site/tasks/labels.yml
  when: __is_node

- name: Set the other labels and taints of the former nodes
  kubeadm.ha.internal.replacement_record:
    step: labels
    nodes: "{{ dict(ansible_play_batch | zip(ansible_play_batch | map('extract', cluster_plan_made.hosts, 'node_name'))) }}"
  delegate_to: "{{ __turn.api_host }}"
  run_once: true
  when: __is_node

- name: Protect the etcd member
  ansible.builtin.include_tasks: ../../_site/tasks/etcd_protection.yml
  when: "'plan_etcd_restart' in __steps or 'plan_etcd_watch' in __steps"

- name: Finish applying the security profile
  ansible.builtin.include_tasks: ../../_site/tasks/finish_security.yml
  when: "'plan_security_end' in __steps"

- name: Verify the cluster
  ansible.builtin.include_tasks: ../../_site/tasks/verify.yml
  when: __is_node

- name: Test the nodes
  ansible.builtin.include_tasks: ../../_site/tasks/test_nodes.yml
  when: __is_node

- name: Wait until the load balancer can take over
  ansible.builtin.include_role:
    name: kubeadm.ha.load_balancer
    tasks_from: _serving
  when: "'plan_virtual_ip' in __steps"

- name: Admit the machines of pools
  ansible.builtin.include_tasks: ../../_site/tasks/pool_approver.yml
  when: "'plan_pool_approver' in __steps"

- name: Schedule the renewal of certificates
  ansible.builtin.include_tasks: ../../_site/tasks/renewal_timer.yml
  when: "'plan_renewal' in __steps"

- name: Record the preparation
  ansible.builtin.include_tasks: ../../_site/tasks/record_preparation.yml
  when: "'plan_prepare' in __steps"

- name: Schedule the backups
  ansible.builtin.include_tasks: ../../_site/tasks/backup_timer.yml
  when: "'plan_backup' in __steps"
