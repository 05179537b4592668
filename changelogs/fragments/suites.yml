---
bugfixes:
  - kubeadm_join - Pods start on a host that joins again after ``kubeadm reset`` and ``kubectl delete node``. The module
    removes the unused bridge with the address of the former pod subnet.
