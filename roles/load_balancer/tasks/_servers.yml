---
# The tasks are delegated to __load_balancer_host. An empty __load_balancer_without restores the former list.
# It reads no variable of the inventory, whose changes wait for site.yml.
- name: Read the configuration of HAProxy
  ansible.builtin.slurp:
    src: /etc/haproxy/haproxy.cfg
  register: __load_balancer_file
  failed_when: false # site.yml has not prepared a new load balancer yet

- name: Keep the settings of HAProxy, so that the run can restore them
  ansible.builtin.set_fact:
    __load_balancer_kept: "{{ __load_balancer_kept | default({}) | combine({__load_balancer_host: __load_balancer_text}) }}"
  when: __load_balancer_without is truthy or __load_balancer_host not in __load_balancer_kept | default({})
  vars:
    __load_balancer_text: "{{ __load_balancer_file.content | default('') | b64decode | regex_replace(__load_balancer_end, '') }}"
    __load_balancer_end: '\nglobal\n +description kubeadm\.ha \w+\n'

- name: Configure HAProxy
  kubeadm.ha.service_config:
    name: haproxy.service
    files:
      - path: /etc/haproxy/haproxy.cfg
        content: |
          {{ __load_balancer_settings }}
          global
              description {{ __load_balancer_description }}
        validate: [haproxy, -c, -f, "%s"]
    started: true
    on_change: reload
    reports:
      socket: "{{ __load_balancer_present | regex_findall('stats socket ([^ ]+)') | first }}"
      request: show info
      answer: "description: {{ __load_balancer_description }}"
  when: __load_balancer_present is match('# Written by kubeadm.ha')
  vars:
    __load_balancer_present: "{{ __load_balancer_kept[__load_balancer_host] }}"
    __load_balancer_line: '(?m)^ +server \S+ \[?({{ __load_balancer_without | map("regex_escape") | join("|") }})\]?:\d+\n'
    __load_balancer_settings: "{{ __load_balancer_present | regex_replace(__load_balancer_line, '') }}"
