---
bugfixes:
  - >-
    ``upgrade.yml`` refuses an upgrade to Kubernetes 1.31 or older that would replace the CoreDNS of kubespray
    (``KubesprayCoreDNS``). It only warned, and settings of CoreDNS could be lost.
