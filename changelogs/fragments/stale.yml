---
bugfixes:
  - >-
    recover.yml - a restore rebuilds the bridge of a node that got another pod range after the snapshot. Such a node
    started no pod.
  - >-
    health.yml - during a CA rotation, the report no longer calls the rotation's own signing file a change by hand.
  - >-
    health.yml - if the control plane endpoint is down, ``StaleEndpoint`` no longer advises only to change the ConfigMap of kube-proxy.
