---
- name: Update packages
  when: reboot_made.updates[inventory_hostname] | length > 0
  block:
    - name: Let the next run reboot the host, if this one is interrupted
      ansible.builtin.file:
        path: /run/reboot-required
        state: touch
        mode: "0644"

    - name: Install them
      ansible.builtin.import_tasks: update.yml

    - name: Check that the host can boot with the updates, such as a new kernel
      kubeadm.ha.internal.next_boot:
        refuse: true
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"

- name: Wait until the cluster can spare this host
  kubeadm.ha.before_shutdown:

- name: Reboot
  ansible.builtin.reboot:
    reboot_command: systemctl reboot # shutdown needs logind
    reboot_timeout: "{{ reboot_timeout_seconds | default(600) }}"
  register: __reboot_done
  failed_when: false # the next task fails
  ignore_unreachable: true

- name: Stop if the host has not come back
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }}: reboot: found no answer from a rebooted host ({{ __reboot_done.msg | default('') | trim }}),
      expected one within {{ reboot_timeout_seconds | default(600) }} s [HostNotBack]. See the console of the host, and start
      it. Then run the same command again. If it only boots slowly, raise reboot_timeout_seconds. If it is lost, run recover.yml.
  when: __reboot_done is not changed
