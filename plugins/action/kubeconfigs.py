# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write kubeconfigs. Their private keys do not leave the controller."""

from __future__ import annotations

import datetime
import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig, users
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import git_ignore, kubeconfig_files, output
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.kubeconfig_files import Owner
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction

try:
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.x509.oid import NameOID
except ImportError as error:
    CRYPTOGRAPHY_MISSING: ImportError | None = error
else:
    CRYPTOGRAPHY_MISSING = None


class ActionModule(HostAction):
    """plugins/modules/kubeconfigs.py documents the options and results."""

    TRANSFERS_FILES = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(
            argument_spec={
                "path": {"type": "path", "required": True},
                "endpoint": {"type": "str", "required": True},
                "nodes": {"type": "dict", "default": {}},
                "ca_hash": {"type": "str"},
                "trusted_ca": {"type": "str", "default": ""},
                "cluster": {"type": "str", "default": "kubernetes"},
                "user": {"type": "str", "default": users.ADMIN},
                "users": {
                    "type": "list",
                    "elements": "dict",
                    "default": [],
                    "options": {
                        "name": {"type": "str", "required": True},
                        "groups": {"type": "list", "elements": "str"},
                        "days": {"type": "int"},
                        "path": {"type": "path"},
                        "bindings": {"type": "list", "elements": "dict"},
                        "reuse_name": {"type": "bool"},
                    },
                },
                "user_bindings": {"type": "list", "elements": "dict", "default": []},
                "renew_days": {"type": "int", "default": 30},
                "only_renew": {"type": "bool", "default": False},
                "oidc": {"type": "dict", "default": {}},
            },
        )
        options["endpoint"] = options["endpoint"] or kubeconfig_files.one_control_plane(
            options["nodes"], options["path"]
        )
        if options["only_renew"] and not os.path.exists(f"{options['path']}-oidc"):
            options["oidc"] = {}
        result = self._with_certificates(result, options, task_vars)
        path, admin = f"{options['path']}-oidc", kubeconfig_files.read(options["path"])
        if options["oidc"] and (admin or self._task.check_mode):
            text = kubeconfig_files.for_oidc(options, admin.config.ca if admin else "")
            if read_text(path) != text:
                result["changed"] = True
                result["diff"].append(difference(path, "", "a kubeconfig for OpenID Connect"))
                if not self._task.check_mode:
                    write_atomic(path, text.encode(), 0o644)
        return result

    def _with_certificates(
        self, result: dict[str, Any], options: dict[str, Any], task_vars: dict[str, Any] | None
    ) -> dict[str, Any]:
        if CRYPTOGRAPHY_MISSING:
            raise AnsibleActionFail(str(_without_cryptography(CRYPTOGRAPHY_MISSING)))
        server = f"https://{options['endpoint']}"
        owners = kubeconfig_files.owners(options)
        if any(os.path.realpath(owner.path) == os.path.realpath(options["path"]) for owner in owners[1:]):
            raise AnsibleActionFail(
                f"path: found {options['path']} for the administrator and for a user, expected different paths "
                "[ConflictingVariables]. Change one of them."
            )
        reasons = {
            owner: reason
            for owner in owners
            if (
                reason := kubeconfig_files.other_cas(owner, options["trusted_ca"])
                or kubeconfig_files.reason_to_renew(owner, server, options["ca_hash"], options["renew_days"])
            )
        }
        bind, unbind = users.decide(
            map(users.Bound.from_dict, options["user_bindings"]), users.wanted_bindings(options["users"])
        )
        if options["only_renew"]:
            bind, unbind, reasons = [], [], {owner: why for owner, why in reasons.items() if os.path.exists(owner.path)}
        result.update(
            path=options["path"],
            changed=bool(reasons or bind or unbind),
            reasons={owner.name: reason for owner, reason in reasons.items()},
            diff=[difference(owner.path, reason, "a new client certificate") for owner, reason in reasons.items()],
        )
        if bind or unbind:
            result["diff"].append(difference("bindings of users", _lines(unbind), _lines(bind)))
        for name in sorted({one.binding.user for one in unbind if one.binding} - {owner.name for owner in owners}):
            output.warn(
                f"user {name}: found bindings, expected none, because the user is no longer in the list [RemovedUser]. "
                "This run deletes them. Kubernetes cannot revoke certificates. Until it expires, the user's "
                "certificate keeps the permissions that others have given to this name or its groups."
            )
        needs_cluster = result["changed"]
        if new_rules := self._keep_out_of_git(owners, reasons):
            result["changed"] = True
            result["diff"] += new_rules
        if not needs_cluster:
            return result
        keys = {owner: ec.generate_private_key(ec.SECP256R1()) for owner in reasons}
        signed = self._execute_module(
            module_name="kubeadm.ha.user_access",
            module_args={
                "requests": [
                    {"user": owner.name, "request": _request(key, owner), "days": owner.days}
                    for owner, key in keys.items()
                ],
                "bind_administrators": owners[0] in reasons,
                "bind": [
                    {"user": one.user, "cluster_role": one.cluster_role, "namespace": one.namespace} for one in bind
                ],
                "unbind": [{"name": one.name, "namespace": one.namespace} for one in unbind],
            },
            task_vars=task_vars,
        )
        if signed.get("failed") or signed.get("unreachable"):
            raise AnsibleActionFail(f"kubeconfigs: {signed.get('msg')}")
        if self._task.check_mode:
            return result
        for owner, key in keys.items():
            config = kubeconfig.Kubeconfig(server, signed["ca"], signed["certificates"][owner.name], _pem(key))
            _set_aside(owner, kubeconfig_files.hashes(signed["ca"]))
            rendered = kubeconfig.render(cluster=options["cluster"], user=owner.name, config=config)
            write_atomic(owner.path, rendered.encode(), 0o600)
        return result

    def _keep_out_of_git(self, owners: list[Owner], renewed: Mapping[Owner, str]) -> list[dict[str, str]]:
        """Let Git ignore the kubeconfigs, and the copies that ``_set_aside`` makes. Return the diffs."""
        existing = [owner for owner in owners if owner in renewed or os.path.exists(owner.path)]
        tracked = [owner for owner in existing if git_ignore.is_tracked(owner.path)]
        if refused := [kubeconfig_files.tracked(owner.path) for owner in tracked if owner in renewed]:
            raise AnsibleActionFail(str(Refusal(refused)))
        for owner in tracked:
            output.warn(kubeconfig_files.tracked(owner.path))
        diffs = []
        for owner in existing:
            folder = os.path.dirname(os.path.abspath(owner.path))
            if owner in renewed or os.access(folder, os.W_OK):
                rules = owner.ignore_in_git(check_mode=self._task.check_mode)
                diffs += [difference(f"{folder}/.gitignore", "", _lines(rules))] if rules else []
        return diffs


