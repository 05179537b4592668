---
minor_changes:
  - site.yml - the plan warns with ``EtcdQuorum`` if an unhealthy member will stop a change of etcd's settings, and names that member.
