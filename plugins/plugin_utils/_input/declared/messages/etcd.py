# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about etcd and its members."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "EtcdAlarm": Code(
        "etcd has an alarm, and may reject writes.",
        "`NOSPACE`: run [`etcd_maintenance.yml`](operations/etcd_maintenance.md). `CORRUPT`: replace the member with "
        "different data.",
    ),
    "EtcdClientFiles": Code(
        "External etcd: a control plane lacks the CA, client certificate or key, or etcd rejects them. Restore: the "
        "host has no client certificate for etcd.",
        "External etcd: copy matching files to the control plane. Restore: choose a host that had an etcd member.",
    ),
    "EtcdClusterMismatch": Code(
        "The etcd endpoints or hosts belong to different etcd clusters, or not to the one of the Kubernetes cluster.",
        "Correct `cluster_etcd_endpoints`, or the group `etcd` in the inventory. If [hosts have returned after a "
        "restore](operations/restore.md#when-lost-hosts-return), run `recover.yml`.",
    ),
    "EtcdDataDiffers": Code(
        "Members of etcd [have different data](etcd.md#members-with-different-data). As an unknown result: "
        "their hashes could not be compared.",
        "Run `recover.yml`, which replaces a member that the majority outvotes. Without such a majority, first "
        "switch off the hosts whose data you do not want.",
    ),
    "EtcdDataLost": Code(
        "Running cluster: an etcd member, or all of etcd, has lost its data. Restore: the host has no data of an "
        "etcd member.",
        "Running cluster: run `recover.yml`. Restore: choose a host with data, or restore a snapshot.",
    ),
    "EtcdEndpoints": Code(
        "`cluster_etcd_endpoints` has other URLs than the members advertise, or lacks members.",
        "Add the client URLs of all members. For a load balancer, check that it reaches all of them.",
    ),
    "EtcdHasQuorum": Code(
        "etcd still has its quorum, so a restore would only lose data.",
        "Remove and add single members with `recover.yml`.",
    ),
    "EtcdHostLeftOut": Code(
        "`--limit` leaves out etcd hosts. All of them have to start a new etcd cluster together, and an upgrade "
        "begins with them.",
        "Run without `--limit`.",
    ),
    "EtcdLearner": Code(
        "An etcd member is still a learner. No other member can join beside it.",
        "If its host is gone, run `recover.yml`, which removes it. Otherwise, run `site.yml`, and check the network "
        "between the members.",
    ),
    "EtcdLinkBroken": Code(
        "Two members of etcd [do not reach each other](etcd.md#broken-links).",
        "Check the network and the firewalls between their hosts, for the peer port 2380.",
    ),
    "EtcdLocked": Code(
        "Another run is changing the control plane or the members of etcd.",
        "Wait for the other run. If it was killed, its lock expires by itself.",
    ),
    "EtcdMemberCount": Code(
        "The number of etcd members is even, or less than 3. One more member would help, or one less would not hurt.",
        "Add or remove a member.",
    ),
    "EtcdMemberInUse": Code(
        "The etcd member is still in the cluster, so its data must not be deleted.", "Remove the member first."
    ),
    "EtcdMemberUnhealthy": Code(
        "An etcd member does not answer, has no leader, or is still a learner.",
        "See its log in `/var/log/pods`, or repair it with `recover.yml`.",
    ),
    "EtcdNotEmpty": Code(
        "etcd has the keys of a Kubernetes cluster, but no control plane of the inventory belongs to it.",
        "Add its control planes to the inventory. If you do not need that cluster, delete its keys. With an external "
        "etcd, you can set another `etcd-prefix` instead.",
    ),
    "EtcdPeerURL": Code("Another etcd member already has this peer URL.", "Correct the URL."),
    "EtcdPermission": Code(
        "etcd has authentication, and the user of the API servers cannot write the lock of this collection.",
        "Give the user's role this permission with the command in the message.",
    ),
    "EtcdQuorum": Code(
        "Too few etcd members are healthy, or would be during the change.",
        "Start the other members. If they are lost, run `recover.yml`. With two healthy members, add a third.",
    ),
    "EtcdQuota": Code(
        "The data of an etcd member fill its quota, or most of it. A full etcd rejects writes.",
        "Delete objects that you do not need, or [raise the quota](operations/etcd_maintenance.md#raise-the-quota).",
    ),
    "EtcdServerCertificate": Code(
        "Control planes do not accept the server certificate of etcd.",
        "Correct the CA file, or the names in etcd's certificate.",
    ),
    "EtcdSettings": Code(
        "The manifest of etcd has another name, URL or folder than the one that was given.",
        "Correct the option, or choose another host.",
    ),
    "EtcdTakeOver": Code(
        "The etcd of kubespray cannot [become a stacked etcd](kubespray.md#take-etcd-over), or a member would lose a "
        "flag. Or `take_over_etcd.yml` was interrupted, and has to run again.",
        "Add the flag to the inventory. Otherwise, keep it as an unmanaged external etcd.",
    ),
    "EtcdTLS": Code(
        "The API server connects to etcd without TLS or without a client certificate.",
        "Configure TLS for etcd. Other connections are not supported.",
    ),
    "EtcdUnchecked": Code(
        "etcd does not let the run check its health and content.",
        "Check yourself that etcd is healthy and has no other cluster.",
    ),
    "EtcdUnprotected": Code(
        "The member [would begin a new cluster](etcd.md#a-member-that-loses-its-data) after a loss of its data.",
        "Run `site.yml`. It restarts nothing for this.",
    ),
    "EtcdUnreachable": Code(
        "etcd, or one of its members, does not answer.",
        "See its log in `/var/log/pods` and the kubelet's journal. For an external etcd, check the endpoints and "
        "firewalls.",
    ),
    "EtcdVersion": Code(
        "Restore: the version of etcd cannot be read from its image. Join: a member is older than 3.4, so new "
        "members cannot join as learners. Upgrade: etcd is too old for its next minor version, or does not run the "
        "release that it got. Settings: an `imageTag` is no supported next release of etcd. As a warning: it is too "
        "old for the next kubeadm.",
        "Restore: set `etcd_restore_version`. Join: upgrade etcd first. Upgrade: include all hosts with an etcd "
        "member in the inventory and in the run. The run then restarts them with the necessary release. For an "
        "`imageTag`, see [Upgrade etcd](etcd.md#upgrade-etcd).",
    ),
    "EtcdVoters": Code(
        "After the change, or during a reboot, etcd has too few voters.",
        "Add another member first. With a single control plane, the API stops during its reboot, and while its "
        "settings change.",
    ),
    "ExternalEtcdVersion": Code("The external etcd is too old for this version of Kubernetes.", "Upgrade etcd first."),
    "ForeignEtcdData": Code(
        "A host has data or a manifest of another etcd cluster.",
        "If you do not need these files, move them away. Otherwise remove the host from the inventory.",
    ),
    "NoEtcdMember": Code(
        "The host has no manifest of an etcd member.", "Choose a host that had a member, or restore the file."
    ),
    "RemovedMember": Code(
        "A control plane has data of an etcd member that was removed. An interrupted removal of the host can cause "
        "this.",
        "To remove the host, run `remove_node.yml` again. To keep it, run `recover.yml` with `-e recover_apply=true`.",
    ),
    "ZoneQuorum": Code(
        "One zone has half or more of etcd's voters. If it fails, etcd loses its quorum.",
        "Spread the members over three zones, or add this code to `health_waivers`.",
    ),
}
