# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about control planes, kubelets and kubeadm."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "ChangedByHand": Code(
        "Drift: a manifest, CoreDNS, kube-proxy or the configuration of a kubelet has a setting that kubeadm's "
        "ConfigMaps lack. kubeadm would undo it. Or another program has changed a release of `cluster_charts`.",
        "[Add it to the inventory](operations/settings.md), and run `site.yml`. Or [add the "
        "patch](operations/upgrade.md#changes-by-hand) that the message names.",
    ),
    "ComponentDown": Code(
        "A component of the cluster does not run or is not healthy, or a pod with a critical priority is not Ready.",
        "Correct what its log says. If its service is stopped, start it, for example with `systemctl start kubelet`.",
    ),
    "ComponentRestarts": Code(
        "A pod with a critical priority has restarted at least 5 times, and has crashed in the last 10 minutes. A "
        "pod of the control plane or of etcd has not crashed if a playbook has ended it, such as after a renewal of "
        "certificates.",
        "Run `kubectl --namespace NAMESPACE logs --previous POD`.",
    ),
    "ControlPlaneNodesReady": Code(
        "The node of a control plane is not Ready.", "See the kubelet's journal on that host."
    ),
    "CordonedNode": Code(
        "A run has cordoned a node. It was interrupted, or it is still working on the node.",
        "If no other run is working on the node, repeat the command that has stopped, or run `reboot.yml`. It [tests "
        "the node, and uncordons it](operations/applications.md#after-a-failure).",
    ),
    "FileDiffers": Code(
        "A file that control plane pods read differs between hosts, or from the inventory.",
        "Put it into `cluster_control_plane_files`, and run `site.yml`.",
    ),
    "ForeignCluster": Code(
        "A host, a CA, a snapshot or the control plane endpoint belongs to another cluster.",
        "Correct the inventory, the endpoint or the snapshot's path, or reset the host. If the message names "
        "`ca.crt`, compare that file on all control planes.",
    ),
    "InterruptedInit": Code(
        "`kubeadm init` is not complete on the first control plane.", "Include this host in the run."
    ),
    "InvalidConfiguration": Code(
        "A program rejects its new configuration. The old configuration is unchanged.",
        "Correct the setting in the message.",
    ),
    "KubeadmFailed": Code("kubeadm failed. The message has its errors.", "Correct the cause, and run again."),
    "KubeadmRehearsal": Code(
        "kubeadm has failed in the [rehearsal](operations/upgrade.md#the-rehearsal) of an upgrade or a join. The "
        "message has its cause.",
        "Correct the cause. `cluster_kubeadm_ignore_preflight_errors` accepts the name of a check of kubeadm. With "
        "this code in it, kubeadm does not rehearse.",
    ),
    "KubeadmRunning": Code(
        "Another kubeadm, or the Helm of another run, is running on the host.", "Wait until it ends, and run again."
    ),
    "KubeadmUpgrade": Code(
        "`kubeadm upgrade` failed, or a new pod of the control plane did not become healthy.",
        "Correct the cause in the message, and run the same command again.",
    ),
    "KubeletNotRunning": Code(
        "The kubelet does not run, but it has to start etcd.", "Start it with `systemctl start kubelet`."
    ),
    "KubeletUnit": Code(
        "The kubelet's systemd unit does not read kubeadm's flags, as before a [takeover from "
        "kubespray](kubespray.md). Or it overrides the unit of the package. Or the run replaces it, and it has flags "
        "of yours.",
        "Install kubeadm's drop-in, or remove the other unit. Move your flags to `KUBELET_EXTRA_ARGS` in "
        "`/etc/default/kubelet`.",
    ),
    "KubeletUnreachable": Code(
        "An API server does not reach a kubelet. Logs and `kubectl exec` do not work there.",
        "Check the node's address, its port 10250 and the kubelet's certificate.",
    ),
    "KubeletUpgrade": Code(
        "The node is not Ready with the new kubelet.", "See the kubelet's journal, and run the same command again."
    ),
    "KubesprayCoreDNS": Code(
        "An upgrade to Kubernetes 1.31 or older would replace the CoreDNS that kubespray has installed.",
        "[Save its settings, and allow the replacement](kubespray.md#coredns-of-older-clusters).",
    ),
    "LastControlPlane": Code("The host is the only control plane.", "To remove the whole cluster, run `reset.yml`."),
    "ManifestsDiffer": Code(
        "Self-hosting: the static pods of the control planes differ in more than their addresses. Or a pod differs "
        "from its manifest, or has changed since an interrupted run.",
        "Make the manifests equal. After an interrupted run, change the cluster back first.",
    ),
    "MissingConfigMap": Code(
        "A ConfigMap of kubeadm or of a critical pod is gone. Joins, upgrades or the next start of that pod need it.",
        "[Create it again](runbooks.md#missingconfigmap-missingpermissions).",
    ),
    "MissingFiles": Code(
        "A control plane lacks certificates, keys or other files of kubeadm, or a file that a flag names. Or a "
        "snapshot lacks the key of etcd's CA, because no etcd host with it has answered.",
        "Restore them, or add them to `cluster_control_plane_files`. A program cannot start again without a file "
        "that its flags name. Other files are only needed while another control plane joins.",
    ),
    "NoAPIServer": Code(
        "No API server answers, or not the one that the run needs.",
        "See the kubelet's journal and the containers on the control planes, or run `recover.yml`.",
    ),
    "NodeAddress": Code(
        "A node is registered with another address than the plan has for its host.",
        "If the run does not correct it, set `cluster_node_address`.",
    ),
    "NodeCondition": Code(
        "A node has a condition such as `DiskPressure`, or waits for a cloud controller manager.",
        "See `kubectl describe node`.",
    ),
    "NodeDeletion": Code(
        "A Node object has a finalizer, or an admission policy or a webhook denies its deletion.",
        "Remove the obstacle. If the controller of the finalizer still runs, ignore this code. The run then waits "
        "a minute for it.",
    ),
    "NodeNameInUse": Code(
        "A new host has the name of a node or etcd member that is alive.",
        "Rename one of them. If you have just reset the host, wait a minute.",
    ),
    "NodeNotReady": Code("A node is not Ready, or not registered.", "See the kubelet's journal on that host."),
    "NodeRegistration": Code(
        "An admission policy, a quota or a webhook denies the creation of a joining node, or of its token.",
        "Change the policy, the quota or the webhook, or start the webhook's pods.",
    ),
    "NoLeader": Code(
        "No controller manager or no scheduler renews its lease. So nothing would replace the pods of a drained node.",
        "See its log in `/var/log/pods` on the control planes.",
    ),
    "NoStandby": Code(
        "The run would take down the only host that can serve the endpoint. No other host has a working kube-vip or "
        "keepalived, or an HAProxy knows only this API server.",
        "Run `site.yml`, or repair the named programs. To accept the outage of a reboot or an upgrade, add the code "
        "to `cluster_kubeadm_ignore_preflight_errors`.",
    ),
    "NotAControlPlane": Code("The host runs no API server.", "Use a control plane."),
    "NotANode": Code(
        "The host is not a node of the cluster.",
        "Add it with `site.yml` first, or leave it out. To remove a load balancer, follow the message.",
    ),
    "NotCompared": Code(
        "A rehearsal cannot read custom resources that need a conversion webhook. Or the installed kubeadm cannot "
        "show what an upgrade would undo.",
        "Rehearsal: nothing, because the snapshot contains them. Upgrade: check your own changes of static pods, "
        "CoreDNS and kube-proxy.",
    ),
    "NotRehearsed": Code(
        "`--check` has left out a part of a [rehearsal](operations/upgrade.md#the-rehearsal), because this part pulls "
        "an image, starts a pod or needs a token.",
        "Nothing. The run does this part before its first restart or join.",
    ),
    "PodNotHealthy": Code(
        "A pod of the control plane or of kube-proxy is not healthy after its restart or its replacement.",
        "See its log in `/var/log/pods` and the kubelet's journal, then run again.",
    ),
    "ProcessDiffers": Code("A static pod runs with other flags than its manifest has.", "See the kubelet's journal."),
    "RoleLabel": Code(
        "The node of a control plane has lost its label. An upgrade would leave out its pods.",
        "Run `site.yml` with the present version.",
    ),
    "SelfHosted": Code(
        "The control plane runs as DaemonSets, completely or in part. kubeadm cannot manage it, and a reboot can "
        "stop it.",
        "[Change it back](operations/self_hosting.md#change-it-back) with `self_hosting.yml -e "
        "self_hosting_state=static_pods`.",
    ),
    "SelfHostingVersion": Code(
        "Only a cluster with Kubernetes 1.20 can become self-hosted. kubeadm 1.21 removed this feature.",
        "Keep the static pods.",
    ),
    "SettingDiffers": Code(
        "A control plane or a kubelet lacks a setting of the cluster's configuration.",
        "Set the right value in the inventory, and run `site.yml`.",
    ),
    "SettingsRejected": Code(
        "A control plane pod, kube-proxy or a kubelet is not healthy with its changed settings. Or a kubelet of "
        "kubespray has other settings or containers with kubeadm's files. The run has restored the old ones.",
        "Correct the settings, and run `site.yml` again. See the log of the pod in `/var/log/pods`, or the kubelet's "
        "journal.",
    ),
    "StrayManifest": Code(
        "A second file in `/etc/kubernetes/manifests` describes the same pod, for example a backup. The kubelet may "
        "run it.",
        "Move it to another folder.",
    ),
    "UnknownVersion": Code(
        "The version of a control plane is unknown.", "See its static pods and the tags of their images."
    ),
    "UsedUp": Code(
        "A node has used at least 90% of something, such as pod addresses, inodes, inotify instances or conntrack "
        "entries.",
        "Free it, or raise the limit that the message names.",
    ),
    "VersionSkew": Code(
        "Control planes have different versions, or they do not support a kubelet. Or an upgrade is unfinished.",
        "Run `upgrade.yml`. If a system update has installed the kubelet, install the former one again.",
    ),
    "Pool": Code(
        "The cluster cannot guard a [pool](operations/pools.md) as the inventory declares it, or the nodes of a pool "
        "are in the way of an operation.",
        "Do what the message says. `journalctl -u pool-approver` on a control plane shows why a machine cannot join.",
    ),
    "PoolImage": Code(
        "A pool needs an image with the cluster's version of Kubernetes, or a host cannot become such an image.",
        "[Prepare an image](operations/pools.md#prepare-an-image) on a new machine.",
    ),
    "PoolToken": Code(
        "The token of a pool expires soon, or no machine can join with it.",
        "Run `pools.yml` [on a schedule](operations/pools.md#renew-and-revoke-tokens).",
    ),
}
