# SPDX-License-Identifier: GPL-3.0-or-later
"""Saved clusters with one control plane and encrypted Secrets."""

import tempfile
from pathlib import Path

from restores import Cluster
from states import State
from support import INVENTORY, KUBECONFIG, host, lab, succeed, variables

ETCD = ["etcd1", "etcd2", "etcd3"]
BY_HAND = "/etc/of-the-user/tokens.csv"
COMMON = {"cluster_encryption": "secretbox", "cluster_kubeconfig_path": str(KUBECONFIG)}


def with_token_file(folder: Path) -> Cluster:
    """Describe two nodes whose API server reads a file that the user has put on its host."""
    volume = {"name": "tokens", "hostPath": "/etc/of-the-user", "mountPath": "/etc/of-the-user"}
    server = {"extraArgs": {"token-auth-file": BY_HAND}, "extraVolumes": [volume]}
    configuration = {**variables(INVENTORY)["cluster_configuration"], "apiServer": server}
    return Cluster(folder, {"control_plane": ["w3"], "workers": ["w4"]}, cluster_configuration=configuration, **COMMON)


def with_etcd_hosts(folder: Path) -> Cluster:
    """Describe two nodes and three etcd hosts."""
    groups = {"control_plane": ["w7"], "workers": ["w8"], "etcd": ETCD}
    return Cluster(folder, groups, cluster_etcd_topology="external", cluster_etcd_local="{{ lab_etcd }}", **COMMON)


def _build_with_token_file() -> None:
    lab("up", "w3", "w4")
    host("w3").check_output(f"mkdir /etc/of-the-user && echo by-hand,guest,1 >{BY_HAND}")
    with tempfile.TemporaryDirectory() as folder:
        succeed(with_token_file(Path(folder)).run("site"))


def _build_with_etcd_hosts() -> None:
    with tempfile.TemporaryDirectory() as folder:
        cluster = with_etcd_hosts(Path(folder))
        lab("up", *cluster.hosts)
        succeed(cluster.run("site"))


TOKEN_FILE = State("restore_token_file", _build_with_token_file)
ETCD_HOSTS = State("restore_etcd_hosts", _build_with_etcd_hosts)
