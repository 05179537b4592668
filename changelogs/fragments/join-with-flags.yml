---
bugfixes:
  - site.yml - with Kubernetes 1.30 or older, the plan for a new control plane crashed if the cluster had ``extraArgs``.
