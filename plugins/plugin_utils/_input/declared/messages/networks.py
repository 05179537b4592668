# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about the pod network, Services and the cluster DNS."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "AddressFamily": Code(
        "The address of a control plane has another family (IPv4 or IPv6) than the first service subnet.",
        "Set its `cluster_node_address`, or change the order in both subnets.",
    ),
    "ClusterDNS": Code(
        "Cluster DNS does not resolve the name of the Service `kubernetes` for a node.",
        "See the logs of CoreDNS and of kube-proxy.",
    ),
    "ClusterDNSNotReady": Code(
        "Pods of cluster DNS are not Ready.", "See the events of these pods: `kubectl -n kube-system get events`."
    ),
    "ClusterDNSOnOneNode": Code(
        "Most pods of cluster DNS run on one node. If it fails, names in the cluster do not resolve for some minutes.",
        "Run `site.yml`, which distributes them.",
    ),
    "CNIConfiguration": Code(
        "New node: it has CNI configuration files of another pod network. Existing cluster: its nodes use another "
        "pod network than `cluster_network`.",
        "New node: remove these files. The container runtime uses the first one by name. Existing cluster: set "
        "`cluster_network` to `none`.",
    ),
    "CoreDNSSettings": Code(
        "CoreDNS lacks a setting of [`cluster_coredns`](dns.md), or does not start with it.",
        "Correct the cause in the message, and run `site.yml`.",
    ),
    "CPUFeatures": Code(
        "A node's processor lacks x86-64-v2, which Calico needs from 3.31 on.",
        "Give the virtual machine a newer processor model, such as `host`.",
    ),
    "DNSCache": Code(
        "Pods do not use the [node-local DNS cache](dns.md#a-cache-on-each-node), it lacks pods or objects, or the "
        "cluster has another one.",
        "Follow the message.",
    ),
    "FormerNetwork": Code(
        "A new host has BPF programs of a former Cilium. They can send requests for Services and cluster DNS to pods "
        "that no longer exist.",
        "Reboot the host.",
    ),
    "Hairpin": Code(
        "A pod cannot reach itself through its Service, because its bridge has no hairpin mode.",
        "Set `hairpinMode` in the configuration of the pod network, and restart the pods.",
    ),
    "HostPort": Code(
        "A pod has a `hostPort`, and the pod network does not map ports.",
        "Add the plugin `portmap` with the capability `portMappings`. For Cilium, see [its "
        "preset](reference/charts.md#cilium).",
    ),
    "ManifestConflict": Code(
        "A manifest of the pod network has another pod subnet, IP family or folder for CNI plugins than the "
        "cluster's variables.",
        "Correct the manifest or the variable.",
    ),
    "MissingKubeProxy": Code(
        "The DaemonSet of kube-proxy is gone, or has no pod on a node. Old Services may still answer, but no change "
        "reaches the nodes.",
        "Create it again, or skip its phase if your pod network replaces it.",
    ),
    "MTU": Code(
        "Nodes in one subnet have different MTUs, or packets of full size get lost between two pods.",
        "Set the same MTU on all hosts. An overlay network needs a smaller one than the hosts.",
    ),
    "NetworkAddress": Code(
        "Calico or Flannel has published a wrong address for a node: that of another node, the virtual IP, or one "
        "that other nodes do not reach. It is a warning while the node's pods reach other nodes. Or a new node lacks "
        "the second address for Calico's dual stack.",
        "Add the missing address. Or correct `IP_AUTODETECTION_METHOD` of Calico or `--iface` of Flannel. Then "
        "delete the network's pod on this node.",
    ),
    "NetworkChange": Code(
        "A [change of the pod network](operations/change_network.md) is unfinished, or cannot begin.",
        "Finish it with `change_network.yml`, or do what the message says.",
    ),
    "NetworkPluginFile": Code(
        "A file that Calico's CNI plugin needs is missing, or the API refuses the token in `calico-kubeconfig`. No "
        "pod starts or ends on this node.",
        "Run the printed command. The new pod of `calico-node` writes the file again.",
    ),
    "NetworkPolicyIgnored": Code(
        "The cluster has NetworkPolicy objects, but the pod network ignores them. Or it has AdminNetworkPolicy "
        "objects, which [Calico ignores from 3.32 "
        "on](operations/upgrade_network.md#what-newer-releases-of-calico-change).",
        "Set [`cluster_network_policy: true`](applications.md#network-policies), and run `site.yml`. If another "
        "program enforces them, set it to `false`. For Calico, replace the objects.",
    ),
    "NetworkPoolFull": Code(
        "Calico or Cilium has no free address for a pod.",
        "For Calico, add an IPPool or release leaked addresses. For Cilium, move pods to other nodes.",
    ),
    "NetworkTunnel": Code(
        "The pods of a node and those of other nodes do not reach each other, although the pod network runs.",
        "Open the port in the message between all nodes, also in security groups. See [A firewall](firewall.md).",
    ),
    "NetworkUpgrade": Code(
        "An [upgrade of the pod network](operations/upgrade_network.md) is unfinished, or cannot begin.",
        "Finish it with `upgrade.yml -e upgrade_network=true`, or do what the message says.",
    ),
    "OldNetworkObjects": Code(
        "The cluster has objects of the pod network that are no longer in its manifests.",
        "Delete them if the network does not need them.",
    ),
    "PodNetwork": Code(
        "A node or a probe pod cannot connect to a pod on another node.",
        "Check firewalls, network policies and the network card of the pod network. In a cloud, see [its "
        "settings](site.md#a-cloud).",
    ),
    "PodRoutes": Code(
        "With `cluster_network: bridge`, a node has no route to the pods of another node.",
        "Check that all nodes have an address in the same subnet. `journalctl -u bridge-network` shows the reason.",
    ),
    "PolicyEnforcement": Code(
        "kube-router does not run on a node, or cannot write its rules. [Network "
        "policies](applications.md#network-policies) may not protect the pods there.",
        "`site.yml` restores deleted objects. `kubectl describe` on its pod in `kube-system` shows why the pod is "
        "not Ready.",
    ),
    "ProxyMode": Code(
        "A change of kube-proxy's mode has failed on a node, or has not reached all nodes. Or the kernel or "
        "Kubernetes is too old for `nftables`.",
        "See [Change the mode of kube-proxy](operations/proxy_mode.md#if-it-stops).",
    ),
    "ServiceUnreachable": Code(
        "A node cannot connect to the address of the Service `kubernetes`.", "See the log of kube-proxy on this node."
    ),
    "StalePodAddress": Code(
        "A pod uses an address that is not reserved for it: with Calico after a restore, or with `bridge` after the "
        "loss of its lease. Or such a pod is not Ready after its restart.",
        "Run `recover.yml`, or delete the pod.",
    ),
    "StalePodRange": Code(
        "The bridge `cni0` of a node has another range than the `podCIDR` of its Node object, for example after "
        "`kubectl delete node`. No pod starts there.",
        "With `cluster_network: bridge`, run `recover.yml`. With Flannel, reboot the host.",
    ),
    "SubnetOverlap": Code(
        "The pod subnet, the service subnet, the endpoint or the network of a host overlap.",
        "Choose another subnet, or remove the address or route from the host.",
    ),
    "SubnetSize": Code(
        "A subnet is too small for the nodes or the Services, or larger than Kubernetes allows.",
        "Choose another size, or change `node-cidr-mask-size`.",
    ),
    "UnmanagedNetwork": Code(
        "`cluster_network` is `none`, but an earlier run installed a pod network.",
        "Nothing, if you manage the network. Otherwise set `cluster_network` to its old value.",
    ),
}
