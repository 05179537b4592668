# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the names and values that users set against the declarations in the folder ``declared``."""

from __future__ import annotations

import difflib
import functools
import posixpath
import re
import unicodedata
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    by_value,
    some,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import (
    show,
)

from . import advice, kubespray_names, limits, misspelt_names, value_formats
from .declared import index
from .declared.index import OPTIONS, VARIABLES
from .declared.kinds import Option

# What Ansible's filter "bool", which the roles use, accepts as well.
_BOOLEANS = {"true": True, "yes": True, "on": True, "1": True, "false": False, "no": False, "off": False, "0": False}
_LOGIN = re.compile(r"[a-z]://[^\s/@]+@")
_NOTHING = ("None", "null", "~")
_SECRET_NAME = re.compile(r"pass|secret|token|credentials|control_plane_files|charts|cluster_manifests|cluster_backup")
_UNSAFE = "If {{, {% or {# in it is only text, write !unsafe before the value in YAML."
DIGEST = value_formats.DIGEST
_EXPECTED = {bool: "true or false", int: "a whole number", str: "text", list: "a list", dict: "a mapping"}
DEFAULTS = {
    name: variable.type() if variable.default is None and variable.type in (list, dict) else variable.default
    for name, variable in VARIABLES.items()
}
SHARED = tuple(name for name, variable in VARIABLES.items() if variable.shared)
ROLES = (
    "preflight_",
    "container_runtime_",
    "kubernetes_packages_",
    "cni_",
    "load_balancer_",
    "local_proxy_",
    "virtual_ip_",
    "etcd_",
)
"""Prefixes of the variables of the roles that prepare hosts."""
_PLAYBOOKS = ("change_network_", "reboot_", "recover_", "replace_", "upgrade_")
LATER_ROLES = (
    *("control_plane_init_", "control_plane_join_", "worker_join_", "node_labels_", "cluster_verify_"),
    *_PLAYBOOKS,
)
"""The same for roles that run after them, and for other playbooks."""
# An empty text is a value of these variables, as of those whose default is empty.
_CAN_BE_EMPTY = ("container_runtime_repository", "container_runtime_repository_key", "virtual_ip_password")
_OF_ONE_RUN = (
    *("cluster_approved_plan", "cluster_lease_wait_seconds", "cluster_kubeconfig_path"),
    *("cluster_result_file", "cluster_fail_on_drift"),
    *("recover_apply", "recover_confirm"),
    *("reboot_drain_timeout_seconds", "upgrade_drain_timeout_seconds"),
    *("replace_drain_timeout_seconds", "replace_timeout_seconds"),
    *("change_network_confirm", "change_network_drain_timeout_seconds"),
)
# Variables with this prefix that users do not set: those of the plays, of the role cluster_verify, and of a run.
_OTHERS = ("cluster_plan_", "cluster_verify_", "cluster_join_credentials", "cluster_join_failure")
REGISTERED = ("cluster_plan_check", "cluster_plan_made", "cluster_join_credentials", "cluster_join_failure")
# Inventory plugins, such as that of NetBox, describe the cluster of a hypervisor with these.
_OF_INVENTORIES = ("cluster_type", "cluster_group", "cluster_device", "cluster_id", "cluster_uuid")


def is_users(name: str) -> bool:
    """Whether it is a name for users' variables, also if no such variable exists."""
    return _usual(name).startswith("cluster_") and not name.startswith(_OTHERS) and name not in _OF_INVENTORIES


def is_setting(name: str) -> bool:
    """Whether the approval of a plan covers this variable."""
    return name not in _OF_ONE_RUN and (name in VARIABLES or name in _role_options() or name == "ansible_host")


def _usual(name: str) -> str:
    """A name in the form of this collection's variables, also if it has hyphens or capitals."""
    return name.lower().replace("-", "_")


