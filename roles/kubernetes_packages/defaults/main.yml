---
# BEGIN constants: make generate writes this
kubernetes_packages_only_kubeadm: false
kubernetes_packages_package_manager: apt
# END constants

kubernetes_packages_method: "{{ cluster_install_method | default('binaries', true) }}"
kubernetes_packages_version: "v{{ cluster_kubernetes_version }}"

# binaries
kubernetes_packages_architecture: "{{ cluster_architecture | default('', true) }}"
kubernetes_packages_bin_dir: "{{ cluster_bin_dir | default('/usr/local/bin', true) }}"
kubernetes_packages_checksums: "{{ cluster_checksums | default({}, true) if kubernetes_packages_version == 'v' ~ cluster_kubernetes_version else {} }}"
kubernetes_packages_release_url: "{{ cluster_release_url | default('https://dl.k8s.io/release', true) }}"
kubernetes_packages_crictl_version: "{{ cluster_crictl_version | default('v1.34.0', true) }}"
kubernetes_packages_crictl_url: "{{ cluster_crictl_url | default('https://github.com/kubernetes-sigs/cri-tools/releases/download', true) }}"
kubernetes_packages_cni_plugins_version: "{{ cluster_cni_plugins_version | default('v1.7.1', true) }}"
kubernetes_packages_cni_plugins_url: "{{ cluster_cni_plugins_url | default('https://github.com/containernetworking/plugins/releases/download', true) }}"
kubernetes_packages_cni_bin_dir: "{{ cluster_cni_bin_dir | default('/opt/cni/bin', true) }}"

# packages
kubernetes_packages_repository: >-
  {{ cluster_package_repository | default(__kubernetes_packages_upstream, true) | replace(*__kubernetes_packages_series) }}
kubernetes_packages_key: >-
  {{ cluster_package_key | default('', true) | replace(*__kubernetes_packages_series)
  or kubernetes_packages_repository ~ __kubernetes_packages_key_name }}
kubernetes_packages_downgrade: "{{ cluster_package_downgrade | default(false, true) | bool }}"
