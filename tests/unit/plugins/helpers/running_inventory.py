# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated cluster on which site.yml has run with an inventory. The real code plans other inventories."""

import contextlib
import copy
import json
from dataclasses import replace
from types import SimpleNamespace
from unittest import mock

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action.internal import cluster_plan
from ansible_collections.kubeadm.ha.plugins.lookup import host_settings
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import preparation
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig, users
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import Security
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import backup
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.in_force import DEFAULT_RENEWAL
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import helm

from .hostvars import task_vars
from .simulated_cluster import ENDPOINT
from .simulated_life import FIRST, Life

KUBELET = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"
KUBE_PROXY = "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n"
PROBE = {"interface": "eth0", "network": "192.0.2.0/24", "mac": "", "has_address": False, "configured": True}
PROBE |= {"answered_by": [], "heard": [], "peers": {}, "kube_vip": {"image": "", "times": {}}}
JANE = {"name": "jane", "bindings": [{"cluster_role": "view", "namespace": "shop"}]}


class RunningInventory:
    """Three control planes, two workers and a virtual IP. ``folder`` is that of the inventory."""

    def __init__(self, folder, ca, provider):
        self.folder, self.ca = folder, ca
        self.groups = {"control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1", "w2"], "etcd": []}
        self.groups["load_balancers"] = ["lb1", "lb2"] if provider == "keepalived" else []
        self.hosts = [host for hosts in self.groups.values() for host in hosts]
        self.variables = {
            "inventory_dir": str(folder),
            "cluster_kubernetes_version": str(FIRST),
            "cluster_control_plane_endpoint": ENDPOINT,
            "cluster_virtual_ip": ENDPOINT.partition(":")[0],
            "cluster_virtual_ip_provider": provider,
            "cluster_users": [JANE],
        }
        self._write_kubeconfig("kubeconfig", users.ADMIN, (users.ADMINS,))
        self._write_kubeconfig("jane.kubeconfig", "jane", ())
        self.states = {host: self._completed(state) for host, state in Life().looks().items()}
        for number, host in enumerate(self.groups["load_balancers"], start=1):
            self.states[host] = Observation(host, f"10.0.0.{number}", endpoint_answers=True)
        for host in self.groups["load_balancers"] or self.groups["control_plane"]:
            self.states[host] = replace(self.states[host], virtual_ip=PROBE | {"address": self.states[host].address})
        self._prepare()

    def _write_kubeconfig(self, name, user, groups):
        owner = self.ca.issue(user, organizations=groups)
        config = kubeconfig.Kubeconfig(f"https://{ENDPOINT}", self.ca.pem, owner.pem, owner.key_pem)
        (self.folder / name).write_text(kubeconfig.render(cluster="kubernetes", user=user, config=config))
        with (self.folder / ".gitignore").open("a") as rules:
            rules.write(f"/{name}\n/{name}.*Z\n")

    def _completed(self, state):
        """Add what site.yml leaves on a node, and the other simulations do not need."""
        ca = x509.parse(self.ca.pem).public_key_hash
        keys = {path: ca if path in pki.CLUSTER_CA.paths else key for path, key in state.public_keys.items()}
        kubelet = {"configuration": KUBELET, "flags": f'KUBELET_KUBEADM_ARGS="--node-ip={state.address}"\n'}
        state = replace(state, ca=ca, endpoint_ca=ca, public_keys=keys, kubelet=kubelet)
        if not state.control_plane:
            return state
        networking = "networking: {dnsDomain: cluster.local}\nclusterName: kubernetes\n"
        taints = [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]
        nodes = {
            name: {"metadata": {}, "spec": {"taints": taints if node["control_plane"] else []}}
            for name, node in state.nodes.items()
        }
        status = {"settings": backup.of_timer({})["digest"], "last": {"path": "last", "missing": []}}
        return replace(
            state,
            settings={
                "cluster": state.settings["cluster"] + networking,
                "kubelet": KUBELET,
                "kube_proxy": KUBE_PROXY,
                "restarts": False,
            },
            security=Security(),
            labels=json.dumps(nodes),
            subnets={"cluster_pod_subnet": "10.244.0.0/16", "cluster_service_subnet": "10.96.0.0/12"},
            etcd_record={"topology": "stacked", "endpoints": [], "files": {}},
            network={"network": "bridge", "objects": [], "applied": True},
            coredns={"present": {"replicas": "2"}},
            backup={"installed": True, "runs": True, "status": status, "local": ["last"]},
            certificate_timer={"schedule": DEFAULT_RENEWAL, "configured": DEFAULT_RENEWAL},
            user_bindings=tuple(users.Bound.read(one.document()).as_dict() for one in users.wanted_bindings([JANE])),
            user_groups={"jane": []},
        )

    def _prepare(self):
        """Write the record of each host, as the last play of a run does."""
        first = self.plan()
        assert not first.refusals, first.refusals
        with mock.patch.object(preparation, "state", dict):
            for host, variables in self._hostvars({}).items():
                preparation.write(self._settings(variables), first.values["given"], self._record(host))

    def _record(self, host):
        return str(self.folder / "hosts" / host)

    def _hostvars(self, changes):
        return {
            host: {
                **self.variables,
                **copy.deepcopy(changes),
                "group_names": [group for group, hosts in self.groups.items() if host in hosts],
                "look": {"kubeadm_files": [], "host": host},
            }
            for host in self.hosts
        }

    @staticmethod
    def _settings(variables):
        return host_settings.collect(["1"], variables, Templar(None))

    def _observe(self, host, variables):
        """Return the state of a host, with the parts that ``node_info`` takes from its variables."""
        state = self.states[host]
        return replace(
            state,
            preparation=preparation.compare(self._settings(variables), self._record(host)),
            node_name=variables.get("cluster_node_name", state.node_name),
            address=variables.get("cluster_node_address", state.address),
        )

    def plan(self, only_on=None, mode="build", **changes):
        """Return the plan for the inventory with these other values, for all hosts or ``only_on`` one."""
        hostvars = self._hostvars(changes)
        if only_on:
            hostvars = self._hostvars({}) | {only_on: hostvars[only_on]}
        variables = task_vars(hostvars, groups=self.groups)
        options = {name: option.get("default") for name, option in cluster_plan.ActionModule.OPTIONS.items()}
        options |= {**self.groups, "scope": self.hosts, "observation": "look", "mode": mode}
        if problems := action.input_problems(Inventory(options, variables, Templar(None))):
            return Plan(refusals=problems)
        with contextlib.ExitStack() as stack:
            stack.enter_context(mock.patch.multiple(preparation, state=dict, _units=lambda _services: {}))
            # Helm and the charts would come from the internet.
            stack.enter_context(mock.patch.object(helm, "Helm", lambda *_: SimpleNamespace(objects=lambda *_: [])))
            states = {host: self._observe(host, hostvars[host]) for host in self.hosts}
            stack.enter_context(mock.patch.object(action, "observation", lambda look: states[look["host"]]))
            return plan(request.read(options, variables, Templar(None), DataLoader(), check_mode=False))
