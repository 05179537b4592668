---
bugfixes:
  - site.yml - a run that has lost its lease stops before it next joins or restarts a control plane or an etcd member.
    It noticed the loss only at its end.