def _without_cryptography(error: ImportError) -> Problem:
    return Problem(
        host="controller",
        subject="Python package cryptography",
        found=f"none in {sys.executable} ({error})",
        expected="one, to create private keys",
        action="Install it for the Python that runs Ansible.",
        code="MissingPackage",
    )


def _lines(found: list[Any]) -> str:
    return "".join(f"{one}\n" for one in found)


def _pem(key: ec.EllipticCurvePrivateKey) -> str:
    encoding, form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    return key.private_bytes(encoding, form, serialization.NoEncryption()).decode()


def _request(key: ec.EllipticCurvePrivateKey, owner: Owner) -> str:
    """A signing request for this user and these groups."""
    groups = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in owner.groups]
    name = x509.Name([*groups, x509.NameAttribute(NameOID.COMMON_NAME, owner.name)])
    request = x509.CertificateSigningRequestBuilder().subject_name(name).sign(key, hashes.SHA256())
    return request.public_bytes(serialization.Encoding.PEM).decode()


def _set_aside(owner: Owner, ca_hashes: list[str]) -> None:
    """Rename a file that is not a kubeconfig of this cluster and user, instead of deleting it."""
    found = kubeconfig_files.read(owner.path)
    replaced = found is not None and found.authority.public_key_hash in ca_hashes and found.name == owner.name
    if os.path.exists(owner.path) and not replaced:
        moment = datetime.datetime.now(datetime.timezone.utc).strftime("%Y%m%dT%H%M%SZ")
        Path(owner.path).replace(f"{owner.path}.{moment}")