def convert(host: str, name: str, value: Any) -> Any:
    """A value in the variable's type, None if it is not set. INI inventories, ``-e name=value`` and surveys pass text.

    Raises:
        Refusal: the variable has another type, or other choices.
    """
    variable = VARIABLES[name]
    if value is None or (value == "" and not variable.can_be_empty):
        return None
    if value in variable.words:
        return value
    if "none" in variable.words and as_type(bool, value) is False:
        return "none"
    if (
        isinstance(value, str)
        and len(value) > limits.LONGEST_LINE
        and variable.type in (str, int)
        and variable.form is not value_formats.REPOSITORY_KEY
    ):
        error = limits.TooLarge(f"{len(value)} characters", f"at most {limits.LONGEST_LINE}")
        raise Refusal([error.problem(host, name)])
    near = advice.choice(value, variable.choices) if isinstance(value, (str, bool)) else None
    if near and (value in _NOTHING or value is False):
        expected = f"one of {', '.join(variable.choices)}"
        raise Refusal([Problem(host, name, show(value), expected, f"Did you mean {near}?", "InvalidVariable")])
    if value in _NOTHING:
        action = "For the default, leave the value empty."
        raise Refusal([Problem(host, name, f"the text {value}", "a value", action, "InvalidVariable")])
    # YAML changes names and versions that look like numbers. input.py explains this for the version, such as 1.30.
    is_number = variable.type is str and isinstance(value, float) and name != "cluster_kubernetes_version"
    converted = None if is_number else as_type(variable.type, value)
    if converted is None:
        raise Refusal([_wrong_type(host, name, value)])
    if isinstance(value, str) and has_space_around(value):
        found, expected = "a space or a line end around the value", "only the value"
        raise Refusal([Problem(host, name, found, expected, "Remove this character.", "InvalidVariable")])
    form = variable.form
    if form and value != "" and not form.accepts(str(value) if variable.type is str else converted):
        raise Refusal([Problem(host, name, show(value), form.expected, form.action, "InvalidVariable")])
    if (
        isinstance(value, str)
        and form is not value_formats.REPOSITORY_KEY
        and any(unicodedata.category(one) in ("Cc", "Cf") for one in value)
    ):
        found = "a line end or an invisible character" + ("" if variable.secret else f" in {show(value)}")
        raise Refusal([Problem(host, name, found, "one line of text", "Remove this character.", "InvalidVariable")])
    if variable.choices and converted not in variable.choices:
        action = f"Did you mean {near}?" if near else "Choose one of them."
        expected = f"one of {', '.join(variable.choices)}"
        raise Refusal([Problem(host, name, repr(value), expected, action, "InvalidVariable")])
    if isinstance(value, str) and not variable.secret and re.fullmatch(r".*\s[#;] [^/\n]*", value):
        found, action = "a comment in the value", "In an INI inventory, put a comment on a line of its own."
        raise Refusal([Problem(host, name, found, "only the value", action, "InvalidVariable")])
    return converted


def as_type(wanted: type, value: Any) -> Any:
    """A value in the wanted type, None if that is not possible."""
    if wanted is bool:
        return _BOOLEANS.get(str(value).lower())
    if wanted is int:
        return int(value) if not isinstance(value, bool) and re.fullmatch(r"[0-9]+", str(value)) else None
    if wanted is str:
        # YAML changes 0123, 1:30, yes and 2030-01-31.
        return value if isinstance(value, (str, float)) else None
    return value if isinstance(value, wanted) else None


def has_space_around(text: str) -> bool:
    """Whether one line of text has a space or a line end around it, as ``echo`` adds one. Keys have several lines."""
    return text != text.strip() and "\n" not in text.strip()


def _wrong_type(host: str, name: str, value: Any) -> Problem:
    variable, action = VARIABLES[name], "Correct the value."
    found = "a value of another type" if variable.secret else show(value)
    if variable.choices:
        return Problem(
            host, name, found, f"one of {', '.join(variable.choices)}", "Choose one of them.", "InvalidVariable"
        )
    if variable.type is str and not isinstance(value, (list, tuple, Mapping)):
        action = f"""Put it in quotes. On a host's line of an INI inventory, write {name}='"..."'."""
    elif variable.type in (list, dict):
        example = "[...]" if variable.type is list else "{...}"
        action = "See the example in docs/variables.md."
        if isinstance(value, str):
            # It can contain a password.
            found = "text"
            action += f" In an INI inventory, write {name}={example}, and True instead of true."
            action += f' On a host\'s line, put it in quotes: {name}="{example}".'
            action += f""" With -e, write JSON: -e '{{"{name}": {example}}}'."""
    return Problem(
        host, name, found, " or ".join([_EXPECTED[variable.type], *variable.words]), action, "InvalidVariable"
    )


