# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubeconfigs on the controller, and when they need a new certificate. Plans and ``kubeconfigs`` share this."""

from __future__ import annotations

import base64
import contextlib
import datetime
import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import API_PORT
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import url
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig, users
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509 as identity
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from .._input.profile_parts import dump
from . import git_ignore
from .approval import CONTROLLER

with contextlib.suppress(ImportError):  # the action kubeconfigs reports it
    from cryptography import x509
    from cryptography.x509.oid import NameOID

# The clocks of controller and cluster may differ by this much, before a certificate's lifetime seems too long.
CLOCKS_APART = datetime.timedelta(hours=1)


@dataclass(frozen=True)
class Owner:
    """The owner of a kubeconfig.

    Attributes:
        name: the user's name.
        path: the path of the kubeconfig.
        groups: the user's groups.
        days: the longest lifetime of a certificate. If it is None, the cluster decides.
    """

    name: str
    path: str
    groups: tuple[str, ...] = ()
    days: int | None = None

    def ignore_in_git(self, *, check_mode: bool) -> list[str]:
        """Let Git ignore the kubeconfig, and the copies that are set aside. Return the new rules."""
        folder, name = os.path.split(os.path.abspath(self.path))
        patterns = [git_ignore.literal(name), f"{git_ignore.literal(name)}.*Z"]
        return git_ignore.add(folder, patterns, check_mode=check_mode)


def default_path(variables: Mapping[str, Any]) -> str:
    """Return the path of the administrator's kubeconfig, if the inventory names none."""
    folder = Path(variables.get("inventory_dir") or ".").absolute()
    paths = [folder / "kubeconfig", folder / ".kube/kubeconfig"]
    if any(folder.is_relative_to(source) for source in variables.get("ansible_inventory_sources", ())):
        paths.reverse()
    return str(next(filter(Path.exists, paths), paths[0]))


def owners(options: Mapping[str, Any]) -> list[Owner]:
    """The administrator first, then the users."""
    folder = os.path.dirname(options["path"])
    return [
        Owner(options["user"], options["path"], (users.ADMINS,)),
        *(
            Owner(
                user["name"],
                user.get("path") or os.path.join(folder, f"{user['name']}.kubeconfig"),
                tuple(user.get("groups") or ()),
                user.get("days"),
            )
            for user in options["users"]
        ),
    ]


@dataclass(frozen=True)
class Found:
    """An existing kubeconfig, with its CA, its client certificate, and the certificate's user and groups."""

    config: kubeconfig.Kubeconfig
    authority: identity.Certificate
    certificate: identity.Certificate
    name: str
    groups: frozenset[str]


def read(path: str) -> Found | None:
    """The kubeconfig in this file, or None if it is not a kubeconfig with one cluster and a client certificate."""
    text = read_text(path)
    try:
        config = kubeconfig.parse(text or "")
        if len(kubeconfig.clusters_in(text or "")) != 1:
            return None
        subject = x509.load_pem_x509_certificate(config.certificate.encode()).subject
        groups = subject.get_attributes_for_oid(NameOID.ORGANIZATION_NAME)
        certificate = identity.parse(config.certificate)
        return Found(
            config,
            identity.parse(config.ca),
            certificate,
            certificate.common_name,
            frozenset(str(group.value) for group in groups),
        )
    except ValueError:
        return None


def other_cas(owner: Owner, trusted: str) -> str | None:
    """Whether a kubeconfig does not have these CAs (PEM), if there are some."""
    found = read(owner.path)
    if not trusted or found is None or hashes(found.config.ca) == hashes(trusted):
        return None
    return "it does not trust the same CAs as the cluster"


def hashes(ca: str) -> list[str]:
    return [one.public_key_hash for one in identity.parse_all(ca)]


def reason_to_renew(owner: Owner, server: str, ca_hash: str | None, renew_days: int) -> str | None:
    if not os.path.exists(owner.path):
        return "the file does not exist"
    found = read(owner.path)
    if found is None:
        return "the present file is not a kubeconfig with a client certificate"
    if ca_hash is not None and found.authority.public_key_hash != ca_hash:
        return "the present file belongs to another cluster"
    if found.name != owner.name:
        return f"the present file belongs to the user {found.name}"
    if found.groups != frozenset(owner.groups):
        return f"its certificate has the groups {', '.join(sorted(found.groups)) or '(none)'}"
    if found.config.server != server:
        return f"its server is {found.config.server}"
    now = datetime.datetime.now(datetime.timezone.utc)
    left = found.certificate.not_after - now
    if Expiry.of(owner.path, found.certificate).is_due(now, renew_days):
        return f"its certificate expires in {left.days} days"
    if owner.days is not None and left > datetime.timedelta(days=owner.days) + CLOCKS_APART:
        return f"its certificate is valid for {left.days} more days"
    return None


def one_control_plane(nodes: Mapping[str, Any], path: str) -> str:
    """The endpoint of an API server. That of the present kubeconfig stays while its node is Ready."""
    present = read(path)
    ranked = [
        (not node["ready"], not present or present.config.server != server, name, server)
        for name, node in nodes.items()
        if node["control_plane"] and node["address"] and (server := url(node["address"], API_PORT))
    ]
    return min(ranked)[-1].removeprefix("https://") if ranked else ""


def for_oidc(options: Mapping[str, Any], ca: str) -> str:
    """A kubeconfig without a secret, for all users. The plugin kubelogin of kubectl gets their tokens."""
    oidc, name = options["oidc"], options["cluster"]
    arguments = [f"--oidc-issuer-url={oidc['issuer']}", f"--oidc-client-id={oidc['client_id']}"]
    arguments += [f"--oidc-extra-scope={scope}" for scope in oidc.get("scopes", ())]
    arguments += [f"--certificate-authority-data={_base64(oidc['ca'])}"] if oidc.get("ca") else []
    login = {
        "apiVersion": "client.authentication.k8s.io/v1",
        "command": "kubectl",
        "args": ["oidc-login", "get-token", *arguments],
        "interactiveMode": "IfAvailable",
    }
    cluster = {"server": f"https://{options['endpoint']}", "certificate-authority-data": _base64(ca)}
    return dump(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": cluster}],
            "users": [{"name": f"oidc@{name}", "user": {"exec": login}}],
            "contexts": [{"name": f"oidc@{name}", "context": {"cluster": name, "user": f"oidc@{name}"}}],
            "current-context": f"oidc@{name}",
        }
    )


def _base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def tracked(path: str) -> Problem:
    return Problem(
        host=CONTROLLER,
        subject=path,
        found="a file that Git tracks",
        expected="an untracked one, because it has a private key",
        action="Run `git rm --cached` for it. A key that was committed stays valid until its certificate expires.",
        code="TrackedKubeconfig",
    )
