---
bugfixes:
  - site.yml - if kubeadm or the kubelet of a node prints no version, as on an overloaded host, the plan no longer advises an upgrade.
