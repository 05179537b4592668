---
- name: Install the encryption library
  ansible.builtin.import_role:
    name: kubeadm.ha.open_snapshot
    tasks_from: library

- name: Restore the snapshot beside the running cluster, and compare them
  kubeadm.ha.rehearse_restore:
    src: >-
      {{ (__rehearse_restore_latest | default('') if rehearse_restore_snapshot == 'latest' else rehearse_restore_snapshot)
      | default(rehearse_restore_directory, true) }}
    private_key: "{{ __rehearse_restore_key | default(rehearse_restore_private_key, true) }}"
    passphrase: "{{ rehearse_restore_passphrase_secret }}"
    timeout_seconds: "{{ rehearse_restore_timeout_seconds }}"
  register: rehearse_restore_made

- name: Print the plan
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} would restore {{ rehearse_restore_made.file }} beside the running cluster."
  when: ansible_check_mode

- name: Report the result
  when: not ansible_check_mode
  block:
    - name: Set the statistic
      ansible.builtin.set_stats:
        data:
          rehearse_restore_result:
            host: "{{ inventory_hostname }}"
            file: "{{ rehearse_restore_made.file }}"
            manifest: "{{ rehearse_restore_made.manifest }}"
            objects: "{{ rehearse_restore_made.objects }}"
            differences: "{{ rehearse_restore_made.differences }}"
            seconds: "{{ rehearse_restore_made.seconds }}"
            restore_seconds: "{{ rehearse_restore_made.restore_seconds }}"
        per_host: false

    - name: Print a summary
      ansible.builtin.debug:
        msg: >-
          {{ rehearse_restore_made.file }} can be restored. It has {{ rehearse_restore_made.objects.snapshot }} objects, and the
          cluster now has {{ rehearse_restore_made.objects.cluster }}.
          All {{ rehearse_restore_made.objects.compared }} samples that have not changed since the snapshot are the same in both.
          {{ rehearse_restore_made.objects.secrets }} Secrets were read with the keys in the snapshot.
          A restore takes about {{ rehearse_restore_made.restore_seconds }} s until the API answers.
