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
    - kubeadm.ha.internal.certificates_plan
    - kubeadm.ha.internal.certificates_restart_check
    - cluster_backup
    - cluster_ca
    - cluster_ca_published
    - cluster_dns
    - cluster_endpoint
    - cluster_health
    - kubeadm.ha.internal.cluster_manifests
    - cluster_node
    - kubeadm.ha.internal.cluster_plan
    - kubeadm.ha.internal.cluster_restore
    - cluster_snapshot
    - container_runtime
    - control_plane_files
    - control_plane_pods
    - control_plane_settings
    - coredns_settings
    - drain_plan
    - kubeadm.ha.internal.encryption_keys
    - kubeadm.ha.internal.encryption_plan
    - etcd_authority
    - kubeadm.ha.internal.etcd_former_data
    - etcd_image
    - etcd_maintenance
    - kubeadm.ha.internal.etcd_maintenance_plan
    - etcd_member
    - etcd_member_info
    - etcd_protection
    - etcd_restore
    - etcd_snapshot
    - etcd_static_pod
    - etcd_wipe
    - export_info
    - export_inventory
    - kubeadm.ha.internal.health_report
    - held_packages
    - helm_release
    - host_firewall
    - host_packages
    - kubeadm.ha.internal.host_prepared
    - kubeadm.ha.internal.hung_api_server
    - interrupted_packages
    - kubeadm.ha.internal.inventory_check
    - join_credentials
    - kubeadm.ha.internal.kube_proxy_mode
    - kube_proxy_settings
    - kube_vip_handover
    - kube_vip_upgrade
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
    - kubeadm.ha.internal.kubespray_etcd
    - kubeadm.ha.internal.kubespray_node
    - kubeadm.ha.internal.latest_snapshot
    - kubeadm.ha.internal.local_backup
    - local_proxy
    - network_agent
    - kubeadm.ha.internal.next_boot
    - node_drain
    - node_endpoint
    - node_info
    - node_labels
    - kubeadm.ha.internal.node_obstacles
    - node_ready
    - node_security
    - node_settings
    - offline_bundle
    - open_snapshot
    - kubeadm.ha.internal.operation
    - pki_export
    - pki_import
    - pod_addresses
    - pod_bridge
    - kubeadm.ha.internal.pod_probe
    - reboot_info
    - kubeadm.ha.internal.reboot_plan
    - kubeadm.ha.internal.recover_plan
    - kubeadm.ha.internal.recover_verify
    - rehearse_restore
    - kubeadm.ha.internal.remove_node_hosts
    - kubeadm.ha.internal.remove_node_plan
    - kubeadm.ha.internal.reset_plan
    - kubeadm.ha.internal.reset_variables
    - self_hosting
    - kubeadm.ha.internal.self_hosting_check
    - kubeadm.ha.internal.self_hosting_plan
    - service_config
    - snapshot_etcd_key
    - static_pod_restart
    - kubeadm.ha.internal.support_bundle
    - kubeadm.ha.internal.take_over_etcd_plan
    - kubeadm.ha.internal.upgrade_path
    - kubeadm.ha.internal.upgrade_plan
    - kubeadm.ha.internal.upgrade_rehearsal
    - kubeadm.ha.internal.upgrade_settings
    - kubeadm.ha.internal.upgrade_verdict
    - user_access
    - verified_binaries
    - virtual_ip_info
    - kubeadm.ha.internal.yaml_library
