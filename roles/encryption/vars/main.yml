---
# The public keys of all hosts, and what each one has exported for this host.
__encryption_receivers: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__encryption_request')
  | map(attribute='public_key'))) }}
__encryption_envelopes: >-
  {{ ansible_play_hosts | map('extract', hostvars, '__encryption_exported') | map(attribute='envelopes')
  | map('ansible.builtin.dict2items') | flatten | selectattr('key', '==', inventory_hostname) | map(attribute='value') | list }}