def unresolved(host: str, name: str, error: str, template: str) -> Problem:
    """A variable whose template fails.

    Args:
        host: where it fails.
        name: the variable.
        error: Ansible's message.
        template: the variable's text.
    """
    if "decrypt" in error:
        action = "Run with --ask-vault-pass or --vault-password-file. In AWX, add a vault credential."
        return Problem(host, name, "an encrypted value", "the vault password for it", action, "InvalidVariable")
    if "'Undefined' is unsupported" in error:
        action = "If the template has an `if` without `else`, add `else ''`."
        return Problem(host, name, "a template without a value", "a value", action, "InvalidVariable")
    if file := re.search(r"(?:access(?:ing)? the file|the template file) '?([^'\n]*)", error):
        is_named = posixpath.basename(file[1]) in template  # otherwise, it can be the content of a file
        found = f"a lookup of {file[1] if is_named else 'a file'}, which was not found or is not readable"
        action = "Correct the path. For a file beside the inventory, write inventory_dir ~ '/NAME'."
        return Problem(host, name, found, "a readable file", action, "InvalidVariable")
    undefined = re.search(r"'([^']+)' is undefined|has no attribute '([^']+)'|^(hostvars\[.+\])$", error)
    secret = _SECRET_NAME.search(name) or "@" in template.partition("://")[2]
    if undefined is None:
        found = "a template that fails" + ("" if secret or name not in VARIABLES else f" ({error.rstrip('.')})")
        return Problem(host, name, found, "a value", f"Correct the template. {_UNSAFE}", "InvalidVariable")
    missing = undefined[1] or undefined[2] or undefined[3]
    action = "Correct the name, or define it."
    if secret and not re.fullmatch(r"vault_\w+|\w+_password", missing):  # the name can be a part of a password
        found = "a template with an undefined name"
        return Problem(host, name, found, "defined names", f"{action} {_UNSAFE}", "UndefinedName")
    if missing.startswith("ansible_") or "ansible_facts" in template:
        action = "It is a fact, and the playbooks do not gather facts. Write the value itself."
    found = f"a template with the undefined name {missing}"
    return Problem(host, name, found, "defined names", action, "UndefinedName")


def not_utf8(host: str, name: str) -> Problem:
    """A variable whose template reads a file in another encoding, such as the UTF-16 of PowerShell."""
    action = "Save the file that its lookup reads as UTF-8."
    return Problem(host, name, "text in another encoding", "UTF-8", action, "InvalidVariable")


def omitted(host: str, name: str) -> Problem:
    """A variable whose template returns ``omit``, which is only for options of modules."""
    action = "To use the default, return an empty text, as with default('')."
    return Problem(host, name, "a template that returns omit", "a value", action, "InvalidVariable")


def unknown(host: str, name: str) -> Problem:
    """A variable that begins with ``cluster_``, and that does not exist."""
    # The common prefix would make all names similar.
    own = _usual(name)[len("cluster_") :]
    names = [known[len("cluster_") :] for known in VARIABLES]
    near = difflib.get_close_matches(own, names, n=1, cutoff=0.8)
    if not near and (shorter := misspelt_names.within(own, names)):
        near = [shorter]
    near = near or difflib.get_close_matches(own, names, n=1)
    same = misspelt_names.safeguard(name) or misspelt_names.other_name(own, all_names())
    same = same or misspelt_names.reworded(own, all_names())
    action = "Look the setting up there. If it is your own variable, name it without cluster_."
    if same or near:
        action = advice.rename(name, same or f"cluster_{near[0]}")
    if not same and own.startswith(("backup_", "oidc_")):
        action = f"Write it as a key of the mapping cluster_{own.partition('_')[0]}."
    if name == "cluster_dead":
        action = "Put the dead hosts into an inventory group with this name."
    return Problem(
        host, f"variable {name}", "an unknown name", "a variable from docs/variables.md", action, "UnknownVariable"
    )


@functools.cache
def role_defaults() -> dict[str, Any]:
    """Return the defaults of the roles that prepare hosts. Those that a template computes are None."""
    return {name: option.default for name, option in _options_of(ROLES).items() if not option.required}


@functools.cache
def plan_defaults() -> dict[str, Any]:
    """Return the defaults of the playbooks for reboots, recoveries, replacements and upgrades."""
    return {name: option.default for name, option in _options_of(_PLAYBOOKS).items()}


@functools.cache
def _role_options() -> dict[str, Option]:
    """Return the variables of roles and playbooks that the check of the inventory refuses if they are wrong."""
    return _options_of(ROLES + LATER_ROLES)


def _options_of(prefixes: tuple[str, ...]) -> dict[str, Option]:
    """Return the variables of the roles and playbooks with these prefixes."""
    options: dict[str, Option] = {}
    for owner in (prefix.rstrip("_") for prefix in prefixes):
        options |= index.ROLES[owner].options if owner in index.ROLES else index.PLAYBOOKS[owner]
    return options


