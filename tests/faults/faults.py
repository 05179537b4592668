# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the tests of faults: inventories, and functions that cause faults."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from states import State
from support import ROOT, Run, answers, api, eventually, host, lab, node_is_ready, playbook, rewritten, succeed

# The hosts of the first build.
FIRST = ("lb1", "cp1", "cp2", "w1")
CONTROL_PLANES = ("cp1", "cp2", "cp3")
# Hosts that cannot join, each for a different reason.
UNSUITABLE = ("w4", "w5", "w6", "w7", "w8")
# Node names that are prefixes of each other. w2 uses its host name.
NODE_NAMES = {"cp1": "node1", "cp2": "node10", "cp3": "node100", "w1": "node11"}
GROUPS = {"lb": "load_balancers", "cp": "control_plane", "w": "workers"}
CALLBACKS = Path(__file__).parent / "callbacks"
SECRETS = "/api/v1/namespaces/kube-system/secrets"
INTERPRETER = "/usr/local/bin/python3-elsewhen"


class Cluster:
    """Creates the inventories of the cluster's runs."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._numbers = itertools.count()

    def inventory(
        self, *hosts: str, host_variables: Mapping[str, Mapping[str, Any]] | None = None, **groups: list[str]
    ) -> Path:
        """Write an inventory of these hosts, in this order. Their names determine their groups.

        Args:
            hosts: the names of the hosts.
            host_variables: variables by host.
            groups: hosts in other groups than their names say.
        """
        elsewhere = {name: group for group, names in groups.items() for name in names}
        children: dict[str, dict[str, Any]] = {}
        for name in hosts:
            group = elsewhere.get(name) or GROUPS[name.rstrip("0123456789")]
            named = {"cluster_node_name": NODE_NAMES[name]} if name in NODE_NAMES else {}
            children.setdefault(group, {"hosts": {}})["hosts"][name] = {
                **named,
                **((host_variables or {}).get(name) or {}),
            }
        folder = self._folder / str(next(self._numbers))
        folder.mkdir()
        # One load balancer does not need a virtual IP.
        endpoint = {"cluster_control_plane_endpoint": "10.210.0.11:6443", "cluster_virtual_ip": ""}

        def change(everything: dict[str, Any]) -> None:
            everything["vars"] |= endpoint
            everything["children"] = children

        return rewritten(folder, change)


def _build() -> None:
    lab("up", *FIRST)
    with tempfile.TemporaryDirectory() as folder:
        succeed(playbook(inventory=Cluster(Path(folder)).inventory(*FIRST)))


TWO_CONTROL_PLANES = State("faults", _build)


def flat(run: Run) -> str:
    """The output without the line breaks and doubled quotes that Ansible adds."""
    return " ".join(run.output.replace("''", "'").split())


def module(name: str, where: str, inventory: Path, **options: Any) -> tuple[bool, dict[str, Any]]:
    """Run a module on a host. Return whether it succeeded, and its result."""
    done = subprocess.run(
        ["ansible", where, "-i", inventory, "-m", f"kubeadm.ha.{name}", "-a", json.dumps(options), "--one-line"],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"},
        capture_output=True,
        text=True,
        check=False,
    )
    head, _arrow, result = done.stdout.partition("=> ")
    return "FAILED" not in head and done.returncode == 0, json.loads(result)


def run_with_hook(task: str, command: str, **options: Any) -> Run:
    """Run site.yml. When a task starts, run a command on this machine."""
    callbacks = f"{ROOT / 'tests' / 'shared' / 'callbacks'}:{CALLBACKS}"
    return playbook(
        *options.pop("argv", ()),
        env={
            "ANSIBLE_CALLBACK_PLUGINS": callbacks,
            "ANSIBLE_CALLBACKS_ENABLED": "record,hook",
            "KUBEADM_HA_HOOK_TASK": task,
            "KUBEADM_HA_HOOK": command,
        },
        **options,
    )


def credentials() -> set[str]:
    """Names of the Secrets with credentials for joins."""
    return {
        secret["metadata"]["name"]
        for secret in api().get(SECRETS)["items"]
        if secret["type"] == "bootstrap.kubernetes.io/token" or secret["metadata"]["name"] == "kubeadm-certs"
    }


def shift_clock(name: str, seconds: int) -> dict[str, str]:
    """Give a host's Python and its child processes another time. Return the necessary Ansible variables.

    The lab's hosts share one kernel and its clock. tests/kernel sets a real clock.
    """
    library = host(name).check_output("find /usr/lib -name libfaketime.so.1")
    script = f'#!/bin/sh\nLD_PRELOAD={library} FAKETIME={seconds:+d} exec /usr/bin/python3 "$@"\n'
    host(name).check_output(f"printf %%s %s > {INTERPRETER} && chmod 755 {INTERPRETER}", script)
    return {"ansible_python_interpreter": INTERPRETER}


def install_faketime(*names: str) -> None:
    # The lab's package lists contain only the packages that clusters need.
    command = "rm -r /var/lib/apt/lists/* && apt-get update -qq && apt-get install -y -qq libfaketime"
    with ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: host(name).check_output(command), names))


@contextlib.contextmanager
def cut(name: str, *others: str) -> Iterator[None]:
    """Disconnect a host from others."""
    try:
        lab("cut", name, "--from", *others)
        yield
    finally:
        lab("heal", name, "--from", *others)


def etcd(name: str, method: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
    """Call the JSON gateway of a control plane's etcd."""
    pki = "/etc/kubernetes/pki/etcd"
    client = f"--cert {pki}/healthcheck-client.crt --key {pki}/healthcheck-client.key --cacert {pki}/ca.crt"
    url = f"https://127.0.0.1:2379/v3/{method}"
    answer: dict[str, Any] = json.loads(
        host(name).check_output(f"curl --silent --fail --max-time 5 {client} --data %s {url}", json.dumps(body or {}))
    )
    return answer


def voters(witness: str) -> set[str]:
    """Names of etcd's voters."""
    return {entry["name"] for entry in etcd(witness, "cluster/member/list")["members"] if not entry.get("isLearner")}


def authority(name: str) -> str:
    """The hash of a host's CA, which identifies its cluster."""
    return str(host(name).check_output("sha256sum /etc/kubernetes/pki/ca.crt")).split()[0]


def is_ready(name: str) -> bool:
    """Whether the API server and etcd of a control plane are ready."""
    return host(name).run("curl --silent --insecure https://127.0.0.1:6443/readyz").stdout == "ok"


def is_healthy() -> bool:
    return answers() and all(map(is_ready, CONTROL_PLANES)) and all(map(node_is_ready, NODE_NAMES.values()))


def wait_until_healthy() -> None:
    eventually(is_healthy, "the cluster is healthy again")
