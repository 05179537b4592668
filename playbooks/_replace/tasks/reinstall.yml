---
# A hook can end before its machine goes down. The former system must not join again, and be deleted afterwards.
- name: Mark the former system
  ansible.builtin.file:
    path: &mark /etc/kubeadm.ha-former-system
    state: touch
    mode: "0644"
  when: __turn.answers # otherwise an earlier run has done it

- name: Run the hook, or say how to go on
  block:
    - name: Run the hook reinstall
      ansible.builtin.include_tasks: "{{ __turn.hooks.reinstall }}"
      vars:
        hook_operation: replace
        hook_node: "{{ __turn.node }}"
        hook_control_plane: "{{ __turn.api_host }}"
  rescue:
    - name: End the run because the hook has failed
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: hook reinstall: found a failed task in {{ __turn.hooks.reinstall }}, expected success
          [OpenHook]. Correct the cause above, and run the same command again. It repeats this hook first.

- name: Forget the Python of the former system
  ansible.builtin.meta: clear_facts

- name: Wait for the new system, or say how to go on
  block:
    - name: Wait until the host answers
      ansible.builtin.wait_for_connection: &answer
        timeout: "{{ replace_timeout_seconds | default(1800) }}"

    - name: Wait until the former system has gone down
      ansible.builtin.wait_for:
        path: *mark
        state: absent
        timeout: 120
      timeout: 150 # a machine that loses its power closes no connection
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the last task decides

    - name: Wait until the new system answers
      ansible.builtin.wait_for_connection: *answer
  rescue:
    - name: End the run because the host has not come back
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: new system: found no answer
          ({{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | default('') | trim }}), expected one
          [HostNotBack]. See the console of the host. If it has a new SSH host key, let the hook record that key. Then run the
          same command again. It repeats the hook.

- name: Look for the mark of the former system
  ansible.builtin.stat:
    path: *mark
  register: __replace_mark

- name: Stop if the hook has left the former system in place
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }}: hook reinstall: found the former system two minutes after {{ __turn.hooks.reinstall }} has ended,
      expected a new one [OpenHook]. Correct the hook, and run the same command again. It repeats this hook first.
  when: __replace_mark.stat.exists

# Ansible's own modules have found the newest Python. Those of the collection prefer the one with the system's packages.
- name: Forget the Python of these checks
  ansible.builtin.meta: clear_facts

- name: Record that the hosts are reinstalled
  kubeadm.ha.internal.replacement_record:
    step: reinstalled
    hosts: "{{ ansible_play_batch }}"
  delegate_to: "{{ __turn.api_host }}"
  run_once: true