@functools.cache
def all_names() -> frozenset[str]:
    """The variables for users, and those of all roles."""
    return frozenset({*VARIABLES, *OPTIONS})


def refused_by_role(host: str, name: str, value: Any, *, is_read: bool = True) -> list[Problem]:
    """A role's variable with a value that the role would refuse, after the run has changed hosts."""
    option = _role_options().get(name)
    if option is None or value is None:
        return []
    if not option.no_log and _LOGIN.search(str(value)):  # diffs and logs would show it
        found, expected = "a URL with a password", "one without"
        return [Problem(host, name, found, expected, value_formats.SERVER_URL.action, "InvalidVariable")]
    if _is_accepted(name, value, option):
        form = option.form
        if form is None or not is_read or value == "" or form.accepts(value):
            return []
        return [Problem(host, name, show(value), form.expected, form.action, "InvalidVariable")]
    expected = f"one of {', '.join(option.choices)}" if option.choices else f"the type {option.type}"
    found = "another value" if option.no_log else show(value)
    role = next(prefix for prefix in ROLES + LATER_ROLES if name.startswith(prefix)).rstrip("_")
    page = f"roles/{role}/README.md" if role in index.ROLES else "docs/variables.md"
    return [Problem(host, name, found, expected, f"Correct it. See {page}.", "InvalidVariable")]


def _is_accepted(name: str, value: Any, option: Option) -> bool:
    try:
        return not ArgumentSpecValidator({name: option.argument_spec()}).validate({name: value}).error_messages
    except TypeError:  # for a number in the place of a mapping with options
        return False


def as_role_reads(name: str, value: Any) -> Any:
    """The value of a role's variable, which ``refused_by_role`` accepts, in its type."""
    validator = ArgumentSpecValidator({name: OPTIONS[name].argument_spec()})
    return validator.validate({name: value}).validated_parameters[name]


def empty(host: str, name: str) -> list[Problem]:
    """A role's variable with an empty value, which the role would use instead of its default."""
    if role_defaults().get(name, "") == "" or name in _CAN_BE_EMPTY:
        return []
    return [Problem(host, name, "an empty value", "a value", "Remove it to use the default.", "InvalidVariable")]


def hidden(host: str, name: str, value: Any) -> Problem:
    """An empty extra variable. Ansible uses it instead of this value of the inventory, also in templates."""
    is_secret = name in VARIABLES and VARIABLES[name].secret
    expected = "a value, as in the inventory" if is_secret else f"{show(value)}, as in the inventory"
    action = "Remove it from -e. In AWX, remove the question from the survey, or give it a default answer."
    if name.endswith("_max_nodes"):
        action += " To take all nodes in this run, give their number."
    return Problem(host, name, "an empty extra variable", expected, action, "ConflictingVariables")


def unused(host: str, name: str, readers: Iterable[str] = ()) -> Problem:
    """A variable of a host whose value only has an effect in other groups."""
    groups = " or ".join(readers or VARIABLES[name].groups)
    found, expected = "a value that has no effect there", f"a value for the group {groups}"
    return Problem(host, name, found, expected, "Set it for this group, or for the group all.", "UnusedVariable")


def misspelt(host: str, name: str) -> list[Problem]:
    """A name that is almost that of a role's variable. Other names can be those of the user's own roles."""
    prefix = next(role for role in ROLES if name.startswith(role))
    known = {one[len(prefix) :] for one in role_defaults() if one.startswith(prefix)}
    near = difflib.get_close_matches(name[len(prefix) :], known, n=1, cutoff=0.8)
    if not near or near[0] == name[len(prefix) :]:
        return []
    expected = f"a variable of the role {prefix.rstrip('_')}"
    action = advice.rename(name, prefix + near[0])
    return [Problem(host, f"variable {name}", "an unknown name", expected, action, "UnknownVariable")]


