# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for an etcd that does not run on the control planes."""

from __future__ import annotations

import posixpath

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, Type

from ..kinds import Variable

# A reset empties the folder of etcd's data.
_SYSTEM_FOLDERS = {
    *("", "bin", "boot", "dev", "etc", "home", "lib", "mnt", "opt", "proc", "root", "run", "sbin", "srv", "sys", "tmp"),
    *("usr", "usr/local", "var", "var/lib", "var/log"),
}
_ETCD_DATA = Type(
    "an absolute path of a folder for etcd alone, such as /srv/etcd",
    lambda value: value.startswith("/") and posixpath.normpath(value).strip("/") not in _SYSTEM_FOLDERS,
    action="Correct the path.",
)
_MILLISECONDS = Type("a whole number of milliseconds above 0", lambda value: value > 0)

ETCD = {
    "cluster_etcd_topology": Variable(
        str,
        "`stacked`: etcd runs on the control planes. `external`: etcd runs elsewhere (*fixed*).",
        default="stacked",
        choices=("stacked", "external"),
        shared=True,
    ),
    "cluster_etcd_endpoints": Variable(
        list,
        "The client URLs of an unmanaged external etcd. Only with `external`, and without hosts in the group `etcd`.",
    ),
    "cluster_etcd_ca_file": Variable(
        str,
        "For an unmanaged external etcd: the path of its CA certificate on the control planes (*fixed*).",
        default_text="`/etc/kubernetes/pki/etcd/ca.crt`",
        form=TYPES["path"],
    ),
    "cluster_etcd_certificate_file": Variable(
        str,
        "The path of the client certificate (*fixed*).",
        default_text="`/etc/kubernetes/pki/apiserver-etcd-client.crt`",
        form=TYPES["path"],
    ),
    "cluster_etcd_key_file": Variable(
        str,
        "The path of its key (*fixed*).",
        default_text="`/etc/kubernetes/pki/apiserver-etcd-client.key`",
        form=TYPES["path"],
    ),
    "cluster_etcd_data_dir": Variable(
        str,
        "For etcd hosts: the data directory. A run never moves it.",
        default="/var/lib/etcd",
        form=_ETCD_DATA,
        groups=("etcd",),
    ),
    "cluster_etcd_client_port": Variable(
        int, "For etcd hosts: the port for API servers.", default=2379, form=TYPES["port"], groups=("etcd",)
    ),
    "cluster_etcd_peer_port": Variable(
        int, "For etcd hosts: the port for other members.", default=2380, form=TYPES["port"], groups=("etcd",)
    ),
    "cluster_etcd_heartbeat_milliseconds": Variable(
        int,
        "For etcd hosts: the heartbeat interval, about the round-trip time between members.",
        default=100,
        form=_MILLISECONDS,
        groups=("etcd",),
    ),
    "cluster_etcd_election_milliseconds": Variable(
        int,
        "For etcd hosts: the election timeout. At least 5 heartbeats and 10 round trips, at most 50000.",
        default=1000,
        form=_MILLISECONDS,
        groups=("etcd",),
    ),
    "cluster_etcd_extra_args": Variable(
        dict,
        "For etcd hosts: more flags of etcd, without dashes. A change restarts one member at a time. A [stacked "
        "etcd](operations/settings.md#stacked-etcd) has another setting.",
        groups=("etcd",),
    ),
    "cluster_etcd_local": Variable(
        dict,
        "For etcd hosts: more fields of kubeadm's `etcd.local`, such as `imageTag` and `serverCertSANs`.",
        groups=("etcd",),
    ),
}
