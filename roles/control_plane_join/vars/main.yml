---
# The public keys of the joining hosts that have created one, by host.
__control_plane_join_receivers: >-
  {{ dict(ansible_play_batch | zip(ansible_play_batch | map('extract', hostvars, '__control_plane_join_request')
  | map(attribute='public_key', default=''))) | dict2items | selectattr('value') | items2dict }}
# In check mode, the other control plane lacks the files that the same run would give it.
__control_plane_join_files: >-
  {{ (__control_plane_join_listed.files + __control_plane_join_planned_files | default([])) | unique(attribute='path') }}
# The host with the files. By default it is the one that has created the credentials, if its node has its name.
__control_plane_join_source: >-
  {{ control_plane_join_exporter
  or hostvars | select('match', (control_plane_join_credentials.node_name | default('') | regex_escape) ~ '$', ignorecase=true) | first | default('') }}
