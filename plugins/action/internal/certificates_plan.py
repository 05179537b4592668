# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a certificate renewal: prints it, and returns it for the next plays."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe, report
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry, x509
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    PlanAction,
    gather,
    input_problems,
    leave,
    refuse,
    refuse_self_hosted,
    wanted_of,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks as health
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import ca_rotation, certificates
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts.machine_checks import sort_out


class ActionModule(PlanAction):
    """See plugins/modules/internal/certificates_plan.py for options and return values."""

    OPTIONS = {
        "hosts": {"type": "list", "elements": "str", "required": True},
        "look": {"type": "str", "required": True},
        "observation": {"type": "str"},
        "days": {"type": "int", "default": expiry.DAYS},
        "renew": {"type": "bool", "default": False},
        "renewed": {"type": "bool", "default": False},
        "rotate_ca": {"type": "str", "default": ""},
        "rotated": {"type": "int", "default": 0},
        "kubeconfigs": {"type": "list", "elements": "path", "default": []},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory.of_groups(options["hosts"], task_vars, self._templar)
        if options["observation"]:
            given = {**options, "scope": options["hosts"], "network_objects": []}
            state = State(wanted_of(given, inventory), gather(given, task_vars))
            findings = health.before_restarts(state, options["hosts"], system_pods=bool(options["rotate_ca"]))
            errors, warnings = sort_out(findings, {one.problem.host for one in findings}, state.wanted.needs)
            for line in report(warnings):
                Display().display(line)
            refuse(errors)
            return {"warnings_found": [*map(str, warnings)]}
        results = {host: task_vars["hostvars"][host].get(options["look"]) for host in options["hosts"]}
        refuse_self_hosted(results.values() if options["renew"] or options["rotate_ca"] else ())
        looks = {host: _look(result) for host, result in results.items()}
        kubeconfigs = filter(None, map(_kubeconfig, options["kubeconfigs"]))
        rotates = bool(options["rotate_ca"] and not options["rotated"])
        plan = certificates.decide(looks, options["days"], renews=options["renew"] or rotates, kubeconfigs=kubeconfigs)
        if rotates:
            plan.rotate(options["rotate_ca"])
        left = certificates.left(plan) if options["renewed"] else []
        left += ca_rotation.left(plan.rotation, options["rotated"])
        Display().display(plan.text())
        refuse(plan.refusals)
        if left:
            raise AnsibleActionFail(describe(left))
        leave(plan.errors)
        # A renewal needs no variables. An inventory that does not describe the cluster must not prevent it.
        checked = plan.untouched if plan.untouched and not input_problems(inventory, first=False) else []
        return {
            "summary": plan.summary(),
            "certificates": [{"host": host, **one.as_dict()} for host, one in plan.listed],
            "hosts": {
                host: _host(plan, host, checked=host in checked) | {"node": results[host].get("node", "")}
                for host in plan.looks
            },
            "stage": plan.rotation.stage,
            "ca_id": plan.rotation.id,
            "ca_host": plan.rotation.creator,
            "rotates": plan.rotates,
            "signer": plan.signer,
            "members": {
                host: {"node_name": look.member.get("name", host), "address": look.member.get("address", "")}
                for host, look in plan.looks.items()
            },
            "warnings_found": [str(problem) for problem in sorted(plan.warnings)],
        }


def _look(result: Mapping[str, Any] | None) -> certificates.Look | None:
    return certificates.Look.from_result(result) if result and "certificates" in result else None


def _kubeconfig(path: str) -> expiry.Expiry | None:
    """The client certificate in a kubeconfig on the controller, or None."""
    try:
        return expiry.Expiry.of(path, x509.parse(kubeconfig.parse(read_text(path) or "").certificate))
    except (OSError, ValueError):
        return None


def _host(plan: certificates.Plan, host: str, *, checked: bool) -> dict[str, Any]:
    work = plan.work.get(host, certificates.Work())
    step = plan.rotation.steps.get(host, ca_rotation.Step("")) if plan.rotates else ca_rotation.Step("")
    return {
        "groups": [*work.groups, *step.groups, *(["certificates_look_first"] if checked else [])],
        "kubeadm": [*work.kubeadm],
        "requests": [*work.requests.values()],
        "kubelet": [*work.kubelet],
        "ca": step.ca,
        "other_ca": [*step.renew],
        "kubelet_other_ca": step.kubelet,
    }
