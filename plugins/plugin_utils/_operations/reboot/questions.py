# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of reboots asks each host after ``node_info``.

The action of ``node_info`` asks it in the same process. A task for each question would cost the controller as much
time as the whole observation.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

NEEDS, NEXT_BOOT = "reboot_info", "next_boot"
"""The keys under which an observation has the results of these modules."""

Result = dict[str, Any]


def ask(call: Callable[[str, Result], Result], value: Callable[[str], Any], observed: Mapping[str, Any]) -> Result:
    """Return why the host needs a reboot and, if it will get one, what its boot would not bring back.

    A module that fails does not fail the task, so that the plan can name the failures of all hosts.

    Args:
        call: runs a module of the collection on the host.
        value: returns a variable of the host, or None.
        observed: the result of ``node_info``.
    """
    updates = {"updates": value("reboot_update") or False, "security_updates": value("reboot_security_update") or False}
    needs = call("reboot_info", updates)
    is_forced = boolean(value("reboot_force"), strict=False)
    if "reasons" not in needs or not (is_forced or needs["reasons"] or needs["updates_with_reboot"]):
        return {NEEDS: needs}
    connected_to = value("ansible_host") or value("inventory_hostname")
    addresses = [observed["address"], observed["machine"]["second_address"], connected_to]
    return {NEEDS: needs, NEXT_BOOT: call("internal.next_boot", {"addresses": [*filter(None, addresses)]})}
