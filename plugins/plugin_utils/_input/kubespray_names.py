# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of kubespray, and ours for them. The plan's hints and the table in the manual both come from here."""

from __future__ import annotations

from typing import NamedTuple


class Translation(NamedTuple):
    """Variables of kubespray that have the same counterpart.

    Attributes:
        theirs: their names, with spaces between them.
        ours: the variable of the collection.
        note: what the user also has to know, as sentences.
    """

    theirs: str
    ours: str
    note: str = ""


_FLAGS_STAY = "An exported cluster keeps kubespray's flags instead."
TRANSLATIONS = (
    Translation("kube_version", "cluster_kubernetes_version"),
    Translation("dns_domain", "cluster_dns_domain"),
    Translation("ip ip6 access_ip access_ip6", "cluster_node_address"),
    Translation(
        "kube_override_hostname", "cluster_node_name", "The default is the host name, and not the inventory name."
    ),
    Translation(
        "loadbalancer_apiserver apiserver_loadbalancer_domain_name kube_apiserver_port",
        "cluster_control_plane_endpoint",
    ),
    Translation("loadbalancer_apiserver_localhost", "cluster_load_balancer", "Set it to `local`."),
    Translation("kube_vip_enabled", "cluster_virtual_ip_provider"),
    Translation("kube_vip_address", "cluster_virtual_ip"),
    Translation("kube_vip_interface", "cluster_virtual_ip_interface"),
    Translation(
        "kube_pods_subnet kube_pods_subnet_ipv6 ipv4_stack ipv6_stack enable_dual_stack_networks", "cluster_pod_subnet"
    ),
    Translation("kube_service_addresses kube_service_addresses_ipv6", "cluster_service_subnet"),
    Translation("kube_network_plugin", "cluster_network"),
    Translation("calico_ipip_mode calico_vxlan_mode calico_network_backend", "cluster_calico_mode"),
    Translation(
        "kube_proxy_mode kube_proxy_strict_arp",
        "cluster_kube_proxy_configuration",
        "Its fields are `mode` and `ipvs.strictARP`.",
    ),
    Translation("kube_proxy_remove kubeadm_init_phases_skip", "cluster_kubeadm_skip_phases"),
    Translation("disable_host_firewall", "cluster_firewall"),
    Translation("container_manager", "cluster_container_runtime"),
    Translation("containerd_version crio_version", "cluster_container_runtime_version"),
    Translation(
        "containerd_registries_mirrors containerd_registries crio_registries docker_registry_mirrors",
        "cluster_registry_mirrors",
    ),
    Translation("containerd_registry_auth crio_registry_auth", "cluster_registry_credentials"),
    Translation("kube_image_repo", "cluster_image_repository"),
    Translation("dl_k8s_io_url", "cluster_release_url", "Add `/release` to the URL."),
    Translation("bin_dir", "cluster_bin_dir"),
    Translation("http_proxy https_proxy no_proxy additional_no_proxy", "cluster_proxy"),
    Translation(
        "auto_renew_certificates auto_renew_certificates_systemd_calendar",
        "cluster_certificate_renewal",
        "The renewal is on by default.",
    ),
    Translation(
        "upstream_dns_servers coredns_external_zones", "cluster_coredns", "Its keys are `forwarders` and `zones`."
    ),
    Translation("enable_nodelocaldns", "cluster_dns_cache", "It is for a new cluster."),
    Translation("etcd_deployment_type etcd_kubeadm_enabled", "cluster_etcd_topology"),
    Translation("supplementary_addresses_in_ssl_keys", "cluster_configuration", "Its field is `apiServer.certSANs`."),
    Translation(
        "kube_kubeadm_apiserver_extra_args kube_kubeadm_controller_extra_args kube_kubeadm_scheduler_extra_args "
        "kube_feature_gates kube_apiserver_node_port_range kube_apiserver_bind_address kube_network_node_prefix "
        "kube_network_node_prefix_ipv6",
        "cluster_configuration",
        "Write flags into the `extraArgs` of each component.",
    ),
    Translation(
        "kubelet_max_pods kube_reserved system_reserved kubelet_config_extra_args",
        "cluster_kubelet_configuration",
        "For one group, set `cluster_node_kubelet_configuration`.",
    ),
    Translation(
        "cloud_provider external_cloud_provider",
        "cluster_join_configuration",
        "Give the kubelet `cloud-provider: external` there and in `cluster_init_configuration`.",
    ),
    Translation("additional_sysctl", "cluster_sysctls", "It is a mapping."),
    Translation("node_labels", "cluster_node_labels"),
    Translation("node_taints", "cluster_node_taints"),
    Translation("kube_encrypt_secret_data", "cluster_encryption", _FLAGS_STAY),
    Translation("kubernetes_audit", "cluster_audit_log", _FLAGS_STAY),
    Translation("kube_oidc_auth", "cluster_oidc", _FLAGS_STAY),
    Translation("local_path_provisioner_enabled", "cluster_storage"),
    Translation("ingress_nginx_enabled gateway_api_enabled", "cluster_gateway"),
    Translation("metrics_server_enabled", "cluster_metrics_server"),
    Translation("metallb_enabled metallb_config metallb_ip_range", "cluster_metallb_addresses"),
    Translation(
        "cert_manager_enabled argocd_enabled dashboard_enabled registry_enabled local_volume_provisioner_enabled "
        "node_feature_discovery_enabled",
        "cluster_charts",
    ),
)
BY_NAME = {name: translation for translation in TRANSLATIONS for name in translation.theirs.split()}
