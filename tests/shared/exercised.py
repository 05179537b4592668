# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the test file that runs each module, and the one in which each playbook changes a cluster."""

from __future__ import annotations

RAN: set[str] = set()
"""For the present file: modules with a successful task, and playbooks whose change the search for secrets has seen."""

BY_FILE = {
    "tests/backup/test_timer.py": ("cluster_backup", "latest_snapshot", "snapshot_etcd_key"),
    "tests/restore/test_local_backups.py": ("local_backup",),
    "tests/e2e/test_build.py": ("cluster_plan", "host_packages", "inventory_check", "operation", "site.yml"),
    "tests/e2e/test_modules.py": (
        "certificate_info",
        "certificate_renew",
        "cluster_dns",
        "cluster_health",
        "cluster_node",
        "container_runtime",
        "encryption_keys",
        "etcd_maintenance",
        "etcd_member",
        "etcd_member_info",
        "etcd_snapshot",
        "held_packages",
        "host_prepared",
        "interrupted_packages",
        "join_credentials",
        "kubeadm_init",
        "kubeadm_join",
        "kubeadm_upgrade",
        "kubeconfigs",
        "kubelet_certificate",
        "kubelet_upgrade",
        "kubernetes_objects",
        "node_drain",
        "node_info",
        "node_labels",
        "node_security",
        "node_settings",
        "reboot_info",
        "service_config",
        "static_pod_restart",
        "user_access",
        "verified_binaries",
        "virtual_ip_info",
    ),
    "tests/endpoint/test_change.py": ("cluster_endpoint", "node_endpoint"),
    "tests/external/test_build.py": ("certificate_issue", "certificate_request", "etcd_authority", "etcd_static_pod"),
    "tests/external/test_foreign.py": ("api_server_etcd",),
    "tests/networks/test_proxy_mode.py": ("kube_proxy_mode",),
    "tests/offline/test_bundle.py": ("bundle_images", "offline_bundle"),
    "tests/operations/test_bundle.py": ("health_report", "support_bundle"),
    "tests/operations/test_certificates.py": ("certificates.yml", "certificates_plan"),
    "tests/operations/test_chart.py": ("helm_release",),
    "tests/operations/test_maintenance.py": (
        "before_shutdown",
        "etcd_maintenance.yml",
        "etcd_maintenance_plan",
        "node_ready",
        "reboot.yml",
        "reboot_plan",
    ),
    "tests/operations/test_certificate_timer.py": ("certificate_timer",),
    "tests/variants/test_coredns.py": ("coredns_settings",),
    "tests/variants/test_manifests.py": ("cluster_manifests",),
    "tests/restore/test_encrypted_repair.py": ("etcd_former_data",),
    "tests/operations/test_pod_range.py": ("pod_bridge",),
    "tests/operations/test_quorum.py": ("kubelet_restart",),
    "tests/faults/test_etcd_data.py": ("etcd_protection",),
    "tests/operations/test_recover.py": ("control_plane_pods", "etcd_wipe", "recover_verify"),
    "tests/operations/test_pools.py": (
        "pool_approver",
        "pool_identity",
        "pool_image.yml",
        "pool_image_plan",
        "pool_info",
        "pool_rules",
        "pool_token",
        "pools.yml",
        "pools_plan",
    ),
    "tests/operations/test_reset.py": ("kubeadm_reset", "reset.yml", "reset_plan", "reset_variables"),
    "tests/operations/test_rotate_ca.py": ("certificates_restart_check", "cluster_ca", "cluster_ca_published"),
    "tests/operations/test_scale.py": ("remove_node.yml", "remove_node_hosts", "remove_node_plan"),
    "tests/networks/test_change.py": ("change_network.yml", "change_network_plan", "network_change", "node_network"),
    "tests/applications/test_replace.py": ("replace.yml", "replace_input", "replace_plan", "replacement_record"),
    "tests/operations/test_secrets.py": (
        "export.yml",
        "export_info",
        "export_inventory",
        "kubespray_etcd",
        "self_hosting",
    ),
    "tests/operations/test_settings.py": ("control_plane_settings",),
    "tests/operations/test_snapshot.py": (
        "cluster_snapshot",
        "open_snapshot",
        "open_snapshot.yml",
        "rehearse_restore",
        "snapshot.yml",
    ),
    "tests/operations/test_obstacles.py": ("node_obstacles",),
    "tests/operations/test_success.py": ("hung_api_server",),
    "tests/operations/test_total_loss.py": ("cluster_restore", "recover.yml", "recover_plan"),
    "tests/operations/test_tuned_settings.py": ("kube_proxy_settings", "kubelet_settings"),
    "tests/operations/test_upgrade.py": (
        "control_plane_files",
        "drain_plan",
        "encryption.yml",
        "encryption_plan",
        "local_proxy",
        "pod_probe",
        "upgrade.yml",
        "upgrade_path",
        "upgrade_plan",
        "upgrade_rehearsal",
        "upgrade_settings",
        "upgrade_verdict",
        "plan_differences",
    ),
    "tests/systems/test_self_hosting.py": ("self_hosting.yml", "self_hosting_check", "self_hosting_plan"),
    "tests/upgrade/test_batches.py": ("waiting_nodes",),
    "tests/upgrade/test_export.py": ("kubespray_node",),
    "tests/variants/test_certificates.py": ("pki_export", "pki_import"),
    "tests/variants/test_firewall_open.py": ("host_firewall",),
    "tests/virtual_ip/test_kube_vip.py": ("kube_vip_handover", "kube_vip_upgrade"),
    "tests/networks/test_calico_restore.py": ("pod_addresses",),
    "tests/networks/test_upgrade.py": ("network_agent",),
}
"""If all tests of such a file pass, it must have run these. A unit test checks that none is missing."""

UNRECORDED = {
    "tests/unit/test_write_obstacles.py": ("write_obstacles",),
    "tests/unit/test_yaml_library.py": ("yaml_library",),
    "tests/etcd/test_image.py": ("etcd_image",),  # as a function
    "tests/etcd/test_restore.py": ("etcd_restore",),  # the same
    "tests/offline/test_bundle.py": ("bundle_packages",),  # the action host_packages calls it
    "tests/operations/test_reboot_obstacles.py": ("next_boot",),  # the action node_info calls it
    "tests/upgrade/test_kubespray.py": ("take_over_etcd.yml", "take_over_etcd_plan"),  # without the search for secrets
}
"""These are not in recorded runs, so no record proves this list."""


def record(tasks):
    RAN.update(line["module"].rpartition(".")[2] for line in tasks if line["outcome"] == "ok")


def expect_all_of(path):
    missing = set(BY_FILE.get(path, ())) - RAN
    assert not missing, f"{__file__} lists {sorted(missing)} for {path}, which ran only {sorted(RAN)}"
