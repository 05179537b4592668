---
- name: Enforce NetworkPolicy objects in a cluster whose pod network ignores them
  hosts: upgrade_network_policies
  gather_facts: false
  any_errors_fatal: true
  vars:
    __policies: "{{ upgrade_made.protections.network_policies.options }}"
  tasks:
    - name: Pull the image of kube-router
      kubeadm.ha.internal.upgrade_settings:
        step: pull
        images: "{{ __policies.images }}"
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
      when: cluster_bundle | default('', true) is falsy

    - name: Find out whether the node still lacks the image
      kubeadm.ha.internal.upgrade_settings:
        step: pull
        images: "{{ __policies.images }}"
      check_mode: true
      diff: false
      changed_when: false
      register: __policies_image

    - name: Install kube-router, or say why the run leaves it out
      delegate_to: "{{ upgrade_made.api_host }}"
      run_once: true
      environment: >-
        {{ hostvars[upgrade_made.api_host].cluster_proxy
        | default(cluster_proxy | default({}, true), true) | kubeadm.ha.proxy_environment }}
      vars:
        ansible_pipelining: true # otherwise Ansible writes the values to a temporary file on the host
        __policies_lacking: >-
          {{ ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__policies_image'))
          | selectattr('1.diff') | map('first') | list }}
        __policies_obstacle: >-
          {{ '' if not __policies.is_optional
          else 'its image is missing on ' ~ __policies_lacking | join(', ') if __policies_lacking
          else __policies_trial.msg | default('of an error') if __policies_trial | default({}) is failed else '' }}
      block:
        - name: Find out whether the control plane gets Helm, and whether the API accepts the chart
          kubeadm.ha.helm_release:
            planned: "{{ __policies.chart }}"
          check_mode: true
          diff: false
          changed_when: false
          register: __policies_trial
          ignore_errors: true # noqa: ignore-errors
          when: __policies.is_optional and __policies_lacking is falsy

        - name: Install the chart of kube-router
          kubeadm.ha.helm_release:
            planned: "{{ __policies.chart }}"
          when: __policies_obstacle is falsy

        - name: Say why the run leaves kube-router out
          ansible.builtin.debug:
            msg: >-
              This run leaves out the enforcement of NetworkPolicy objects, because {{ __policies_obstacle }}.
              Correct that, and run upgrade.yml again. Or set cluster_network_policy to false.
          when: __policies_obstacle is truthy
