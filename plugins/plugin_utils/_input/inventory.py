# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory's groups and variables. Each variable is resolved and converted here, once."""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
from collections.abc import Collection, Hashable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any

import yaml
from ansible import constants, errors, template
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import Templar
from ansible.vars.manager import VariableManager

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes

from . import (
    backup,
    cluster_input,
    codes,
    documents,
    etcd_settings,
    host_additions,
    input_warnings,
    installation,
    kubeadm_input,
    limits,
    local_files,
    local_proxy,
    lost_values,
    passed_through,
    pod_network,
    pools,
    proxied_registries,
    security,
    shared_values,
    variables,
    virtual_ip,
)
from .charts import dns_cache, presets
from .charts.release import Release
from .manifests.entry import Entry
from .profile_parts import VARIABLES as PARTS
from .profile_parts import WITH_DEFAULTS, Profile
from .wanted import APPLIED, Details

# Of ansible-core from 2.19 on. Older versions return the text of the variable "omit".
Omitted = getattr(errors, "AnsibleValueOmittedError", ())

# Connection variables of Ansible 1. They take precedence over the current names.
_OLDER_NAMES = {"ansible_host": "ansible_ssh_host", "ansible_port": "ansible_ssh_port"}
# Ansible connects to hosts with these. Plugins add their own, such as ansible_ssh_retries.
_CONNECTION = {"ansible_python_interpreter"}.union(*constants.MAGIC_VARIABLE_MAPPING.values())
_OF_PLUGINS = ("ansible_ssh_", "ansible_sudo_", "ansible_become_")

GROUPS = ("control_plane", "workers", "load_balancers", "etcd")
_FILES, _CHARTS, _MANIFESTS = _WITH_ENTRIES = ("cluster_control_plane_files", "cluster_charts", "cluster_manifests")
_YAML_FILE = re.compile(r"""(lookup\( *['"][\w.]*\b(?:file|template|unvault)['"][^|{}]*\))\s*\|\s*[\w.]*from_yaml""")
_ONLY_FOR = {"etcd_": "etcd", "load_balancer_": "load_balancers"}


