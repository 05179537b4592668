---
__snapshot_keys: "{{ [snapshot_public_key | default('', true)] | flatten | map('string') }}"
__snapshot_given: |-
  {% for one in __snapshot_keys %}
  {{ lookup('ansible.builtin.file', one | expanduser | realpath) if one | expanduser | realpath is file else one }}
  {% endfor %}
# Only what has the form of a path, because a message shows it.
__snapshot_missing: >-
  {{ __snapshot_keys | select('match', '([~.]*/[A-Za-z0-9_./ -]+|[A-Za-z0-9_./ -]+[.][a-z]{1,4})$')
  | map('expanduser') | map('realpath') | reject('file') | list }}
__snapshot_etcd_keys: "{{ __snapshot_sealed.results | default([]) | map(attribute='etcd_ca_keys', default={}) | combine }}"
# A private key that is given by mistake must not reach a host.
__snapshot_has_private_key: "{{ __snapshot_given is search('PRIVATE KEY|(?i:SECRET-KEY|AGE-PLUGIN)') }}"
__snapshot_recipient: >-
  {{ __snapshot_given if __snapshot_given is search('(?m)^[^#a-z]?age1')
  and not __snapshot_has_private_key else '' }}
# Relative to the folder in which Ansible was started, and not to the role.
__snapshot_directory: "{{ snapshot_directory | expanduser | realpath }}"
__snapshot_file: "{{ __snapshot_directory }}/{{ __snapshot_taken.name }}"
# Runs for other clusters can use the same folder at the same time.
__snapshot_incoming: "{{ __snapshot_directory }}/.incoming-{{ __snapshot_taken.cluster_id }}"
# Without the new one, which stays in any case, also if a clock is wrong. In check mode there is none.
__snapshot_others: >-
  {{ query('kubeadm.ha.snapshots', __snapshot_directory, cluster_id=__snapshot_taken.cluster_id)
  | reject('eq', __snapshot_directory ~ '/' ~ __snapshot_taken.name | default('')) }}
__snapshot_old: "{{ __snapshot_others[snapshot_keep | int - 1 :] if snapshot_keep | int > 0 else [] }}"
# Always the same path, so that a run overwrites what an interrupted one left.
__snapshot_dest: /var/spool/kubeadm.ha/cluster.tar.age
__snapshot_looks: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__snapshot_look'))) | dict2items }}
__snapshot_unreachable: >-
  {{ __snapshot_looks | selectattr('value.unreachable', 'defined') | map(attribute='key')
  | map('regex_replace', '(.+)', '\1: connection: found no answer, expected one [Unreachable]. Check SSH.') }}
__snapshot_refusals: >-
  {{ __snapshot_looks | rejectattr('value.unreachable', 'defined') | selectattr('value.msg', 'defined')
  | map(attribute='value.msg') | unique }}
__snapshot_possible: "{{ __snapshot_looks | selectattr('value.path', 'defined') }}"
# A restore adds at least a billion to the revision. Hosts that have missed it can have a quorum, with the former data.
__snapshot_newest: "{{ __snapshot_possible | map(attribute='value.revision') | max | default(0) }}"
__snapshot_able: >-
  {{ __snapshot_possible | selectattr('value.revision', 'gt', __snapshot_newest | int - 500000000) | map(attribute='key') | sort }}
__snapshot_backup: "{{ cluster_backup if cluster_backup is defined and cluster_backup is mapping else {} }}"
__snapshot_is_off: >-
  {{ cluster_backup is defined and cluster_backup is not none and cluster_backup | string | lower in ['none', 'false', 'no', 'off', '0'] }}
__snapshot_host_keys: >-
  {{ ansible_play_batch | map('extract', hostvars, '__snapshot_own_key') | map(attribute='public_key', default='') | select }}
__snapshot_needs: "{{ ['python3-cryptography'] + (['curl'] if __snapshot_backup.s3 | default('') else []) }}"
# Only what is missing, because curl conflicts with curl-minimal of the Red Hat family.
__snapshot_packages: "{{ __snapshot_needs | intersect(__snapshot_lacks | default(__snapshot_needs)) }}"
