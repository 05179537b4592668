# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about the inventory and its variables."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "AmbiguousName": Code(
        "A name matches several hosts or nodes. Or a release exists only in another namespace than that of its entry.",
        "Set `cluster_node_name` of these hosts. Or correct the namespace.",
    ),
    "ChoiceNeeded": Code(
        "An upgrade would bring a [protection](operations/upgrade.md#protections) that could do harm in this "
        "cluster. No other playbook waits for this choice.",
        "Set the variable that the message names, to turn the protection on or off.",
    ),
    "ConflictingGroups": Code("A host is in two groups that exclude each other.", "Keep the host in one of them."),
    "ConflictingVariables": Code(
        "Two variables contradict each other, or a variable of the whole cluster differs between hosts. Or an empty "
        "extra variable hides a value of the inventory.",
        "Correct the variable that the message names.",
    ),
    "Deprecated": Code(
        "Kubernetes will remove a setting that this cluster uses.", "Change it before you upgrade to that version."
    ),
    "DoubtfulValue": Code(
        "A value probably has another effect than you want. Examples are `a.b` as a name in a chart's values, "
        "`22:30` without quotes, a path as the content of a file, a repeated key in a file of values, and a second "
        "pod network. It is only a warning.",
        "Follow the advice in the message.",
    ),
    "DuplicateHost": Code(
        "Two hosts have the same node name, address or connection.",
        "Correct `cluster_node_name`, `cluster_node_address` or `ansible_host` of one host, or remove it from the "
        "inventory.",
    ),
    "FixedSetting": Code(
        "A setting differs from the running cluster or node, and cannot change after the installation.",
        "Set the present value. To change a setting of one node, remove the node and join it again.",
    ),
    "InputLimit": Code(
        "A manifest, a patch, a hook or a variable is too large, or nested too deeply.",
        "Check that it is the right content. See the [limits](reference/inventory.md#limits).",
    ),
    "InvalidVariable": Code(
        "A variable has a wrong form or type, or a value that is not one of its choices.",
        "Correct the value. [Variables](variables.md) has an example of each variable.",
    ),
    "MissingHosts": Code("A required group of the inventory has no host.", "Add hosts to the group."),
    "MissingVariable": Code("A required variable or option is not set.", "Set it in the inventory or with `-e`."),
    "NotInInventory": Code(
        "A node or an etcd member of the cluster is not in the inventory.",
        "Add its host to the inventory, or remove it with `remove_node.yml`.",
    ),
    "TooManyHosts": Code(
        "The inventory has more hosts than the [largest supported one](reference/inventory.md#limits).",
        "To go on, add the code to `cluster_kubeadm_ignore_preflight_errors`.",
    ),
    "UnappliedChange": Code(
        "The inventory has a [change that `site.yml` has not "
        "applied](operations/runs.md#changes-that-wait-in-the-inventory). Or an object of a [manifest with "
        "`once`](manifests.md#hand-over-to-another-tool) existed already.",
        "Run `site.yml` as the message says, or take the change back. To let an upgrade apply changed settings, add "
        "this code to `cluster_kubeadm_ignore_preflight_errors`.",
    ),
    "UndefinedName": Code(
        "The template in a variable contains a name that is not defined.",
        "Correct the name, or define it. The playbooks gather no facts, so write the value instead of a fact.",
    ),
    "UnknownVariable": Code(
        "A variable that begins with `cluster_`, or a field in its value, does not exist or was removed. It is a "
        "warning if another name looks like a variable of the collection or of kubespray, or if you waive or ignore "
        "a misspelt code. A name like that of a [safeguard](operations/runs.md#safeguards) stops the run.",
        "Correct its name. If it is your own variable, name it without `cluster_`.",
    ),
    "UnsupportedSetting": Code(
        "Configuration: this version of Kubernetes, etcd or the container runtime does not have the setting, or does "
        "not accept its value. Restore: etcd keeps its log in a separate folder (`--wal-dir`).",
        "Configuration: remove the setting, or use another version. Restore: restore this member by hand.",
    ),
    "UnusedGroup": Code(
        "Hosts are in none of the groups that the playbooks use. This is an error if they are in a group such as "
        "`worker` or `kube_node`, and the cluster would have no workers. Or the group `cluster_dead` has a host that "
        "is in no other group of the cluster.",
        "Put them into the group that the message names, or correct the host's name.",
    ),
    "UnusedVariable": Code(
        "The variable has no effect with the other settings, or not in this group.",
        "Set it for the group that the message names. Remove it only if you do not need it.",
    ),
}
