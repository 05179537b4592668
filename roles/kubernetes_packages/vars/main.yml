---
# The module verified_binaries replaces this word on the host.
__kubernetes_packages_architecture: "{{ kubernetes_packages_architecture or '{architecture}' }}"
__kubernetes_packages_url: >-
  {{ kubernetes_packages_release_url }}/{{ kubernetes_packages_version }}/bin/linux/{{ __kubernetes_packages_architecture }}
__kubernetes_packages_binaries:
  - url: "{{ __kubernetes_packages_url }}/kubeadm"
    sha256: "{{ kubernetes_packages_checksums.kubeadm | default(omit) }}"
    dest: "{{ kubernetes_packages_bin_dir }}/kubeadm"
    version: "{{ kubernetes_packages_version }}"
    version_command: [version, -o, short]
  - url: "{{ __kubernetes_packages_url }}/kubectl"
    sha256: "{{ kubernetes_packages_checksums.kubectl | default(omit) }}"
    dest: "{{ kubernetes_packages_bin_dir }}/kubectl"
    version: "{{ kubernetes_packages_version }}"
    version_command: [version, --client]
  # The kubelet is the last one, because a node that reports the new version counts as upgraded.
  - url: "{{ __kubernetes_packages_url }}/kubelet"
    sha256: "{{ kubernetes_packages_checksums.kubelet | default(omit) }}"
    dest: "{{ kubernetes_packages_bin_dir }}/kubelet"
    version: "{{ kubernetes_packages_version }}"
# Each start of a Calico pod replaces all of these plugins but bridge. Users can also install Calico themselves.
__kubernetes_packages_shares_plugins: "{{ cluster_network | default('bridge', true) in ['calico', 'manifest', 'none'] }}"
__kubernetes_packages_archives:
  - url: >-
      {{ kubernetes_packages_crictl_url }}/{{ kubernetes_packages_crictl_version }}/crictl-{{
      kubernetes_packages_crictl_version }}-linux-{{ __kubernetes_packages_architecture }}.tar.gz
    sha256: "{{ kubernetes_packages_checksums.crictl | default(omit) }}"
    dest: "{{ kubernetes_packages_bin_dir }}"
    members: [crictl]
    version: "{{ kubernetes_packages_crictl_version }}"
  - url: >-
      {{ kubernetes_packages_cni_plugins_url }}/{{ kubernetes_packages_cni_plugins_version }}/cni-plugins-linux-{{
      __kubernetes_packages_architecture }}-{{ kubernetes_packages_cni_plugins_version }}.tgz
    sha256: "{{ kubernetes_packages_checksums.cni_plugins | default(omit) }}"
    dest: "{{ kubernetes_packages_cni_bin_dir }}"
    members: [loopback, host-local, portmap, bridge]
    versioned: "{{ ['bridge'] if __kubernetes_packages_shares_plugins else [] }}"
    version: "{{ kubernetes_packages_cni_plugins_version }}"
    version_command: []

# The last two packages have other version numbers. Each repository has only versions that work with its Kubernetes.
__kubernetes_packages_number: "{{ kubernetes_packages_version | regex_replace('^v') }}"
__kubernetes_packages_apt:
  kubeadm: "{{ __kubernetes_packages_number }}-*"
  kubelet: "{{ __kubernetes_packages_number }}-*"
  kubectl: "{{ __kubernetes_packages_number }}-*"
  cri-tools: "*"
  kubernetes-cni: "*"
__kubernetes_packages_dnf:
  - "kubeadm-{{ __kubernetes_packages_number }}"
  - "kubelet-{{ __kubernetes_packages_number }}"
  - "kubectl-{{ __kubernetes_packages_number }}"
  - cri-tools
  - kubernetes-cni
__kubernetes_packages_format: "{{ 'deb' if kubernetes_packages_package_manager == 'apt' else 'rpm' }}"
__kubernetes_packages_upstream: >-
  https://pkgs.k8s.io/core:/stable:/{{ kubernetes_packages_version.split('.')[:2] | join('.') }}/{{ __kubernetes_packages_format }}/
__kubernetes_packages_key_name: "{{ 'Release.key' if __kubernetes_packages_format == 'deb' else 'repodata/repomd.xml.key' }}"
# Each minor version has its own repository. An upgrade also needs those of the versions before its target.
__kubernetes_packages_series:
  - "/v1.{{ (cluster_kubernetes_version | default(kubernetes_packages_version, true)).split('.')[1] }}/"
  - "/v1.{{ kubernetes_packages_version.split('.')[1] }}/"
