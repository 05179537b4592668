---
__container_runtime_format: "{{ 'rpm' if container_runtime_package_manager in ['dnf', 'dnf5', 'yum'] else 'deb' }}"
__container_runtime_key_name: "{{ {'deb': 'Release.key', 'rpm': 'repodata/repomd.xml.key'}[__container_runtime_format] }}"
__container_runtime_crio_upstream: >-
  https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v{{
  container_runtime_kubernetes_version.split('.')[:2] | join('.') }}/{{ __container_runtime_format }}/
# dnf replaces the two variables.
__container_runtime_docker_rpm: https://download.docker.com/linux/rhel/$releasever/$basearch/stable/
__container_runtime_repositories:
  containerd: >-
    {{ cluster_containerd_repository | default('', true)
    or (__container_runtime_docker_rpm if container_runtime_upstream | bool and __container_runtime_format == 'rpm' else '') }}
  crio: "{{ __container_runtime_crio_upstream if cluster_crio_repository | default(none) is none else cluster_crio_repository }}"
__container_runtime_keys:
  containerd: >-
    {{ cluster_containerd_key | default('', true)
    or ('https://download.docker.com/linux/rhel/gpg' if container_runtime_repository == __container_runtime_docker_rpm else '') }}
  crio: "{{ cluster_crio_key | default('', true) }}"
# The module verified_binaries replaces {architecture}. Red Hat 9 has too old a glibc for the archive that is not static.
__container_runtime_archive: >-
  {{ cluster_containerd_url | default('https://github.com/containerd/containerd/releases/download', true) }}/v{{
  container_runtime_version }}/containerd-static-{{ container_runtime_version }}-linux-{architecture}.tar.gz
__container_runtime_folder: /opt/containerd-releases/{{ container_runtime_version }}/bin
# The version of the package cri-o with wildcards; empty for any version.
__container_runtime_crio: >-
  {{ container_runtime_version ~ ('-*' if container_runtime_version.count('.') == 2 else '.*')
  if container_runtime_name == 'crio' and container_runtime_version is truthy and 'cri-o' in container_runtime_packages else '' }}
__container_runtime_settings:
  containerd: "{{ cluster_containerd_settings | default({}, true) }}"
  crio: "{{ cluster_crio_settings | default({}, true) }}"
  docker: "{{ cluster_docker_settings | default({}, true) }}"
