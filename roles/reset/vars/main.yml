---
# By install method. Programs that existed before stay.
__reset_packages:
  binaries: []
  packages: [kubeadm, kubelet, kubectl, cri-tools, kubernetes-cni]
  existing: []
__reset_files:
  binaries: >-
    {{ ['kubeadm', 'kubelet', 'kubectl', 'crictl'] | map('regex_replace', '^', reset_bin_dir ~ '/')
    + ['loopback', 'host-local', 'portmap', 'bridge'] | map('regex_replace', '^', reset_cni_bin_dir ~ '/')
    + ['/etc/systemd/system/kubelet.service', '/etc/systemd/system/kubelet.service.d'] }}
  packages:
    - /etc/apt/sources.list.d/kubernetes.sources
    - /etc/apt/preferences.d/kubernetes.pref
    - /etc/apt/keyrings/kubernetes.asc
    - /etc/apt/keyrings/kubernetes.gpg
    - /etc/yum.repos.d/kubernetes.repo
  existing: []
# The folder is the last one, because it shows that the other files are of this collection.
__reset_containerd:
  - /usr/local/bin/containerd
  - /usr/local/bin/ctr
  - /etc/systemd/system/containerd.service.d/90-kubeadm-ha-release.conf
  - /opt/containerd-releases
