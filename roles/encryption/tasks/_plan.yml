---
- name: Read the encryption state of each control plane and of etcd
  kubeadm.ha.internal.encryption_keys:
  register: __encryption_observation
  ignore_unreachable: true # the plan names all hosts that do not answer
  any_errors_fatal: false # it would end the run for such a host, without a message

- name: Plan the stages of the change of encryption
  kubeadm.ha.internal.encryption_plan:
    action: "{{ __encryption_action | default(encryption_action) | default('show', true) }}" # the first is from site.yml
    provider: "{{ __encryption_provider | default(omit) }}"
    recorded: "{{ __encryption_recorded | default(omit) }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __encryption_observation
  run_once: true
  register: __encryption_made
