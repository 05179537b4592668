# SPDX-License-Identifier: GPL-3.0-or-later
"""What a seed chooses. Six consecutive seeds share shuffled decks, so together they cover everything. Needs no lab."""

import itertools
import random
from dataclasses import dataclass, replace

from steps import BLOCKABLE, OPERATIONS, READING, Step

SEEDS, HAND = 6, 10

SHAPES = {
    "topology": ["stacked", "stacked", "stacked", "single", "single", "external"],
    "endpoint": ["virtual_ip", "virtual_ip", "local", "local", "balancer", "direct"],
    "hardened": [True, True, False, False, False, False],
    "families": [(4,), (4,), (4,), (6,), (4, 6), (6, 4)],
    "bundle": [True, False, False, False, False, False],
    "charts": [True, True, False, False, False, False],
}

CARDS = {
    "encryption": 1,
    "upgrade": 1,
    "restore": 1,
    "change_network": 1,
    "endpoint": 2,
    "rehearse_restore": 3,
    "renew": 2,
    "settings": 3,
    "add_node": 3,
    "remove_node": 3,
    "replace": 2,
    "reboot": 4,
    "reset": 2,
    "site": 4,
    "recover": 4,
    "etcd_maintenance": 4,
    "snapshot": 4,
    "pools": 2,
    "health": 4,
    "export": 3,
    "self_hosting": 2,
    "take_over_etcd": 2,
}
"""How often a deck has each operation, the slow ones first. One seed also gets all three stages of a new CA."""

CHANGING = {*OPERATIONS} - {*READING, "self_hosting", "take_over_etcd", "reset"}
LONG = CHANGING - {"site", "recover", "etcd_maintenance", "pools"}

CIRCUMSTANCES = (
    # How many steps of which operations get the fault, and the choices for the other operation.
    (6, BLOCKABLE, {"fault": "blocked"}, [""]),
    (2, LONG, {"fault": "killed", "approved": True}, [""]),
    (3, LONG, {"fault": "killed"}, ["site", "reboot", "recover", "etcd_maintenance", "snapshot"]),
    (1, LONG - {"restore", "reboot"}, {"fault": "undone"}, [""]),
    (3, CHANGING - {"site", "settings", "add_node", "endpoint", "restore"}, {"fault": "pending"}, [""]),
    (2, CHANGING - {"site", "recover"}, {"fault": "together"}, ["reboot", "etcd_maintenance"]),
    (2, CHANGING, {"fault": "late"}, [""]),
    (2, {*CHANGING, *READING}, {"fault": "dies"}, [""]),
    (4, CHANGING, {"approved": True}, [""]),
)


@dataclass(frozen=True)
class Shape:
    """A cluster as it is built."""

    topology: str
    endpoint: str
    hardened: bool
    families: tuple
    bundle: bool
    charts: bool

    def __str__(self):
        extras = (name for name in ("hardened", "bundle", "charts") if getattr(self, name))
        return ", ".join([self.topology, self.endpoint, *(f"IPv{one}" for one in self.families), *extras])

    def suits(self, operation):
        return {"encryption": self.hardened, "rehearse_restore": self.topology != "external"}.get(operation, True)


_STACKED = Shape("stacked", "virtual_ip", hardened=False, families=(4,), bundle=False, charts=False)
STATE_SHAPES = {
    "stacked": _STACKED,
    "hardened": replace(_STACKED, hardened=True),
    "external_etcd": replace(_STACKED, topology="external"),
}
"""The clusters of tests/shared/states.py. With one of them, the seed chooses only the steps."""


def shape(seed, state=""):
    if state:
        return STATE_SHAPES[state]
    table, seat = divmod(seed - 1, SEEDS)
    chance = random.Random(f"shapes {table}")
    return Shape(**{name: chance.sample(deck, SEEDS)[seat] for name, deck in SHAPES.items()})


def steps(seed, count):
    """The first steps of a seed's endless list."""
    table, seat = divmod(seed - 1, SEEDS)
    return [*itertools.islice((step for deal in itertools.count() for step in _deal(table, deal)[seat]), count)]


def _deal(table, deal):
    chance = random.Random(f"steps {table} {deal}")
    shapes = [shape(table * SEEDS + seat + 1) for seat in range(SEEDS)]
    hands = [[] for _shape in shapes]
    chance.choice(hands).extend(["ca_stage"] * 3)
    for operation, count in CARDS.items():
        suitable = [hand for hand, its in zip(hands, shapes, strict=True) if its.suits(operation)]
        for _number in range(count):
            min(chance.sample(suitable, len(suitable)), key=len).append(operation)
    for hand in hands:
        chance.shuffle(hand)
    # Only as the last step does a reset remove the whole cluster.
    chance.choice([hand for hand in hands if "reset" in hand]).sort(key=lambda operation: operation == "reset")

    dealt = [Step(operation, pick=chance.randrange(12)) for hand in hands for operation in hand]
    for count, operations, fields, others in CIRCUMSTANCES:
        plain = [at for at, one in enumerate(dealt) if one.operation in operations and not (one.fault or one.approved)]
        for at in chance.sample(plain, count):
            other = chance.choice([one for one in others if one != OPERATIONS[dealt[at].operation]])
            dealt[at] = replace(dealt[at], other=other, **fields)
    return [dealt[at : at + HAND] for at in range(0, len(dealt), HAND)]