def without_effect(host: str, name: str, given: Collection[str]) -> list[Problem]:
    """A name that looks like a variable of the collection or of kubespray. It can also be the user's own.

    Args:
        host: who has it.
        name: of any variable.
        given: the names of all variables of this host.
    """
    known = all_names()

    def warning(found: str, action: str) -> list[Problem]:
        expected = "a variable from docs/variables.md"
        return [Problem(host, f"variable {name}", found, expected, action, "UnknownVariable")]

    if ours := misspelt_names.SET_BY_THE_PLAN.get(name):
        return [] if ours in given else warning("a role's variable, which the run overrides", f"Did you mean {ours}?")
    if name in known or name in _OF_INVENTORIES or name.startswith(("ansible_", "_")):
        return []
    # Also if ours is set: a mapping such as cluster_configuration can lack this setting.
    if translation := kubespray_names.BY_NAME.get(name):
        action = f"Did you mean {translation.ours}? {translation.note}".rstrip()
        return warning("a name of kubespray, which the run ignores", action)
    if name.startswith(ROLES) and (of_role := misspelt(host, name)):
        return of_role
    if ours := misspelt_names.other_name(name, known):
        return [] if ours in given else warning("a name that the run ignores", f"Did you mean {ours}?")
    reworded = misspelt_names.safeguard(name) or misspelt_names.reworded(name, known)
    if ours := misspelt_names.misspelt(name, known) or (None if reworded in given else reworded):
        expected, action = "a variable of this collection", advice.rename(name, ours)
        return [Problem(host, f"variable {name}", "an unknown name", expected, action, "UnknownVariable")]
    return [unknown(host, name)] if name.startswith(_OTHERS) and name not in REGISTERED else []


def shortened(host: str, name: str) -> list[Problem]:
    """An extra variable whose name is only the beginning or the end of a variable."""
    known = all_names()
    near = sorted(one for one in known if one.endswith(f"_{name}") or ("_" in name and one.startswith(name)))
    if not near or name in known:
        return []
    expected, action = "a variable of this collection", f"Did you mean {' or '.join(near[:6])}?"
    return [Problem(host, f"variable {name}", "an unknown name", expected, action, "UnknownVariable")]


def unclear_switch(host: str, name: str, value: Any) -> list[Problem]:
    """A word such as y, which is true for modules, and false for conditions."""
    is_switch = name in OPTIONS and OPTIONS[name].type == "bool"
    if not is_switch or not isinstance(value, str) or not value.isalnum() or value.lower() in _BOOLEANS:
        return []
    return [Problem(host, name, show(value), "true or false", "Correct it. It can count as false.", "DoubtfulValue")]


def doubtful_types(host: str, given: Mapping[str, Any]) -> list[Problem]:
    """Variables of roles and playbooks that a later run would refuse, or would turn into a text such as ``['a']``."""
    problems = []
    for name in given.keys() & OPTIONS.keys():
        option = OPTIONS[name]
        if not _fits(name, given[name], option):
            expected = f"one of {list(option.choices)}" if option.choices else f"the type {option.type}"
            problems.append(Problem(host, name, "another value", expected, "Correct it.", "DoubtfulValue"))
    return problems


def _fits(name: str, value: Any, option: Option) -> bool:
    if isinstance(value, list):
        return not value or option.type in ("list", "raw")
    if isinstance(value, Mapping):
        return not value or option.type in ("dict", "raw")
    if isinstance(value, bool) and option.type in ("int", "float"):
        return False
    is_literal = isinstance(value, (str, int, float)) and value != "" and "{" not in str(value)
    if not is_literal or name in _role_options():  # refused_by_role checks these
        return True
    return _is_accepted(name, value, option)


def no_network(host: str) -> Problem:
    """In an INI inventory, ``cluster_network=None`` is no value."""
    action = "Did you mean none, in lower case? For bridge, remove the variable."
    return Problem(host, "cluster_network", "no value, which means bridge", "a pod network", action, "UnusedVariable")


def differing(values: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Variables of the whole cluster that do not have the same value on all hosts.

    Args:
        values: those of each host that are set, by inventory name and variable.
    """
    problems = []
    for name in SHARED:
        default = VARIABLES[name].default
        hosts = by_value({host: show(of_host.get(name, default)) for host, of_host in values.items()})
        if len(hosts) > 1:
            found = ", ".join(f"{value} on {some(names)}" for value, names in hosts.items())
            action = "Set it once, for the group all."
            problems.append(
                Problem(CLUSTER, name, found, "the same value on all hosts", action, "ConflictingVariables")
            )
    return problems


def merge(problems: Iterable[Problem], everyone: Collection[str]) -> list[Problem]:
    """One problem instead of the same one for several hosts.

    Args:
        problems: each for one host.
        everyone: the hosts that could have it.
    """
    hosts: dict[Problem, set[str]] = {}
    for problem in problems:
        hosts.setdefault(replace(problem, host=CLUSTER), set()).add(problem.host)
    merged = []
    for problem, found in hosts.items():
        if len(found) == 1:
            merged.append(replace(problem, host=min(found)))
        elif found >= {*everyone}:
            merged.append(problem)
        else:
            merged.append(replace(problem, found=f"{problem.found} on {some(sorted(found))}"))
    return merged
