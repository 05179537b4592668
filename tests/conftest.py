# SPDX-License-Identifier: GPL-3.0-or-later
"""Markers that select tests by subject. The fixtures for the lab are in shared/lab_fixtures.py."""

from __future__ import annotations

import re

import pytest

pytest.register_assert_rewrite("secrecy")

SUBJECTS = {
    "certificates": "certificat|pki|x509|authority|expiry|kubeconfig",
    "container_runtime": "runtime|containerd|crio|docker|registry|mirror",
    "etcd": "etcd|member|quorum|learner|raft",
    "load_balancer": "load_balancer|balanc|haproxy|virtual_ip|keepalived|kube_vip",
    "network": "network|subnet|route|cni|dns",
    "packages": "package|apt|binar|program|installation",
    "snapshot": "snapshot|restore|age",
    "upgrade": "upgrade",
}
"""By marker, words in the names of tests and their files. Example: `pytest tests/unit -m load_balancer`."""


def pytest_configure(config: pytest.Config) -> None:
    for subject in SUBJECTS:
        config.addinivalue_line("markers", f"{subject}: tests on this subject")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.stem}::{item.name}"
        for subject, pattern in SUBJECTS.items():
            if re.search(rf"(?:^|_|::)(?:{pattern})", name):
                item.add_marker(subject)
