# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory of any size whose hosts answer from files: the answers of real hosts, each with another identity."""

from __future__ import annotations

import ipaddress
import json
import re
from pathlib import Path

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import local_proxy
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import preparation

CONTROL_PLANES = 3
ADDRESSES = ipaddress.ip_network("198.18.0.0/15")  # reserved for benchmarks (RFC 2544); nothing is sent there
FIRST = ADDRESSES[1]
PODS = "10.224.0.0/12"  # the default has room for 256 nodes
ENVIRONMENT = {"ANSIBLE_CONNECTION_PLUGINS": str(Path(__file__).parent / "connection")}


def simulate(folder: Path, count: int, recorded: dict[str, dict], variables: dict) -> Path:
    """Write the inventory of a built or a new cluster, and the answers of its hosts.

    Args:
        folder: a new one.
        count: the number of hosts.
        recorded: results of node_info, for a host of the group ``control_plane`` and one of ``workers``.
        variables: those of the recorded cluster.
    """
    groups = {
        "control_plane": [f"cp{number}" for number in range(1, CONTROL_PLANES + 1)],
        "workers": [f"node{number}" for number in range(1, count - CONTROL_PLANES + 1)],
    }
    group_of = {name: group for group, names in groups.items() for name in names}
    addresses = {name: str(FIRST + number) for number, name in enumerate(group_of)}
    endpoint = local_proxy.endpoint(variables)

    def of(name, part):
        """A part of the recorded answers, as it would be on this host."""
        real = recorded[group_of[name]]
        return with_identity(part(real), real, name, addresses[name], endpoint)

    is_built = bool(recorded["control_plane"]["api"])
    api, members = _cluster(recorded, variables, groups, of) if is_built else ({}, [])
    plan = preparation.given({}, {name: addresses[name] for name in groups["control_plane"]}, ())
    answers = folder / "answers"
    (answers / "node_info").mkdir(parents=True)
    (answers / "ping.json").write_text(json.dumps({"ping": "pong"}))
    for number, name in enumerate(group_of):
        answer = of(name, lambda real: real)
        if answer["machine"]:
            answer["machine"] |= machine(number)
        if is_built:
            answer["preparation"] = {"differences": [], "plan": plan}
        if is_built and local_proxy.is_on(variables):
            answer["proxy_servers"] = [addresses[one] for one in groups["control_plane"]]
        if answer["api"]:
            answer["api"] = api
            answer["etcd"] |= {"members": members}
        (answers / "node_info" / f"{name}.json").write_text(json.dumps(answer))
    inventory = folder / "inventory"
    (inventory / "group_vars").mkdir(parents=True)
    replayed = {"ansible_connection": "replay", "replay_answers": str(answers)}
    (inventory / "group_vars/all.json").write_text(json.dumps(variables | {"cluster_pod_subnet": PODS}))
    children = {
        group: {"vars": replayed, "hosts": {name: {"replay_name": name} for name in names}}
        for group, names in groups.items()
    }
    (inventory / "hosts.json").write_text(json.dumps({"all": {"children": children}}))
    return inventory


def with_identity(document, real, name, address, endpoint):
    """A copy of the document, with this name and address in place of those in the recorded answer ``real``."""
    own = rf"(?<![\d.])(?!{re.escape(endpoint)}){re.escape(real['address'])}(?!\d)"
    text = re.sub(own, address, json.dumps(document))
    return json.loads(re.sub(rf"\b{re.escape(real['node_name'])}\b", name, text))


def machine(number):
    """The values that the plan expects to be unique on each machine, and a clock that is right."""
    mac = "02:" + ":".join(f"{byte:02x}" for byte in number.to_bytes(5, "big"))
    return {"machine_id": f"{number:032x}", "product_uuid": None, "mac": mac, "time": "NOW"}


def _cluster(recorded, variables, groups, of):
    """What each control plane of a built cluster says about the API, and the members of etcd."""
    names = [*groups["control_plane"], *groups["workers"]]
    api, etcd = recorded["control_plane"]["api"], recorded["control_plane"]["etcd"]
    api = json.loads(json.dumps(api).replace(variables.get("cluster_pod_subnet", "10.244.0.0/16"), PODS))
    labels = json.loads(api["labels"])
    member = next(one for one in etcd["members"] if one["name"] == recorded["control_plane"]["node_name"])
    members = [
        of(name, lambda _real: member) | {"id": str(number), "leader": number == 1}
        for number, name in enumerate(groups["control_plane"], start=1)
    ]
    of_cluster = {
        "nodes": {name: of(name, lambda real: api["nodes"][real["node_name"]]) for name in names},
        "labels": json.dumps({name: of(name, lambda real: labels[real["node_name"]]) for name in names}),
    }
    return api | of_cluster, members
