# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about charts, manifests, pods and drains."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "AdmissionWebhook": Code(
        "An admission webhook has no backend. With `failurePolicy: Fail`, the API rejects the requests for it.",
        "Start its pods, or delete its configuration.",
    ),
    "AggregatedAPI": Code(
        "An aggregated API, such as that of metrics-server, is not available. No namespace can be deleted then.",
        "Repair its pods, or delete the APIService.",
    ),
    "AwaitedPod": Code(
        "A wait, a drain or a chart has failed, and depended on this pod. The message has its events and last log "
        "lines, which can contain data of the application.",
        "Correct the first of these pods, and run again. The other errors are often its effects.",
    ),
    "ChartVersion": Code(
        "The installed version of a preset, or the release of Calico, is not for this version of Kubernetes. Or "
        "Cilium 1.20.0 runs in a mode that can loop. No run changes it by itself.",
        "For Calico or Cilium, run `upgrade.yml -e upgrade_network=true`. Otherwise set the version that the message "
        "names, and run `site.yml`. See [presets](reference/charts.md#presets).",
    ),
    "EvictionRefused": Code(
        "The API refuses to evict a pod in a dry run, for example because two PodDisruptionBudgets select it.",
        "Correct the budget, the policy or the webhook that the message names. See [Protect "
        "applications](operations/applications.md).",
    ),
    "ForeignDefinition": Code(
        "A chart has a CustomResourceDefinition that another program or release owns with another content. The run "
        "keeps the one in the cluster.",
        "Set `skip_crds: true` in the [chart's entry](charts.md) to accept this, or `adopt: true` to overwrite it.",
    ),
    "GatewayController": Code(
        "The [gateway](applications.md#the-gateway) lacks pods, objects or an address, or a port of a node does not "
        "lead to it. Or another program has its port or its class.",
        "`site.yml` restores deleted objects. Otherwise follow the message, and see `kubectl --namespace traefik "
        "logs --selector app.kubernetes.io/name=traefik`.",
    ),
    "GracePeriod": Code(
        "A pod may need more time to stop than the drain waits.", "Raise the drain's timeout as the message says."
    ),
    "Interruption": Code(
        "A drain interrupts a workload: it has no pod on another node, its pod has to wait for the node, or it is a "
        "running Job.",
        "Add replicas and a PodDisruptionBudget, or accept the interruption.",
    ),
    "InvalidChart": Code(
        "Helm cannot render a chart with its values.",
        "Correct the entry. If the chart needs objects of the cluster, [ignore this check](charts.md#if-it-fails).",
    ),
    "InvalidManifest": Code(
        "A manifest of the pod network or of `cluster_manifests` is invalid. It has no object, a malformed document "
        "or the same object twice, or lacks the pod subnet.",
        "Correct the manifest.",
    ),
    "LocalData": Code(
        "A drain deletes the data in `emptyDir` volumes. The data in `hostPath` volumes and local PersistentVolumes "
        "stays on the host, and ends with it in `replace.yml`.",
        "Copy the data that you need before you drain or remove the node. For `replace.yml`, also "
        "[consent](operations/replace.md#what-survives) to the loss.",
    ),
    "LocalStorage": Code(
        "[Local storage](applications.md#storage) lacks its provisioner or its class, a claim gets no volume, or a "
        "node has lost the folder of a volume. Or two classes are the default, or have the same name.",
        "`site.yml` restores deleted objects. For a claim, see `kubectl --namespace local-path-storage get events`. "
        "The node needs the image of busybox, and a writable disk.",
    ),
    "ManifestFailed": Code(
        "The API server refuses an object of [`cluster_manifests`](manifests.md), a finalizer holds up its deletion, "
        "or the record of earlier runs cannot be read.",
        "Correct the cause in the message, and run `site.yml` again.",
    ),
    "OpenHook": Code(
        "A [hook](operations/applications.md#hooks) has failed or was interrupted, or a node has not passed its "
        "probe pod since a failed upgrade or reboot. No other node is drained until it has succeeded.",
        "Run the same playbook again, and include this host.",
    ),
    "PodCreation": Code(
        "The API cannot admit a new pod, usually because of a webhook. Evicted pods would not start again.",
        "Repair the webhook, or delete its configuration.",
    ),
    "PodDisruptionBudget": Code(
        "A PodDisruptionBudget allows no eviction, so nodes with its pods cannot be drained.",
        "Add a replica, or change the budget until the run has ended.",
    ),
    "PodsNotEnding": Code(
        "Pods are past the end of their grace period. Their node cannot stop them, or a finalizer keeps them.",
        "See the kubelet's journal. For a finalizer, start its operator, or remove the finalizer from the pod.",
    ),
    "PodsNotStarting": Code(
        "A node is Ready, but cannot start pods. The message has the kubelet's reason.",
        "Correct this cause. Other findings of the node, such as `UsedUp`, can explain it.",
    ),
    "PodStillRunning": Code("A pod does not stop.", "See the journal of the container runtime, and run again."),
    "ProbeNotPossible": Code(
        "A [probe pod](operations/health.md#probe-pods) could not run or send its requests, for example because of a "
        "policy or a quota.",
        "Allow it in `kube-system`, or add this code to `health_waivers`. Operations go on, except an upgrade of the "
        "pod network.",
    ),
    "ProbeRepeated": Code(
        "A probe or a read of the health report failed, and a later attempt succeeded.",
        "Nothing, if it happens once after a restart. If it returns, check the load and the log of the target, and "
        "the network to it. For an API server, also check etcd and the load balancer.",
    ),
    "ReleaseFailed": Code(
        "A Helm release has failed, was interrupted, or is missing.",
        "See Helm's error and the release's pods. Correct the cause, and run `site.yml`.",
    ),
    "RemovedAPI": Code(
        "Clients have requested a deprecated API that the inventory's version of Kubernetes no longer serves.",
        "Update these clients before the upgrade.",
    ),
    "UnmanagedPods": Code(
        "A drain would delete pods that have no controller, so nothing would create them again.",
        "Delete them, move them into a Deployment, or [approve the "
        "plan](operations/applications.md#pods-without-a-controller).",
    ),
    "UnreadableChart": Code(
        "The controller cannot read or download a chart.",
        "Check its path, or its repository, name and version. Also check the password, the CA and the proxy.",
    ),
    "UnreadableManifest": Code(
        "The controller cannot read or download a manifest of the pod network, or it has another checksum.",
        "Correct `cluster_network_manifests` or the file, or set `https_proxy` on the controller.",
    ),
    "VolumeAttached": Code(
        "Volumes are still attached to a drained node after the drain's timeout. The run goes on.",
        "See the log of the CSI driver.",
    ),
    "WorkloadUnavailable": Code(
        "After a drain, a workload has fewer Ready pods than before. The run has stopped before the next host. In a "
        "plan: its next pod would not be admitted, or would have no node.",
        "See the message and the events of its namespace, and run again.",
    ),
}