class Inventory:
    """The settings in the inventory, by group and by host.

    A variable that is wrong counts as not set, and is in ``problems``.

    Attributes:
        groups: inventory names by group, one of ``GROUPS``.
        with_kubelet: the hosts of this run with a kubelet: nodes and etcd hosts.
        folder: the base of relative paths.
    """

    def __init__(self, options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar) -> None:
        """From the options of an action: ``scope``, and the hosts of each group. The templar is that of the action."""
        self._hostvars = task_vars["hostvars"]
        self._of_play = _of_play(task_vars)
        self._task_vars = task_vars
        self._with_dead = task_vars.get("groups") or {}
        self.folder: str = task_vars.get("inventory_dir") or ""
        self._options = options
        self._templar = templar
        self._templars: dict[str, Templar] = {}
        self._values: dict[tuple[str, str], Any] = {}
        self._sources = shared_values.Sources()
        self._shared: dict[Hashable, Any] = {}
        self._problems: list[Problem] = []
        self._checked: dict[tuple[str, str], list[Problem]] = {}
        self.scope: list[str] = options["scope"]
        self.groups = {group: frozenset(options[group]) for group in GROUPS}
        self._all_with_kubelet = self.groups["control_plane"] | self.groups["workers"] | self.groups["etcd"]
        self.with_kubelet = sorted(self._all_with_kubelet & frozenset(self.scope))

    @classmethod
    def of_groups(cls, scope: Collection[str], task_vars: Mapping[str, Any], templar: Templar) -> Inventory:
        """With the hosts that the groups have in the inventory."""
        groups = {name: task_vars["groups"].get(name, []) for name in GROUPS}
        return cls({**groups, "scope": scope}, task_vars, templar)

    @classmethod
    def of_run(cls, scope: Collection[str], task_vars: Mapping[str, Any], templar: Templar) -> Inventory:
        """The same without the group ``cluster_dead``, as the plan of site.yml has them."""
        dead = task_vars["groups"].get("cluster_dead", ())
        groups = {name: [host for host in task_vars["groups"].get(name, []) if host not in dead] for name in GROUPS}
        return cls({**groups, "scope": scope}, task_vars, templar)

    def value(self, host: str, name: str) -> Any:
        """A variable of a host; None if it is not set, or if it is wrong."""
        if (host, name) not in self._values:
            self._values[host, name] = self._resolve(host, name)
        return self._values[host, name]

    def values(self, host: str, names: Collection[str] = variables.VARIABLES) -> dict[str, Any]:
        """Those of these variables that are set for a host, by name."""
        found = {name: self.value(host, name) for name in names}
        return {name: value for name, value in found.items() if value is not None}

    def given(self, host: str) -> Mapping[str, Any]:
        """All variables of a host and of the play, with their templates unresolved."""
        found = self._of(host).available_variables
        return {**self._nulls_of_play, **found} if self._nulls_of_play else found

    @cached_property
    def _nulls_of_play(self) -> dict[str, None]:
        of_host = self._of(self._task_vars["inventory_hostname"]).available_variables
        names = variables.all_names() - of_host.keys()
        return {name: None for name, value in self._task_vars.items() if value is None and name in names}

    @cached_property
    def hosts(self) -> frozenset[str]:
        """Also those outside this run."""
        return frozenset(self.scope).union(*self.groups.values())

    @cached_property
    def given_names(self) -> set[str]:
        """The names of the variables that any host has."""
        return {name for host in self.hosts for name in self.given(host) if isinstance(name, str)}

    @property
    def extra_variables(self) -> Mapping[str, Any]:
        return self._hostvars._variable_manager.extra_vars

    def in_order(self, group: str) -> list[str]:
        """The hosts of a group in the order of the inventory."""
        return self._options[group]

    def _of(self, host: str) -> Templar:
        """What resolves the templates of a host, with its variables."""
        if host not in self._templars:
            # hostvars[host] would resolve them without "hostvars", which many templates use.
            of_host = {"ansible_host": host, **self._hostvars.raw_get(host)}
            variables = {**of_host, **self._of_play, "hostvars": self._hostvars}
            self._templars[host] = self._templar.copy_with_new_env(available_variables=variables)
        return self._templars[host]

    def _resolve(self, host: str, name: str) -> Any:
        templar = self._of(host)
        found = templar.available_variables
        if _OLDER_NAMES.get(name) in found:
            return self.value(host, _OLDER_NAMES[name])
        if name not in found:
            return None
        source = self._sources.of(name, found)
        if source is not None and source in self._shared:
            return self._shared[source]
        try:
            limits.VARIABLE.measure(_named(found, name))
            value = self._templated(templar, name, found[name])
            if not Omitted and value == found.get("omit"):
                self._omitted(host, name)
                return None
            value = variables.convert(host, name, value) if name in variables.VARIABLES else value
            self._shared[source] = self._entries(host, name, value) if name in _WITH_ENTRIES and value else value
            return self._shared[source]
        except Omitted:
            self._omitted(host, name)
        except limits.TooLarge as error:
            self._problems.append(error.problem(host, name))
        except UnicodeError:
            self._problems.append(variables.not_utf8(host, name))
        except errors.AnsibleError as error:
            problem = variables.unresolved(host, name, str(error), " ".join(_texts(found[name])))
            self._problems.append(replace(problem, found=problem.found + self._failing_entry(templar, name)))
        except Refusal as refusal:
            self._problems += refusal.problems
        return None

    def _templated(self, templar: Templar, name: str, value: Any) -> Any:
        try:
            return _within_limits(templar, value)
        except errors.AnsibleError:
            if name not in _WITH_ENTRIES:  # roles resolve the others again, and would not find the file
                raise
        beside = {**templar.available_variables, "ansible_search_path": [self.folder]}
        return _within_limits(templar.copy_with_new_env(available_variables=beside), value)

    def _failing_entry(self, templar: Templar, name: str) -> str:
        listed = templar.available_variables[name]
        for index, entry in enumerate(listed if name in _WITH_ENTRIES and isinstance(listed, list) else ()):
            try:
                self._templated(templar, name, [entry])
            except (errors.AnsibleError, limits.TooLarge):
                return f" in {name}[{index}]"
        return ""

    def reader(self, host: str = CLUSTER) -> local_files.Reader:
        def decrypt(content: bytes) -> bytes:
            return bytes(self._hostvars._loader._vault.decrypt(content))

        return local_files.Reader(host, self.folder, decrypt)

    def _entries(self, host: str, name: str, listed: list[Any]) -> list[Any]:
        reader = self.reader(host)
        read = {_CHARTS: reader.chart, _FILES: reader.file, _MANIFESTS: reader.manifest}[name]
        return [read(f"{name}[{index}]", one) if isinstance(one, Mapping) else one for index, one in enumerate(listed)]

    def _omitted(self, host: str, name: str) -> None:
        """Report a variable that is ``omit``. Ansible would also omit the default that a role has for it."""
        if name in variables.VARIABLES:
            self._problems.append(variables.omitted(host, name))

    @cached_property
    def problems(self) -> list[Problem]:
        """Everything that is wrong with single variables: unknown names, undefined names in templates, wrong types."""
        for host in self.scope:
            for name in self._of(host).available_variables:
                if name in variables.VARIABLES:
                    self._problems += self._content(host, name)
                elif self._is_of_role(name):
                    value = self.value(host, name)
                    is_empty = value == "" or self._of(host).available_variables[name] is None
                    self._problems += variables.empty(host, name) if is_empty else self._content(host, name)
                elif variables.is_users(name):
                    self._problems.append(variables.unknown(host, name))
                elif name.startswith(variables.LATER_ROLES) and name not in self._of_play:
                    self._problems += self._content(host, name)
        for host in self._first_control_plane():
            for name in (*_WITH_ENTRIES, "cluster_backup"):
                self._problems += self._content(host, name)
                listed = self.value(host, name) or []
                others = (one for one in self.groups["control_plane"] if (self.value(one, name) or []) != listed)
                self._problems += [security.other_files(one, name, host) for one in others]
        for host in self.with_kubelet:
            values = self.values(host)
            self._problems += cluster_input.check_repositories(host, values)
            self._problems += host_additions.check(host, values)
        for name, addition in host_additions.ADDS_TO.items():
            if self._is_of_role(name):
                with_addition = self._by_host(addition, self.with_kubelet)
                self._problems += host_additions.unmergeable(name, self._by_host(name, with_addition))
        never_empty = [name for name, variable in variables.VARIABLES.items() if not variable.can_be_empty]
        self._problems += [*self.hidden(never_empty), *self._unused()]
        for host in self.places():
            of_plugins = (name for name in self._of(host).available_variables if name.startswith(_OF_PLUGINS))
            self.values(host, _CONNECTION.union(of_plugins))
        wrong = {problem.subject for problem in self._problems}
        # Also of hosts outside this run: with --limit, a value that others lack would count for the whole cluster.
        everyone = frozenset(self.scope).union(*self.groups.values())
        different = variables.differing({host: self.values(host, variables.SHARED) for host in everyone})
        return variables.merge(self._problems, self.scope) + [one for one in different if one.subject not in wrong]

    def problems_of(self, name: str) -> list[Problem]:
        """Those of one variable, for the hosts whose value was read."""
        return variables.merge([one for one in self._problems if one.subject == name], self.scope)

    def digest(self, *more: object) -> str:
        """Of the groups, and of the settings that ``problems`` has read. It is not safe to show."""
        texts: dict[int, bytes] = {}
        found = hashlib.sha256(repr([*map(sorted, self.groups.values()), *more]).encode())
        for (host, name), value in sorted(self._values.items()):
            if value is not None and variables.is_setting(name):
                if id(value) not in texts:  # most hosts share their values
                    text = json.dumps(value, default=str, skipkeys=True)
                    # Each job of a pipeline can have the inventory in another folder.
                    texts[id(value)] = hashlib.sha256(text.replace(f'"{self.folder}/', '"').encode()).digest()
                found.update(f"{host} {name} ".encode() + texts[id(value)])
        return found.hexdigest()

    def _content(self, host: str, name: str) -> list[Problem]:
        """The problems in the value of a variable. Most hosts have the same value, which is checked once."""
        value = self.value(host, name)
        if value is None:
            return []
        key = (name, repr(value))
        if key not in self._checked:
            if name in variables.VARIABLES:
                found = passed_through.check(name, value)
            else:
                # Kubespray has some of the same names. They have no effect without hosts for the role.
                is_read = all(self.groups[group] for role, group in _ONLY_FOR.items() if name.startswith(role))
                found = variables.refused_by_role(host, name, value, is_read=is_read)
                if not found and is_read and name in variables.OPTIONS and variables.OPTIONS[name].stands_for:
                    found = cluster_input.check_role_name(name, value, self.value(host, "cluster_kubernetes_version"))
            self._checked[key] = found
        return [replace(problem, host=host) for problem in self._checked[key]]

    def _is_of_role(self, name: str) -> bool:
        """Whether the user sets it for a role. The defaults of a play's roles can use names that are defined later."""
        return name.startswith(variables.ROLES) and name not in self._of_play

    def misspelt(self, *, unknown: bool = False) -> list[Problem]:
        """Names that look like those of the collection or of kubespray, unless its variables use them."""
        found: list[Problem] = []
        for host in self.scope:
            given = self._of(host).available_variables
            names = [name for name in given if isinstance(name, str) and not variables.is_users(name)]
            alike = {name: one for name in names for one in variables.without_effect(host, name, given)}
            extra = self._hostvars._variable_manager.extra_vars
            alike = {name: one for name in names if name in extra for one in variables.shortened(host, name)} | alike
            found += [one for name in names for one in variables.unclear_switch(host, name, given[name])]
            if alike:
                ours = (name for name in given if self._values.get((host, name)) is not None)
                used = {word for name in ours for text in _texts(given[name]) for word in re.findall(r"\w+", text)}
                found += [one for name, one in alike.items() if name not in used]
            of_users = [name for name in given if unknown and isinstance(name, str) and variables.is_users(name)]
            found += [variables.unknown(host, name) for name in of_users if name not in variables.VARIABLES]
            if given.get("cluster_network", "") is None and not re.search(
                r"\.ya?ml$", str(given.get("inventory_file"))
            ):
                found.append(variables.no_network(host))
        return variables.merge(found, self.scope)

    def hidden(self, names: Collection[str]) -> Iterator[Problem]:
        """Values of the inventory that an empty extra variable hides. AWX passes empty answers of surveys like this."""
        given = self.extra_variables
        empty = [name for name in given if name in names and given[name] in ("", None)]
        if not empty:
            return
        without = VariableManager(self._hostvars._loader, self._hostvars._inventory)
        without._extra_vars = {}
        for host in self.scope:
            of_host = without.get_vars(host=self._hostvars._inventory.get_host(host), include_hostvars=False)
            for name in empty:
                if of_host.get(name) not in ("", None):
                    yield variables.hidden(host, name, of_host[name])

    def _unused(self) -> Iterator[Problem]:
        """Values that only have an effect on hosts of other groups, and that no host of these groups has."""
        for name, variable in variables.VARIABLES.items():
            users = frozenset().union(*(self.groups[group] for group in variable.groups))
            for host in self.scope if users else ():
                # Templates can have another value on each host.
                if host not in users and self.value(host, name) is not None:
                    value = self._of(host).available_variables[name]
                    if all(self._of(user).available_variables.get(name) != value for user in users):
                        yield variables.unused(host, name)

    @cached_property
    def cluster(self) -> dict[str, Any]:
        """The variables of the whole cluster, by name, with their defaults."""
        found: dict[str, Any] = {}
        for name, default in variables.DEFAULTS.items():
            values = (self.value(host, name) for host in self.scope)
            found[name] = next((value for value in values if value is not None), default)
        found[local_proxy.ENDPOINT] = local_proxy.endpoint(found)
        return found | {
            _CHARTS: [one for host in self._first_control_plane() for one in self.value(host, _CHARTS) or ()]
        }

    @cached_property
    def local_proxy(self) -> dict[str, Any]:
        """The option with this name of the module ``node_info``."""
        names = ("ansible_host", "cluster_node_address")
        planes = {host: self.values(host, names) for host in self.groups["control_plane"]}
        return local_proxy.question(self.cluster, planes)

    def places(self) -> dict[str, dict[str, Any]]:
        """What must differ between hosts: names, addresses and connections, also of hosts outside this run."""
        return {host: self.values(host, cluster_input.OF_A_HOST) for host in frozenset().union(*self.groups.values())}

    def host_names(self) -> set[str]:
        """The names and addresses by which the inventory has hosts."""
        places = self.places()
        return {*places, *(str(of["ansible_host"]) for of in places.values() if of.get("ansible_host"))}

    def configurations(self) -> dict[str, dict[str, Any]]:
        """The configurations that can differ by host, with those of ``applied``."""
        return {host: self.values(host, kubeadm_input.OF_HOSTS) for host in {*self.scope, *self._first_control_plane()}}

    def _first_control_plane(self) -> list[str]:
        """The control plane on which a run initialises the cluster; empty without one."""
        return sorted(self.groups["control_plane"])[:1]

    @cached_property
    def applied(self) -> dict[str, dict[str, Any]]:
        """The configurations that a run applies to the running cluster, by variable.

        They are those of one control plane, also if the run leaves it out. Other hosts can have other values, for
        example because of templates. They have no effect, so that every run compares the same values.
        """
        own = [self.values(host, APPLIED) for host in self._first_control_plane()]
        return {name: own[0].get(name, {}) if own else {} for name in APPLIED}

    def problems_of_profile(self) -> list[Problem]:
        """Those of ``problems`` with which ``profile`` would be wrong. Others do not concern encryption.yml."""
        names = (
            _FILES,
            "cluster_security_profile",
            "cluster_metrics_server",
            *(variable for variable, *_rest in PARTS.values()),
        )
        return [problem for problem in self.problems if problem.subject.startswith(names)]

    @cached_property
    def profile(self) -> Profile:
        """The security profile, with the files of the same control plane. Only for an inventory without problems."""
        listed = [one for host in self._first_control_plane() for one in self.value(host, _FILES) or ()]
        names = self._by_host("cluster_kubelet_certificate_names", self.with_kubelet)
        return Profile.of(self.cluster, listed, names, self.set_in_run(WITH_DEFAULTS))

    @cached_property
    def charts(self) -> tuple[Release, ...]:
        """The releases of Helm, with the presets. None with wrong entries, which do not concern certificates.yml."""
        names = (_CHARTS, "cluster_metallb_addresses")
        return (
            ()
            if any(passed_through.check(name, self.cluster[name]) for name in names)
            else self.charts_of(self.cluster)
        )

    @cached_property
    def manifests(self) -> list[Entry]:
        """Like ``charts``, it is empty if an entry is wrong."""
        listed = [given for host in self._first_control_plane() for given in self.value(host, _MANIFESTS) or ()]
        return [] if passed_through.check(_MANIFESTS, listed) else [Entry.of(given) for given in listed]

    def charts_of(self, cluster: Mapping[str, Any]) -> tuple[Release, ...]:
        """The same with other variables. Dead hosts count, so that a repair changes no preset."""
        groups = {name: {*self._with_dead.get(name, ()), *hosts} for name, hosts in self.groups.items()}
        return presets.releases({**cluster, **self.applied}, cluster[_CHARTS], groups, self.folder)

    @cached_property
    def runtimes(self) -> dict[str, dict[str, Any]]:
        """The settings of each host's container runtime."""
        names = cluster_input.RUNTIME_VARIABLES
        return {host: dict.fromkeys(names) | self.values(host, names) for host in self.with_kubelet}

    @cached_property
    def installations(self) -> dict[str, installation.Installation]:
        """How programs are installed on each host."""
        return {host: installation.Installation.from_variables(self.values(host)) for host in self.with_kubelet}

    @cached_property
    def etcd(self) -> dict[str, dict[str, Any]]:
        """The settings of each etcd host's member. Those outside this run belong to the same cluster."""
        return {host: self.values(host, etcd_settings.VARIABLES) for host in self.groups["etcd"]}

    def addresses(self) -> dict[str, str]:
        """``cluster_node_address`` by host, if it is set."""
        return self._by_host("cluster_node_address", frozenset().union(*self.groups.values()))

    def node_names(self) -> dict[str, str]:
        """``cluster_node_name`` by host, if it is set."""
        return self._by_host("cluster_node_name", self._all_with_kubelet)

    def _node_configurations(self, host: str) -> list[Any]:
        """Those that a host can get. A restore can initialise any control plane."""
        names = ["cluster_join_configuration"]
        if host in self.groups["control_plane"]:
            names.append("cluster_init_configuration")
        return [self.value(host, name) for name in names]

    def _gets_addresses_from_cloud(self, host: str) -> bool:
        return any(map(kubeadm_input.gets_addresses_from_cloud, self._node_configurations(host)))

    def _kubelet_flags(self, name: str, hosts: Collection[str]) -> dict[str, list[tuple[str, str]]]:
        return {host: kubeadm_input.kubelet_flags(self.value(host, name)) for host in hosts}

    def _by_host(self, name: str, hosts: Collection[str]) -> dict[str, Any]:
        found = {host: self.value(host, name) for host in hosts}
        return {host: value for host, value in found.items() if value}

    def packaged_runtimes(self) -> dict[str, str]:
        """The container runtimes that hosts install from their own repositories, by host."""
        others = ("cluster_containerd_repository", "container_runtime_packages", "container_runtime_repository")
        return {host: self.runtime(host) for host in self.with_kubelet if not self.values(host, others)}

    def runtime(self, host: str) -> str:
        """The container runtime of a host."""
        return self.value(host, "cluster_container_runtime") or container_runtimes.CONTAINERD

    def having(self, name: str) -> frozenset[str]:
        """The hosts of this run with a kubelet for which a variable is true."""
        return frozenset(host for host in self.with_kubelet if self.value(host, name))

    def set_in_run(self, names: Collection[str]) -> frozenset[str]:
        """Those of these variables that any host of this run has."""
        return frozenset(name for name in names if any(self.value(host, name) is not None for host in self.scope))

    @cached_property
    def nodes(self) -> dict[str, dict[str, Any]]:
        """The labels and taints of each host's node, and whether a control plane accepts workloads."""
        return {
            host: {
                "labels": self.value(host, "cluster_node_labels") or {},
                "taints": self.value(host, "cluster_node_taints") or [],
                "schedulable": bool(self.value(host, "cluster_control_plane_schedulable")),
            }
            for host in self.scope
        }

    def unused_groups(self, groups: Mapping[str, Collection[str]]) -> tuple[list[Problem], list[Problem]]:
        """The errors and warnings on those of Ansible's groups that no playbook uses."""
        return cluster_input.unused_groups({**groups, **self.groups}, (*GROUPS, "cluster_dead", pools.IMAGE_GROUP))

    @property
    def dead(self) -> frozenset[str]:
        hosts = self._with_dead.get("cluster_dead", ())
        return frozenset(str(self.value(host, "cluster_node_name") or host).lower() for host in hosts)

    def details(self, groups: Mapping[str, Collection[str]]) -> Details:
        """What the plan of site.yml reads besides ``wanted_of``. The groups are all that Ansible has."""
        cluster, named = self.cluster, self.set_in_run(["cluster_name", "cluster_dns_domain"])
        return Details(
            applied=self.applied,
            patches=self._by_host("cluster_patches", self.with_kubelet),
            kubelets=self._by_host(kubeadm_input.OF_NODE, self.with_kubelet),
            nodes=self.nodes,
            runtimes={host: self.runtime(host) for host in self.scope},
            packaged_runtimes=self.packaged_runtimes(),
            hosts_entries=self._with_hosts_entries(),
            open_firewalls=frozenset(host for host in self.scope if self.value(host, "cluster_firewall") == "open"),
            balancer_ports=self._balancer_ports(),
            name=cluster["cluster_name"] if "cluster_name" in named else "",
            dns_domain=cluster["cluster_dns_domain"] if "cluster_dns_domain" in named else "",
            image_repository=cluster["cluster_image_repository"] or "",
            sealed=cluster["cluster_certificate_distribution"] == "sealed",
            confirmed_endpoint=cluster["cluster_endpoint_confirm"] or "",
            backup=backup.kind(cluster["cluster_backup"]),
            backup_digest=backup.of_timer(cluster["cluster_backup"]).get("digest", ""),
            dead=self.dead,
            kubelet_flags=self._kubelet_flags("cluster_join_configuration", self.with_kubelet),
            init_kubelet_flags=self._kubelet_flags(
                "cluster_init_configuration", {*self.with_kubelet} & {*self.groups["control_plane"]}
            ),
            cloud_hosts=frozenset(filter(self._gets_addresses_from_cloud, self.with_kubelet)),
            removed_settings=tuple(cluster["cluster_removed_settings"]),
            warnings=(
                *kubeadm_input.warnings(cluster),
                *self.misspelt(),
                *input_warnings.check(cluster, self.charts if cluster[_CHARTS] else ()),
                *dns_cache.warnings({**cluster, **self.applied}),
                *self._lost_values(),
                *codes.misspelt_ignored(cluster["cluster_kubeadm_ignore_preflight_errors"] or ()),
                *self.unused_groups(groups)[1],
                *proxied_registries.check(cluster, self.host_names()),
                *etcd_settings.unread(self.set_in_run(etcd_settings.VARIABLES), self.groups),
            ),
        )

    def _with_hosts_entries(self) -> frozenset[str]:
        of_role = self._by_host("preflight_hosts_entries", self.with_kubelet)
        hosts = {host for host, value in of_role.items() if boolean(value, strict=False)}
        return self.having("cluster_hosts_entries") | hosts

    def _lost_values(self) -> Iterator[Problem]:
        yield from lost_values.in_patches(self._by_host("cluster_patches", self.with_kubelet))
        if self._is_of_role("preflight_sysctls"):
            yield from host_additions.without_forwarding(self._by_host("preflight_sysctls", self.with_kubelet))
        if self.cluster[_CHARTS] and self.charts:
            unchanged = self.charts_of({**self.cluster, _CHARTS: []})
            yield from lost_values.in_charts(self.cluster[_CHARTS], self.charts, unchanged)

    def _balancer_ports(self) -> dict[str, int]:
        hosts = self.groups["load_balancers"] & frozenset(self.scope)
        ports = self._by_host("cluster_load_balancer_port", hosts)
        of_role = self._by_host("load_balancer_port", hosts) if self._is_of_role("load_balancer_port") else {}
        return ports | {host: variables.as_role_reads("load_balancer_port", port) for host, port in of_role.items()}

    def manifests_of_role(self) -> set[pod_network.Source]:
        """The manifests in ``cni_manifests``, which takes precedence over ``cluster_network_manifests``."""
        given = (self.value(host, "cni_manifests") for host in self.scope if self._is_of_role("cni_manifests"))
        lists = (variables.as_role_reads("cni_manifests", one) for one in given if one)
        return {source for one in lists for source in pod_network.sources(pod_network.MANIFEST, one, "")}

    def virtual_ip_hosts(self) -> dict[str, dict[str, Any]]:
        """The virtual address and its router ID, by host that can have the address."""
        virtual = virtual_ip.of(self.cluster)
        if virtual is None:
            return {}
        hosts = self.groups["control_plane" if virtual.in_pods else "load_balancers"]
        return {host: {"address": virtual.address, "router_id": virtual.router_id} for host in hosts}

    def outside(self) -> list[str]:
        """The hosts outside this run whose state the plan needs, control planes first.

        Control planes and etcd hosts need the state of all etcd hosts. The same applies to hosts with a virtual IP.
        """
        scope, groups, virtual = frozenset(self.scope), self.groups, frozenset(self.virtual_ip_hosts())
        found = [groups["control_plane"]]
        if scope & (groups["control_plane"] | groups["etcd"]):
            found.append(groups["etcd"])
        if scope & virtual:
            found.append(virtual)
        return list(dict.fromkeys(host for hosts in found for host in sorted(hosts - scope)))

    def virtual_ip(self, address: str) -> list[Problem]:
        """Conflicts of hosts with the virtual IP. The password is in no message."""
        everyone = frozenset().union(*self.groups.values())
        names = ("virtual_ip_password", "cluster_virtual_ip_password")
        given = (self.values(host, names) for host in self.groups["load_balancers"])
        passwords = [next(iter(of_host.values()), None) for of_host in given]
        wrong = virtual_ip.check_passwords(passwords, address)
        bound = {
            host: self.values(host, [virtual_ip.BIND]).get(virtual_ip.BIND) for host in self.groups["load_balancers"]
        }
        return [
            *virtual_ip.check_listeners(str(self.cluster.get("cluster_virtual_ip", "")), bound),
            *virtual_ip.check_places(address, {host: self.values(host, virtual_ip.PLACES) for host in everyone}),
            *(() if any(problem.subject == names[0] for problem in self.problems) else wrong),
        ]


