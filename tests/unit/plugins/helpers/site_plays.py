# SPDX-License-Identifier: GPL-3.0-or-later
"""The plays that follow the plan of site.yml: their hosts for a plan, and the variables that their tasks can read."""

import functools
import re
from pathlib import Path

import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

ROOT = Path(__file__).resolve().parents[4]
PLAYBOOKS = ROOT / "playbooks"


@functools.cache
def plays():
    """Return them in their order."""
    imported = [entry["ansible.builtin.import_playbook"] for entry in _load(PLAYBOOKS / "site.yml")]
    found = [play for name in imported if name.startswith("_site/") for play in _load(PLAYBOOKS / name)]
    return [{**play, "tasks": _with_imported(play.get("tasks", ()))} for play in found]


def _with_imported(tasks):
    expanded = []
    for task in tasks:
        name = task.get("ansible.builtin.import_tasks", "")
        expanded += _load(PLAYBOOKS / "_site" / name) if name and "gate.yml" not in name else [task]
    return expanded


def _load(path):
    return yaml.safe_load(path.read_text())


def running(groups, plan):
    """Return each play that has hosts, with these hosts. Ansible evaluates the patterns."""
    inventory = InventoryManager(DataLoader(), parse=False)
    members = [(host, group) for group, hosts in groups.items() for host in hosts]
    members += [(host, group) for host, names in plan.groups.items() for group in names]
    for group in {group for play in plays() for group in groups_of(play)} | groups.keys():
        inventory.add_group(group)
    for host, group in members:
        inventory.add_host(host, inventory.add_group(group))
    inventory.reconcile_inventory()
    selected = ((play, {host.name for host in inventory.get_hosts(play["hosts"])}) for play in plays())
    return [(play, hosts) for play, hosts in selected if hosts]


def groups_of(play):
    return re.findall(r"\w+", play["hosts"])


def steps_out_of_order(groups, plan):
    """Return the steps whose play does not run, or runs before that of an earlier step."""
    left = [play for play, _hosts in running(groups, plan)]
    misplaced = []
    for step in plan.steps:
        if step.description and step.group:
            places = [index for index, play in enumerate(left) if step.group in groups_of(play)]
            if places:
                left = left[places[0] :]
            else:
                misplaced.append(step.description)
    return misplaced


def is_delegated(play):
    """Return whether a play works only on the API, through one control plane."""
    tasks = [task for task in play.get("tasks", ()) if "ansible.builtin.fail" not in task]
    return "roles" not in play and all("delegate_to" in str(task) or "gate.yml" in str(task) for task in tasks)


def variables_of(play):
    """Return the names in a play, and in the roles, actions and lookups that it uses."""
    return _variables_in(str(play))


@functools.cache
def _variables_in(tasks):
    texts, read = [tasks], set()
    for text in texts:
        for name in set(re.findall(r"kubeadm\.ha\.(?:internal\.)?(\w+)", text)) - read:
            read.add(name)
            files = [*ROOT.glob(f"plugins/action/**/{name}.py"), *ROOT.glob(f"plugins/lookup/{name}.py")]
            for folder in ("tasks", "defaults", "vars", "templates"):
                files += ROOT.glob(f"roles/{name}/{folder}/*")
            texts += [path.read_text() for path in files]
    return set(re.findall(r"\bcluster_\w+", "\n".join(texts)))
