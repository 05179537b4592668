# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about certificates, keys, encryption and permissions."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "AdminPermissions": Code(
        "The ClusterRoleBinding that gives `admin.conf` its permissions is missing.",
        "Create it with the command in the message, unless you deleted it to revoke a copy of `admin.conf`.",
    ),
    "BootstrapToken": Code(
        "The bootstrap token does not exist, has expired, or has a wrong form.",
        "Run the same command again, which creates a new token. In a playbook of your own, use the module "
        "`join_credentials`.",
    ),
    "CAKeyCopies": Code(
        "Several hosts have the key of etcd's CA.", "Keep it on one etcd host, and delete the other copies."
    ),
    "CertificateExpired": Code(
        "A certificate has expired, or that of a kubelet is missing. So servers or clients reject it.",
        "Renew it with `certificates.yml -e certificates_renew=true`. This also works if no API server answers. For "
        "an expired CA, follow Kubernetes' guide to the manual rotation of CA certificates.",
    ),
    "CertificateExpires": Code(
        "A certificate expires soon.",
        "Renew it with `certificates.yml -e certificates_renew=true`. The playbook also [replaces the cluster's "
        "CA](operations/rotate_ca.md) before it expires. For other CAs, follow Kubernetes' guide to the manual "
        "rotation of CA certificates.",
    ),
    "CertificateNotRenewed": Code(
        "A certificate is still the former one after its renewal, or a program still uses it.",
        "Run `certificates.yml -e certificates_renew=true`. If it stays, see the kubelet's journal and the pod's log "
        "on this host.",
    ),
    "CertificateRequest": Code(
        "A host has requested a certificate that the run does not expect.",
        "Run again. If it fails again, check which machine answers for this host.",
    ),
    "CertificateRequests": Code("Certificate requests have waited for more than 5 minutes.", "Approve or deny them."),
    "CertificateTimer": Code(
        "The [timer that renews certificates](operations/certificates.md#renew-them-automatically) is missing, has "
        "another schedule, or has failed.",
        "Follow the message. `certificates.yml` also renews them.",
    ),
    "CertificateTransfer": Code(
        "A control plane cannot decrypt the certificates, keys or files that were copied to it. Each key is valid "
        "for one transfer, until the host restarts.",
        "Run again.",
    ),
    "CopiedKey": Code(
        "Two hosts have the same private key, as copies of a disk image do.",
        "Delete the key on one of them, and run again.",
    ),
    "DamagedFile": Code(
        "A certificate or key is empty or incomplete, for example after a power cut. Or a program could not start "
        "again with its binary, flags or configuration.",
        "Correct the file, or restore it from another control plane or a backup.",
    ),
    "DifferentKeys": Code(
        "A certificate or key is not the same on all hosts that share it.",
        "Copy the file that the cluster uses to the other hosts, or reset hosts that are not nodes yet.",
    ),
    "EncryptionIncomplete": Code(
        "Encryption at rest is not as in the inventory, or a change of keys has not ended.",
        "Run the command that the message names. See [Encrypt Secrets at rest](operations/encryption.md).",
    ),
    "EncryptionKeyLost": Code(
        "A control plane lacks a key that Secrets in etcd need, or has another value for it.",
        "If another control plane has it, run `site.yml`. For another value, do what the message says. Otherwise "
        "restore the files in `/etc/kubernetes/kubeadm.ha/encryption` from a "
        "[snapshot](operations/backup_restore.md#open-a-snapshot). Do not restart the API servers before that.",
    ),
    "EncryptionRewrite": Code(
        "The API server refuses to store some Secrets again, or etcd still has one with an old key. All of them stay "
        "readable.",
        "Correct the cause, such as an admission webhook, and run again.",
    ),
    "FormerCA": Code(
        "During a CA rotation, some pods or objects have only the former CA, or the former CA has signed a kubelet's "
        "serving certificate.",
        "Restart the pods that the message names, if they use the Kubernetes API. For objects, see the log of "
        "kube-controller-manager. For kubelets, see [Replace the cluster's CA](operations/rotate_ca.md).",
    ),
    "FormerUser": Code(
        "A name returns to `cluster_users`. The certificate of its former user would get the new rights.",
        "Choose another name, or [reuse this one](operations/access.md#take-it-away).",
    ),
    "KeyMismatch": Code(
        "A certificate and its key do not belong together.",
        "Restore both from another control plane or a backup. For the API server's own certificates, run the printed "
        "command.",
    ),
    "LastKey": Code(
        "The host has the last copy of a key that signs certificates or tokens.", "Copy the key to another host first."
    ),
    "MissingAddress": Code("A host that needs a certificate has no address.", "Set its `cluster_node_address`."),
    "MissingCA": Code(
        "A host does not have the certificate of a CA that it needs.",
        "Copy it from another host, or restore it from a backup.",
    ),
    "MissingCAKey": Code(
        "The key of a CA is missing, so that nothing can be signed.",
        "Copy the key from a backup or another host until the run ends. Workers can join without it.",
    ),
    "MissingPermissions": Code(
        "A binding of kubeadm is gone. CoreDNS or kube-proxy cannot start again, or nodes cannot join, upgrade or "
        "renew their certificates.",
        "Restore the binding, or [create it again](runbooks.md#missingconfigmap-missingpermissions).",
    ),
    "MissingRole": Code("A ClusterRole in `cluster_users` does not exist.", "Create it first, or correct its name."),
    "MissingToken": Code(
        "The kubelet needs a bootstrap token to request a certificate.",
        "Give the module `kubelet_certificate` the token of `join_credentials`.",
    ),
    "NodesLeftOut": Code(
        "A part of the security profile changes only in a run with all nodes.",
        "Run without `--limit`, when all nodes answer.",
    ),
    "NoKubeconfig": Code("The host has no `/etc/kubernetes/admin.conf`.", "Run the module on a control plane."),
    "NotSigned": Code("The cluster has not signed a certificate in time.", "See the log of kube-controller-manager."),
    "OwnEncryption": Code(
        "The API servers have an encryption configuration of your own, and the run would use the collection's keys.",
        "Use only one of both. See [Your own "
        "configuration](operations/encryption.md#your-own-configuration-such-as-kms).",
    ),
    "PodSecurity": Code(
        "Running pods could not be created again with the level of `cluster_pod_security`.",
        "[Label their namespace](security.md#pod-security), or change the pods.",
    ),
    "RemovedUser": Code(
        "A user with permissions is no longer in `cluster_users`.",
        "Nothing. The run deletes the bindings. The certificate stays valid until it expires.",
    ),
    "SecurityProfile": Code(
        "A part of the [security profile](security.md) is not as in the inventory, or a kubelet has no certificate "
        "from the cluster's CA.",
        "Run `site.yml`. For a kubelet, see `journalctl -u kubelet-approver` on a control plane. For the audit "
        "policy, see [its update](migration.md#if-you-come-from-10).",
    ),
    "StaleKubeconfig": Code(
        "A `~/.kube/config` on a control plane has another CA than the cluster, or an expired certificate.",
        "Copy `/etc/kubernetes/admin.conf` there again.",
    ),
    "TokenRejected": Code(
        "An API server rejects the tokens of service accounts.",
        "Give all control planes the same `sa.key`, `sa.pub` and issuer, and restart the changed API server and "
        "controller manager.",
    ),
    "TrackedKubeconfig": Code(
        "Git tracks a kubeconfig with a private key. A run warns of it, and writes no new key into this file.",
        "Run `git rm --cached` for it. If others have got the key, [replace the CA](operations/rotate_ca.md).",
    ),
    "UnfinishedCA": Code(
        "A CA rotation is unfinished, so control planes cannot be upgraded, changed or joined. Hosts with another CA "
        "cannot be removed.",
        "Run `certificates.yml`. It prints the command for the next stage. If etcd has lost its quorum, [restore it "
        "first](operations/rotate_ca.md#if-etcd-loses-its-quorum).",
    ),
    "UnsupportedKey": Code(
        "The key has a type or size that Kubernetes or etcd does not accept.", "Create an RSA or ECDSA key."
    ),
    "UploadedCertificates": Code(
        "The uploaded certificates have expired, or have another key.",
        "Run the same command again, which uploads them again. In a playbook of your own, use the module "
        "`join_credentials`.",
    ),
}
