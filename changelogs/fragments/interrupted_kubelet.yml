---
bugfixes:
  - site.yml and recover.yml start a stopped kubelet also on a node whose build was interrupted after its join.