def _within_limits(templar: Templar, value: Any) -> Any:
    """Resolve templates. Ansible expands the aliases that from_yaml returns, so their files are measured first."""
    is_trusted = getattr(template, "is_trusted_as_template", lambda text: not hasattr(text, "__UNSAFE__"))
    own = [*_texts(value)]
    named = (templar.available_variables.get(word) for text in own for word in re.findall(r"\w+", text))
    for text in (*own, *(one for one in named if isinstance(one, str))):
        for lookup in _YAML_FILE.findall(text) if is_trusted(text) else ():
            with contextlib.suppress(errors.AnsibleError, yaml.YAMLError):
                content = templar.template(getattr(template, "trust_as_template", str)(f"{{{{ {lookup} }}}}"))
                documents.measure(str(content), limits.MANIFEST)
    resolved = _decrypted(templar.template(value))
    limits.VARIABLE.measure(resolved)
    if own:  # the lookup "file" returns the bytes of other encodings as characters that cannot be encoded
        json.dumps(resolved, ensure_ascii=False, default=str, skipkeys=True).encode()
    return resolved


def _named(found: Mapping[str, Any], name: str) -> Any:
    """A variable before its templates are resolved. If it is only the name of another one, that one."""
    value = found[name]
    other = re.fullmatch(r"\{\{ *(\w+) *}}", value) if isinstance(value, str) else None
    return found.get(other[1]) if other else value


def _texts(value: Any) -> Iterator[str]:
    """The templates in a value."""
    if isinstance(value, (Mapping, list, tuple)):
        for inner in value.values() if isinstance(value, Mapping) else value:
            yield from _texts(inner)
    elif isinstance(value, str) and "{" in value:
        yield value


def _decrypted(value: Any) -> Any:
    """The value as text where ansible-core 2.18 leaves values of the vault encrypted."""
    if isinstance(value, Mapping):
        return {key: _decrypted(one) for key, one in value.items()}
    if isinstance(value, (list, tuple)):
        return [_decrypted(one) for one in value]
    return value.data if type(value).__name__ == "AnsibleVaultEncryptedUnicode" else value


def _of_play(task_vars: Mapping[str, Any]) -> dict[str, Any]:
    """The variables of the play, also those of ``import_playbook``. Ansible does not add them to ``hostvars``."""
    of_host = task_vars["hostvars"].raw_get(task_vars["inventory_hostname"])

    def is_of_host(name: str, value: Any) -> bool:
        return of_host.get(name) is value or of_host.get(name) == value  # the second would decrypt values of the vault

    return {
        name: value
        for name, value in task_vars.items()
        if not name.startswith("ansible_") and not is_of_host(name, value)
    }
