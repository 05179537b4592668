# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of certificates.yml needs: the results of ``certificate_info``, and local kubeconfigs."""

from __future__ import annotations

import datetime
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible.module_utils.common.validation import check_type_path

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig, users
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry, x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from ..._frame import kubeconfig_files
from ..._frame.action import input_problems, refuse_self_hosted
from ..._input.inventory import Inventory
from .ca_rotation import Trust


@dataclass(frozen=True)
class Host:
    """What the module ``certificate_info`` has found on a host.

    Attributes:
        certificates: those in files.
        served: those that its servers present.
        authority_keys: the paths of the CA keys that it has.
        outdated_pods: the static pods that run with former certificates.
        member: the name and address of its etcd member, if it has one.
        now: the host's clock.
        trust: the CAs of its cluster, or None outside of one.
        node: the name of its node.
    """

    certificates: tuple[Expiry, ...]
    served: tuple[Expiry, ...] = ()
    authority_keys: frozenset[str] = frozenset()
    outdated_pods: tuple[str, ...] = ()
    member: Mapping[str, str] = field(default_factory=dict)
    now: datetime.datetime = datetime.datetime.min.replace(tzinfo=datetime.timezone.utc)
    trust: Trust | None = None
    node: str = ""

    @classmethod
    def from_result(cls, result: Mapping[str, Any]) -> Host:
        return cls(
            certificates=tuple(map(Expiry.from_dict, result["certificates"])),
            served=tuple(map(Expiry.from_dict, result["served"])),
            authority_keys=frozenset(result["authority_keys"]),
            outdated_pods=tuple(result["outdated_pods"]),
            member=result["member"],
            now=datetime.datetime.strptime(result["now"], expiry.TIME).replace(tzinfo=datetime.timezone.utc),
            trust=Trust.from_result(result["cluster_ca"], result["authority_keys"]),
            node=result.get("node", ""),
        )

    def due(self, days: int) -> list[Expiry]:
        """Return the certificates that expire within this many days."""
        return [certificate for certificate in self.certificates if certificate.is_due(self.now, days)]

    @property
    def expired(self) -> list[Expiry]:
        return self.due(0)


@dataclass(frozen=True)
class Request:
    """What a run is to do with the certificates, and what it has found.

    Attributes:
        hosts: by inventory name. A host that has not answered is None.
        days: a certificate is due if it expires within this many days.
        renew: the run renews what is due. Otherwise it only lists it.
        rotate_ca: the ID of the CA to replace. The run then does the next stage of that, and renews nothing else.
        renewed: the run has done its renewal, so nothing may be due any more.
        rotated: the stage that the run has done, which must be finished now, or 0.
        kubeconfigs: the client certificates in the kubeconfigs on the controller.
        has_valid_inventory: whether the inventory describes a cluster. Only a run that restarts pods asks.
    """

    hosts: Mapping[str, Host | None]
    days: int = expiry.DAYS
    renew: bool = False
    rotate_ca: str = ""
    renewed: bool = False
    rotated: int = 0
    kubeconfigs: Sequence[Expiry] = ()
    has_valid_inventory: Callable[[], bool] = lambda: True

    @property
    def answering(self) -> dict[str, Host]:
        return {name: host for name, host in self.hosts.items() if host}

    @property
    def due_kubeconfigs(self) -> list[Expiry]:
        now = datetime.datetime.now(datetime.timezone.utc)
        return [certificate for certificate in self.kubeconfigs if certificate.is_due(now, self.days)]

    @property
    def rotates(self) -> bool:
        """Whether a stage of the CA's replacement is still ahead of this run."""
        return bool(self.rotate_ca) and not self.rotated

    @property
    def changes_certificates(self) -> bool:
        return self.renew or self.rotates


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Any) -> Request:
    """Return the request for the options of the action ``certificates_plan``.

    Raises:
        AnsibleActionFail: the run would change a self-hosted control plane.
    """
    inventory = Inventory.of_groups(options["scope"], task_vars, templar)
    results = {name: task_vars["hostvars"][name].get(options["observation"]) or {} for name in options["scope"]}
    if options["renew"] or options["rotate_ca"]:
        refuse_self_hosted(results.values())
    return Request(
        hosts={
            name: Host.from_result(result) if "certificates" in result else None for name, result in results.items()
        },
        days=options["days"],
        renew=options["renew"],
        rotate_ca=options["rotate_ca"],
        renewed=options["renewed"],
        rotated=options["rotated"],
        kubeconfigs=list(filter(None, map(_client_certificate, _kubeconfig_paths(options)))),
        has_valid_inventory=lambda: not input_problems(inventory, first=False),
    )


def _kubeconfig_paths(options: Mapping[str, Any]) -> list[str]:
    """Return the administrator's paths, each with those of the users. A renewal leaves out entries that are wrong."""
    listed = [] if users.check(options["users"], None) else options["users"]
    return [
        check_type_path(owner.path)
        for path in options["kubeconfigs"]
        for owner in kubeconfig_files.owners({"path": path, "user": users.ADMIN, "users": listed})
    ]


def _client_certificate(path: str) -> Expiry | None:
    try:
        return Expiry.of(path, x509.parse(kubeconfig.parse(read_text(path) or "").certificate))
    except (OSError, ValueError):
        return None
