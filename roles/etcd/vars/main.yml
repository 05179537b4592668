---
# etcd's defaults are 100 and 1000. kubeadm does not write them to the manifest either.
__etcd_tempo: >-
  {{ {}
  | combine({'heartbeat-interval': etcd_heartbeat_milliseconds | string} if etcd_heartbeat_milliseconds | int != 100 else {})
  | combine({'election-timeout': etcd_election_milliseconds | string} if etcd_election_milliseconds | int != 1000 else {}) }}
__etcd_metrics: >-
  {{ {'listen-metrics-urls': 'http://0.0.0.0:2381'}
  if cluster_expose_metrics | default(none, true) and cluster_expose_metrics | bool else {} }}

__etcd_kubelet_config: /etc/kubernetes/etcd-kubelet.yaml
__etcd_kubelet_paths:
  binaries: "{{ cluster_bin_dir | default('/usr/local/bin', true) }}/kubelet"
  packages: /usr/bin/kubelet
  existing: kubelet # systemd finds the program in its search path

# There is no API server that could authenticate clients, so the kubelet only accepts connections from this host.
__etcd_kubelet: >-
  {{ {
    'apiVersion': 'kubelet.config.k8s.io/v1beta1',
    'kind': 'KubeletConfiguration',
    'address': '127.0.0.1',
    'authentication': {'anonymous': {'enabled': false}, 'webhook': {'enabled': false}},
    'authorization': {'mode': 'AlwaysAllow'},
    'staticPodPath': '/etc/kubernetes/manifests',
  } | combine({'containerRuntimeEndpoint': __etcd_runtime_endpoint} if __etcd_kubelet_configures_runtime else {}) }}

# Since 1.27, the kubelet's configuration can have the runtime's socket. From 1.35 on, there is no flag for it.
__etcd_kubelet_configures_runtime: "{{ etcd_version is version('1.27', '>=') }}"
__etcd_runtime_endpoint: "unix://{{ etcd_cri_socket | regex_replace('^unix://', '') }}"
__etcd_kubelet_flags: >-
  {{ ['--config=' ~ __etcd_kubelet_config, '--hostname-override=' ~ etcd_node_name]
  + (['--pod-infra-container-image=' ~ etcd_version | kubeadm.ha.sandbox_image(cluster_image_repository | default(none, true))]
  if etcd_container_runtime == 'docker' else
  [] if __etcd_kubelet_configures_runtime else
  ['--container-runtime=remote', '--container-runtime-endpoint=' ~ __etcd_runtime_endpoint]) }}

__etcd_answers: "{{ ansible_play_batch | map('extract', hostvars, '__etcd_request') }}"
# Usually no host needs a certificate. Then the list is empty, and the role skips the authority.
__etcd_reasons: "{{ __etcd_answers | map(attribute='reasons', default={}) | select | list }}"
# The settings with names for certificates, by host.
__etcd_locals: >-
  {{ dict(ansible_play_batch
  | zip(ansible_play_batch | map('extract', hostvars, 'cluster_etcd_local') | map('default', etcd_local))) }}
# The requests to sign, by host. The authority has none.
__etcd_requests: "{{ dict(ansible_play_batch | zip(__etcd_answers | map(attribute='requests', default={}))) }}"
