# SPDX-License-Identifier: GPL-3.0-or-later
"""What can happen to a cluster: operations, faults, and steps that combine them. This file needs no lab."""

from dataclasses import dataclass

OPERATIONS = {
    "site": "site",
    "settings": "site",
    "add_node": "site",
    "endpoint": "site",
    "upgrade": "upgrade",
    "reboot": "reboot",
    "remove_node": "remove_node",
    "replace": "replace",
    "pools": "pools",
    "change_network": "change_network",
    "recover": "recover",
    "restore": "recover",
    "renew": "certificates",
    "ca_stage": "certificates",
    "encryption": "encryption",
    "etcd_maintenance": "etcd_maintenance",
    "snapshot": "snapshot",
    "rehearse_restore": "rehearse_restore",
    "health": "health",
    "export": "export",
    "self_hosting": "self_hosting",
    "take_over_etcd": "take_over_etcd",
    "reset": "reset",
}
"""The playbook of each operation."""

READING = ("snapshot", "rehearse_restore", "health", "export")
"""Operations that leave the cluster as it is."""

BLOCKABLE = ("upgrade", "settings", "add_node", "remove_node", "renew", "ca_stage", "encryption")
"""Operations for which obstacles.py has something."""

FAULTS = {
    "dies": "A host dies before the run. An empty machine replaces it afterwards.",
    "late": "A host is off during the run, and returns with its disk.",
    "killed": "The run is killed, and the other operation follows. Without one, the run is repeated.",
    "together": "The other operation starts at the same time.",
    "pending": "The inventory has a change that was not applied.",
    "blocked": "A full folder, an immutable file or a finalizer is in the way. The plan refuses, or its run ends.",
    "undone": "After the run, any earlier snapshot is restored.",
}


@dataclass(frozen=True)
class Step:
    """One operation with its circumstances. As text: ``OPERATION[+FAULT[:OTHER]][+approved][@PICK]``.

    Attributes:
        other: the second operation of the faults ``killed`` and ``together``.
        approved: whether ``--check`` comes first, and the run is bound to its plan.
        pick: decides all else, such as the host, the snapshot, and the moment of a kill.
    """

    operation: str
    fault: str = ""
    other: str = ""
    approved: bool = False
    pick: int = 0

    def __post_init__(self):
        others = {"killed": ["", *OPERATIONS], "together": OPERATIONS}.get(self.fault, [""])
        operations = BLOCKABLE if self.fault == "blocked" else OPERATIONS
        for found, known in ((self.operation, operations), (self.fault, ["", *FAULTS]), (self.other, others)):
            if found not in known:
                raise ValueError(f"step {self}: found {found!r}, expected one of {[*known]}")

    def __str__(self):
        parts = (("+", self.fault), (":", self.other), ("+", self.approved and "approved"), ("@", self.pick))
        return self.operation + "".join(f"{sign}{value}" for sign, value in parts if value)

    @classmethod
    def parse(cls, text):
        rest, _at, pick = text.partition("@")
        operation, _plus, circumstance = rest.removesuffix("+approved").partition("+")
        fault, _colon, other = circumstance.partition(":")
        return cls(operation, fault, other, rest.endswith("+approved"), int(pick or 0))
