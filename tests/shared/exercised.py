# SPDX-License-Identifier: GPL-3.0-or-later
"""Which modules have really run. Those in no list here must run in tests/e2e or tests/operations, also in CI."""

from __future__ import annotations

RAN: set[str] = set()
"""Modules with a successful task in this session."""

ELSEWHERE = {
    "tests/external/test_2_hosts.py": ("certificate_issue", "certificate_request", "etcd_authority", "etcd_static_pod"),
    # The rest runs only on demand.
    "tests/backup/test_timer.py": ("cluster_backup", "latest_snapshot", "snapshot_etcd_key"),
    "tests/endpoint/test_2_change.py": ("cluster_endpoint", "node_endpoint"),
    "tests/external/test_6_foreign.py": ("api_server_etcd",),
    "tests/networks/test_proxy_mode.py": ("kube_proxy_mode",),
    "tests/offline/test_3_bundle.py": ("bundle_images", "offline_bundle"),
    "tests/operations/test_4_recover.py": ("control_plane_pods", "etcd_wipe"),
    "tests/operations/test_5_tuned_settings.py": ("kube_proxy_settings", "kubelet_settings"),
    "tests/operations/test_5_quorum.py": ("kubelet_restart",),
    "tests/operations/test_7_maintenance.py": ("before_shutdown", "node_ready"),
    "tests/operations/test_7_rotate_ca.py": ("cluster_ca", "cluster_ca_published"),
    "tests/upgrade/test_export.py": ("kubespray_node",),
    "tests/variants/test_certificates.py": ("pki_export", "pki_import"),
    "tests/variants/test_firewall_open.py": ("host_firewall",),
}
"""A session in which all tests of such a file pass must have run its modules. The fixture ``boot`` checks this."""

UNRECORDED = {
    "tests/etcd/test_image.py": ("etcd_image",),  # as a function
    "tests/etcd/test_restore.py": ("etcd_restore",),  # the same
    "tests/offline/test_3_bundle.py": ("bundle_packages",),  # the action host_packages calls it; on demand
    "tests/unit/test_old_names.py": (
        "cluster_snapshot_info",
        "cluster_snapshot_open",
        "kubeadm_config",
        "snapshot_key",
    ),
}
"""These modules are no tasks of recorded runs, so no record proves this list."""


def record(tasks):
    RAN.update(line["module"].removeprefix("kubeadm.ha.") for line in tasks if line["outcome"] == "ok")


def other_place(module):
    """The file that tests a listed module."""
    return next((path for path, names in (*ELSEWHERE.items(), *UNRECORDED.items()) if module in names), None)


def expect_modules_of(files):
    missing = {name: path for path in files for name in ELSEWHERE.get(path, ()) if name not in RAN}
    assert not missing, f"{__file__} lists modules that did not run: {missing}"