plugin_routing:
  callback:
    phases:
      tombstone:
        removal_version: 2.0.0
        warning_text: Set stdout_callback to kubeadm.ha.compact.
  modules:
    cluster_snapshot_info:
      tombstone:
        removal_version: 2.0.0
        warning_text: Use kubeadm.ha.open_snapshot in check mode.
    cluster_snapshot_open:
      tombstone:
        removal_version: 2.0.0
        warning_text: Use kubeadm.ha.open_snapshot.
    kubeadm_config:
      tombstone:
        removal_version: 2.0.0
        warning_text: Use kubeadm.ha.kubeadm_init or kubeadm.ha.kubeadm_join.
    snapshot_key:
      tombstone:
        removal_version: 2.0.0
        warning_text: Use kubeadm.ha.open_snapshot.
    certificates_plan: &step
      tombstone:
        removal_version: 2.0.0
        warning_text: It was a step of a playbook. Run the playbook, as docs/migration.md of kubeadm.ha says.
    cluster_manifests: *step
    cluster_plan: *step
    cluster_restore: *step
    encryption_keys: *step
    encryption_plan: *step
    health_report: *step
    host_prepared: *step
    kube_proxy_mode: *step
    kubespray_etcd: *step
    kubespray_node: *step
    latest_snapshot: *step
    operation: *step
    pod_probe: *step
    reboot_plan: *step
    recover_plan: *step
    recovery_plan: *step
    removal_plan: *step
    remove_node_plan: *step
    reset_plan: *step
    support_bundle: *step
    upgrade_plan: *step
    upgrade_settings: *step
    # Each module without an action plugin of its own. This one gives PyYAML to a host that lacks it.
    api_server_etcd: &with_yaml
      action_plugin: kubeadm.ha.internal.yaml_library
    before_shutdown: *with_yaml
    bundle_packages: *with_yaml
    certificate_info: *with_yaml
    certificate_issue: *with_yaml
    certificate_renew: *with_yaml
    certificate_request: *with_yaml
    certificate_timer: *with_yaml
    cluster_ca: *with_yaml
    cluster_ca_published: *with_yaml
    cluster_dns: *with_yaml
    cluster_endpoint: *with_yaml
    cluster_health: *with_yaml
    cluster_node: *with_yaml
    cluster_snapshot: *with_yaml
    container_runtime: *with_yaml
    control_plane_pods: *with_yaml
    control_plane_settings: *with_yaml
    coredns_settings: *with_yaml
    internal.encryption_keys: *with_yaml
    etcd_authority: *with_yaml
    internal.etcd_former_data: *with_yaml
    etcd_image: *with_yaml
    etcd_maintenance: *with_yaml
    etcd_member: *with_yaml
    etcd_member_info: *with_yaml
    etcd_protection: *with_yaml
    etcd_restore: *with_yaml
    etcd_snapshot: *with_yaml
    etcd_static_pod: *with_yaml
    etcd_wipe: *with_yaml
    export_info: *with_yaml
    held_packages: *with_yaml
    host_firewall: *with_yaml
    internal.host_prepared: *with_yaml
    internal.hung_api_server: *with_yaml
    interrupted_packages: *with_yaml
    join_credentials: *with_yaml
    internal.kube_proxy_mode: *with_yaml
    kube_proxy_settings: *with_yaml
    kube_vip_handover: *with_yaml
    kube_vip_upgrade: *with_yaml
    kubeadm_init: *with_yaml
    kubeadm_join: *with_yaml
    kubeadm_reset: *with_yaml
    kubeadm_upgrade: *with_yaml
    kubelet_certificate: *with_yaml
    kubelet_restart: *with_yaml
    kubelet_settings: *with_yaml
    kubelet_upgrade: *with_yaml
    kubernetes_objects: *with_yaml
    internal.kubespray_etcd: *with_yaml
    internal.kubespray_node: *with_yaml
    local_proxy: *with_yaml
    network_agent: *with_yaml
    internal.next_boot: *with_yaml
    node_drain: *with_yaml
    node_endpoint: *with_yaml
    node_labels: *with_yaml
    internal.node_obstacles: *with_yaml
    node_ready: *with_yaml
    node_security: *with_yaml
    node_settings: *with_yaml
    pki_export: *with_yaml
    pki_import: *with_yaml
    pod_addresses: *with_yaml
    pod_bridge: *with_yaml
    internal.pod_probe: *with_yaml
    reboot_info: *with_yaml
    self_hosting: *with_yaml
    service_config: *with_yaml
    snapshot_etcd_key: *with_yaml
    static_pod_restart: *with_yaml
    internal.upgrade_settings: *with_yaml
    user_access: *with_yaml
    virtual_ip_info: *with_yaml
