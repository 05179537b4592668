---
# BEGIN constants: make generate writes this
container_runtime_package_manager: auto
container_runtime_install_packages: true
container_runtime_upstream: false
# END constants

container_runtime_name: "{{ cluster_container_runtime | default('containerd', true) }}"
container_runtime_version: "{{ cluster_container_runtime_version | default('', true) | replace('distribution', '') }}"
container_runtime_kubernetes_version: "{{ cluster_kubernetes_version }}"
container_runtime_packages: "{{ container_runtime_name | kubeadm.ha.runtime_packages(__container_runtime_format) }}"
container_runtime_repository: "{{ __container_runtime_repositories[container_runtime_name] | default('') }}"
container_runtime_repository_key: >-
  {{ __container_runtime_keys[container_runtime_name] | default(container_runtime_repository ~ __container_runtime_key_name, true) }}
container_runtime_cri_socket: >-
  {{ container_runtime_name | kubeadm.ha.cri_socket(container_runtime_kubernetes_version, cluster_cri_socket | default(none, true)) }}
container_runtime_cgroup_driver: "{{ cluster_cgroup_driver | default('systemd', true) }}"
container_runtime_sandbox_image: "{{ cluster_kubernetes_version | kubeadm.ha.sandbox_image(cluster_image_repository | default(none, true)) }}"
container_runtime_registry_mirrors: "{{ cluster_registry_mirrors | default({}, true) }}"
container_runtime_registry_credentials: "{{ cluster_registry_credentials | default({}, true) }}"
container_runtime_environment: >-
  {{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment([
    cluster_control_plane_endpoint | default('', true) | regex_replace(':[0-9]+$'),
    cluster_pod_subnet | default('10.244.0.0/16', true),
    cluster_service_subnet | default('10.96.0.0/12', true),
  ]) }}
container_runtime_cri_settings: "{{ cluster_containerd_cri_settings | default({}, true) }}"
container_runtime_settings: "{{ __container_runtime_settings[container_runtime_name] | default({}) }}"
container_runtime_cni_bin_dir: "{{ cluster_cni_bin_dir | default('/opt/cni/bin', true) }}"
