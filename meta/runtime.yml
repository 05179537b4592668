---
requires_ansible: ">=2.18.0"
action_groups:
  all:
    - api_server_etcd
    - before_shutdown
    - bundle_images
    - bundle_packages
    - certificate_info
    - certificate_issue
    - certificate_renew
    - certificate_request
    - certificate_timer
    - certificates_plan
    - cluster_backup
    - cluster_ca
    - cluster_ca_published
    - cluster_dns
    - cluster_endpoint
    - cluster_health
    - cluster_manifests
    - cluster_node
    - cluster_plan
    - cluster_restore
    - cluster_snapshot
    - cluster_snapshot_info
    - cluster_snapshot_open
    - container_runtime
    - control_plane_files
    - control_plane_pods
    - control_plane_settings
    - coredns_settings
    - drain_plan
    - encryption_keys
    - encryption_plan
    - etcd_authority
    - etcd_image
    - etcd_maintenance
    - etcd_member
    - etcd_member_info
    - etcd_restore
    - etcd_snapshot
    - etcd_static_pod
    - etcd_wipe
    - export_info
    - export_inventory
    - health_report
    - held_packages
    - helm_release
    - host_firewall
    - host_packages
    - host_prepared
    - interrupted_packages
    - join_credentials
    - kube_proxy_mode
    - kube_proxy_settings
    - kube_vip_handover
    - kube_vip_upgrade
    - kubeadm_config
    - kubeadm_init
    - kubeadm_join
    - kubeadm_reset
    - kubeadm_upgrade
    - kubeconfigs
    - kubelet_certificate
    - kubelet_restart
    - kubelet_settings
    - kubelet_upgrade
    - kubernetes_objects
    - kubespray_etcd
    - kubespray_node
    - latest_snapshot
    - local_proxy
    - network_agent
    - node_drain
    - node_endpoint
    - node_info
    - node_labels
    - node_ready
    - node_security
    - node_settings
    - offline_bundle
    - open_snapshot
    - operation
    - pki_export
    - pki_import
    - pod_addresses
    - pod_bridge
    - pod_probe
    - reboot_info
    - reboot_plan
    - recover_plan
    - rehearse_restore
    - remove_node_plan
    - reset_plan
    - self_hosting
    - service_config
    - snapshot_etcd_key
    - snapshot_key
    - static_pod_restart
    - support_bundle
    - upgrade_plan
    - upgrade_settings
    - user_access
    - verified_binaries
    - virtual_ip_info
# Ansible requires a removal version. Old names stay in every release: see docs/compatibility.md.
plugin_routing:
  action:
    recovery_plan:
      redirect: kubeadm.ha.recover_plan
    removal_plan:
      redirect: kubeadm.ha.remove_node_plan
  callback:
    phases:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.compact. No removal is planned.
  modules:
    cluster_snapshot_info:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.open_snapshot in check mode. No removal is planned.
    cluster_snapshot_open:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.open_snapshot. No removal is planned.
    kubeadm_config:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.kubeadm_init or kubeadm.ha.kubeadm_join. No removal is planned.
    snapshot_key:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.open_snapshot. No removal is planned.
    recovery_plan:
      redirect: kubeadm.ha.recover_plan
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.recover_plan. No removal is planned.
    removal_plan:
      redirect: kubeadm.ha.remove_node_plan
      deprecation:
        removal_version: 99.0.0
        warning_text: Use kubeadm.ha.remove_node_plan. No removal is planned.
