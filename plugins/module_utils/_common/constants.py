# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paths, ports and names that Kubernetes, kubeadm and this collection use on hosts."""

from __future__ import annotations

KUBERNETES = "/etc/kubernetes"
MANIFESTS = f"{KUBERNETES}/manifests"
CLUSTER_CA = f"{KUBERNETES}/pki/ca.crt"
SHARED_KEY = f"{KUBERNETES}/pki/sa.key"  # every control plane has it, and no worker

ADMIN_CONF = f"{KUBERNETES}/admin.conf"
# kubeadm init writes it since 1.29. Its group is system:masters, whose rights need no binding.
SUPER_ADMIN_CONF = f"{KUBERNETES}/super-admin.conf"
CONTROLLER_MANAGER_CONF = f"{KUBERNETES}/controller-manager.conf"
SCHEDULER_CONF = f"{KUBERNETES}/scheduler.conf"

KUBELET = "/var/lib/kubelet"
KUBELET_CONFIGURATION = f"{KUBELET}/config.yaml"
KUBELET_CONF = f"{KUBERNETES}/kubelet.conf"
BOOTSTRAP_CONF = f"{KUBERNETES}/bootstrap-kubelet.conf"
# The kubelet's client certificate and key in one file. It exists after the API server has signed the certificate.
KUBELET_CERTIFICATE = f"{KUBELET}/pki/kubelet-client-current.pem"
# The user name of a kubelet is this prefix and its node's name (Kubernetes' node authorization).
NODE_USER = "system:node:"

KUBESPRAY_FLAGS, KUBESPRAY_KUBELET = f"{KUBERNETES}/kubelet.env", f"{KUBERNETES}/kubelet-config.yaml"
KUBESPRAY_CERTIFICATES = f"{KUBERNETES}/ssl"
# A takeover copies kubespray's unit to this file before it changes the kubelet.
KUBESPRAY_UNIT = f"{KUBERNETES}/kubelet.service.kubespray"

CONTROL_PLANE_PODS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
POD_MANIFESTS = tuple(f"{MANIFESTS}/{pod}.yaml" for pod in CONTROL_PLANE_PODS)
# Marks a node that node_drain has cordoned. The value is the owner.
DRAINED = "kubeadm.ha/drain"
# The key of a taint with which new pods prefer other nodes. The drain removes it.
AWAITS_DRAIN = "kubeadm.ha/awaits-drain"
# The playbooks do not run at the same time, so each may remove the marks of the others. Version 1.0 wrote "cordoned".
PLAYBOOK_OWNERS = ("upgrade", "reboot", "change_network", "remove_node", "site", "cordoned")
# On a node whose hooks have not ended, with the operation and the next hook, such as "reboot:after_node".
OPEN_HOOK = "kubeadm.ha/hook"
# The label of pods that a run starts to ask the cluster something.
TEMPORARY = "kubeadm.ha/temporary"
ZONE = "topology.kubernetes.io/zone"
# The label with the name of a pool, on its nodes and on its token.
POOL = "kubeadm.ha/pool"
POOL_APPROVER = "pool-approver.service"
POOL_APPROVER_UNIT = f"/etc/systemd/system/{POOL_APPROVER}"
# Not below /opt/kubeadm-ha, where a new file makes site.yml prepare the host again.
POOL_PROGRAMS = "/opt/kubeadm-ha-pools"
POD_LOGS = "/var/log/pods"

# The files of the security profile, and the beginning of the names of the volumes that this collection adds.
OWN_FILES, OWN_VOLUME = f"{KUBERNETES}/kubeadm.ha", "kubeadm-ha-"
AUTHENTICATION_FILE = f"{OWN_FILES}/authentication.yaml"
ENCRYPTION_FOLDER = f"{OWN_FILES}/encryption"
ENCRYPTION_FILE = f"{ENCRYPTION_FOLDER}/config.yaml"

ETCD_MANIFEST = f"{MANIFESTS}/etcd.yaml"
# The configuration from which kubeadm last wrote the manifest of an etcd host. It is written after the manifest.
ETCD_CONFIGURATION = "/etc/kubernetes/kubeadm-etcd.yaml"
ETCD_DATA_DIR = "/var/lib/etcd"
ETCD_CLIENT_PORT = 2379
# With this drop-in, the kubelet of an etcd host runs static pods without a cluster.
SERVICE_MANAGER = "/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf"

API_PORT = 6443
KUBELET_PORTS = (10248, 10250)
CONTROL_PLANE_PORTS = (API_PORT, *KUBELET_PORTS, 10257, 10259)
ETCD_PORTS = (ETCD_CLIENT_PORT, 2380, 2381)
NODE_PORTS = (30000, 32767)

DOWNLOADS = "/var/cache/kubeadm.ha"
CONTAINERD_CONFIG = "/etc/containerd/config.toml"
CONTAINERD_ORIGINAL = f"{CONTAINERD_CONFIG}.orig"
HAPROXY = "/etc/haproxy/haproxy.cfg"
KEEPALIVED = "/etc/keepalived/keepalived.conf"
# Where runs keep snapshots of etcd before they change it.
SNAPSHOTS = "/var/backups/kubeadm.ha"
RESTORE_RECORD = f"{KUBERNETES}/kubeadm.ha-restore.json"

CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
KUBEADM_CONFIG = f"{CONFIG_MAPS}/kubeadm-config"
# playbooks/files/kubelet_approver.py reads it.
KUBELET_NAMES = f"{CONFIG_MAPS}/kubeadm-ha-kubelets"

POD_SUBNET, SERVICE_SUBNET = "cluster_pod_subnet", "cluster_service_subnet"

POD_BRIDGES = ("cni0", "kube-bridge")
CNI_CONFIGURATIONS = "/etc/cni/net.d"
BRIDGE_CONFIGURATION = "10-bridge.conflist"
# roles/cni/files/bridge_network.py writes this file while it runs.
MISSING_ROUTES = "/run/bridge-network/missing"
NETWORK_RECORD_NAMESPACE, NETWORK_RECORD_NAME = "kube-system", "kubeadm-ha-network"
SETTINGS_RECORD = "kubeadm-ha-settings"
NETWORK_RECORD = f"/api/v1/namespaces/{NETWORK_RECORD_NAMESPACE}/configmaps/{NETWORK_RECORD_NAME}"

# The only Python that the distribution's packages, such as python3-cryptography, serve.
SYSTEM_PYTHON = "/usr/bin/python3"
