#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_info
short_description: Collect information about a host for the plan
version_added: 0.1.0
description:
  - Collects information about the machine and its part of a cluster. This includes kubeadm's files, the CA, the control
    plane endpoint, and the installed programs of Kubernetes. It also includes the host's API server and etcd member.
  - Changes nothing, and returns no secrets.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
  version:
    description: The wanted Kubernetes version. Some objects have the version in their names.
    type: str
    required: true
  node_name:
    description: The node's name. The default is the host name in lower case.
    type: str
  address:
    description:
      - The host's address in the cluster. The default is the C(--node-ip) of the running kubelet, or else the source
        address of connections to O(endpoint).
    type: str
  local_proxy:
    description:
      - What to find out if O(endpoint) is a proxy on each node. C(site.yml) sets it. The default of
        O(address) is then the source address of connections to a control plane.
    type: dict
    version_added: 1.1.0
    default: {}
  external_etcd:
    description:
      - An external etcd to check, with C(endpoints), C(ca_file), C(cert_file), C(key_file), and the C(prefix) of the
        API servers' keys. The module also checks the endpoints in the manifest of kube-apiserver. If the option is
        empty, it checks none.
    type: dict
    default: {}
  flags:
    description:
      - Flags for the control plane pods, as C(name=value), by pod. The running programs check those that are new.
    type: dict
    version_added: 1.0.0
    default: {}
  security:
    description:
      - What to find out on a control plane for the security profile. The playbooks set it.
    type: dict
    version_added: 1.1.0
    default: {}
  etcd_prefix:
    description:
      - The prefix of the API servers' keys. If it is set, the module counts the keys in this host's etcd member.
    type: str
  virtual_ip:
    description:
      - A virtual IP address that this host shares with others. If the host is not configured for it yet, the module
        searches for the present owner and VRRP packets. This takes two seconds. Needs O(virtual_router_id).
    type: str
  virtual_router_id:
    description: The VRRP router ID for O(virtual_ip).
    type: int
  virtual_ip_interface:
    description: The interface for O(virtual_ip). The default is the one with an address in the same subnet.
    type: str
  timeout_seconds:
    description: The timeout of each request to the endpoint, the API server or etcd.
    type: int
    default: 5
  rolling:
    description:
      - Whether the run changes one node after the other, as an upgrade does. Then the module also reads which
        PodDisruptionBudgets allow no eviction.
    type: bool
    version_added: 1.0.0
    default: false
  health:
    description:
      - Whether to also find out what runs and works. The module then sends requests to Services, cluster DNS, pods and
        kubelets, and asks the API to admit a pod in a dry run.
    type: bool
    version_added: 1.1.0
    default: false
  patches:
    description:
      - The patches of kubeadm that the inventory has for this host, by file name, as JSON.
      - With O(health), a change by hand that one of them keeps is not reported.
    type: str
    version_added: 1.1.0
  settings:
    description:
      - The host's settings, as C(site.yml) records them. They are compared with those of the last run.
    type: str
    version_added: 1.0.0
  packages:
    description:
      - Debian packages that the host needs, each with the URL of its repository. An empty URL means the repositories of
        the host. If a package is missing, apt asks the repositories for it, which takes a few seconds.
      - The module asks no repository if the host is as the last run prepared it. See O(settings).
    type: dict
    version_added: 1.0.0
    default: {}
  programs:
    description:
      - Paths of programs that the host needs, each with the URL of its file. If a program does not exist, the module
        asks its server, on the same condition as for O(packages).
    type: dict
    version_added: 1.0.0
    default: {}
  bundle:
    description: Whether the host gets its packages, programs and images from a bundle. The module then asks no server.
    type: bool
    version_added: 1.1.0
    default: false
  schedules:
    description: Calendar events of systemd to examine, by any name. Each ends with its time zone.
    type: dict
    version_added: 2.0.0
    default: {}
  releases:
    description: Releases of Helm, as C(namespace/name), whose version a control plane reads.
    type: list
    version_added: 1.1.0
    elements: str
    default: []
  etcd_data_dir:
    description: The folder for the data of this host's etcd member.
    type: path
    default: /var/lib/etcd
  etcd_client_port:
    description: The client port of this host's etcd member.
    type: int
    default: 2379
"""

EXAMPLES = r"""
- name: Look at this host
  kubeadm.ha.node_info:
    endpoint: 192.0.2.10:6443
    version: 1.36.2
  register: node
"""

RETURN = r"""
node_name:
  description: The name of the host's present or future node.
  returned: success
  type: str
  sample: cp1
address:
  description: The host's address in the cluster.
  returned: success
  type: str
  sample: 192.0.2.11
machine:
  description:
    - The C(hostname), C(os), C(kernel), C(cpus), C(memory_mb), C(machine_id) and C(product_uuid). Whether it is a
      C(container). Its C(cgroups), with C(version) and C(controllers). The C(time) by its own clock.
    - The C(interface) that has RV(address), with its C(mac) and a C(second_address) of the other IP family. The
      C(addresses) that other hosts can reach. Whether it has a C(default_route), and its C(name_servers).
    - The TCP ports that are in use (C(listening)), and their C(owners) if the host has no files of kubeadm. What the
      host's firewall blocks for all other hosts (C(blocked)), such as C(10250/tcp).
    - The last options of M(kubeadm.ha.host_firewall), if the firewall still has their rules (C(opened)).
    - The running C(services) for firewalls, networks and time. The free space on C(disks) by folder. Folders that
      kubeadm needs empty, but that have files (C(occupied)).
    - The files of the C(cni) configuration. If the host has no files of kubeadm, also the C(networks) of its addresses
      and routes.
    - The processor's C(architecture), and the C(kernel_packages) with modules that the running kernel lacks.
    - The paths that O(settings) name for containerd, and that the host lacks (C(missing_runtime_files)).
  returned: success
  type: dict
package_manager:
  description: The name of the Ansible module that installs packages on this host.
  returned: success
  type: str
  sample: apt
packages_interrupted:
  description: Whether dpkg was interrupted, so that apt cannot install packages.
  returned: success
  type: bool
unavailable:
  description:
    - The O(packages) and O(programs) that the host lacks, and that it cannot install. Each has the server that does not
      answer, or an empty text if no repository has the package.
  returned: success
  type: dict
  version_added: 1.0.0
expired_keys:
  description: Files with expired keys of package repositories that this collection has added.
  returned: success
  type: list
  version_added: 1.0.0
  elements: str
  sample: [/etc/apt/keyrings/kubernetes.asc]
kubeadm_files:
  description: The files of kubeadm on this host.
  returned: success
  type: list
  version_added: 1.0.0
  elements: str
ca:
  description: The public key hash of the cluster's CA on this host, which is also kubeadm's discovery hash.
  returned: success
  type: str
public_keys:
  description: The public key hash of each certificate and key of the node, by path.
  returned: success
  type: dict
has_run:
  description: Whether the kubelet has a certificate from a running cluster.
  returned: success
  type: bool
problems:
  description: Problems with the host's files, each with its subject, found, expected, action and code.
  returned: success
  type: list
  elements: list
identity:
  description: The node name in the kubelet's client certificate.
  returned: success
  type: str
endpoint_addresses:
  description: The addresses of the endpoint's host name on this host.
  returned: success
  type: list
  elements: str
certificates:
  description:
    - Certificates that expire within 30 days or have expired, with their C(path), C(begins) and C(ends) (UTC).
  returned: success
  type: list
  version_added: 1.0.0
  elements: dict
cri_socket:
  description: The container runtime that the kubelet uses.
  returned: success
  type: str
endpoint_use:
  description: The C(servers) in the host's kubeconfigs, and the C(ports) and virtual C(addresses) that it serves.
  returned: success
  type: dict
  version_added: 1.1.0
endpoint:
  description: Whether an API server answers at the endpoint (C(answers)), and its CA (C(ca)).
  returned: success
  type: dict
api:
  description: Information about the cluster from this host's API server, or none if it has none.
  returned: success
  type: dict
etcd:
  description:
    - The members from this host's etcd member, with etcd's C(cluster_id), and whether it has a C(leader). With
      O(etcd_prefix), also the number of C(keys), if there is a quorum. None if the host has no etcd member.
  returned: success
  type: dict
etcd_files:
  description:
    - Information about the host's etcd member from its files. The C(flags) in its manifest. The Kubernetes version for
      which an etcd host runs it (C(kubernetes)). Whether the kubelet runs it without a cluster (C(service_manager)).
      Whether an interrupted kubeadm has left an incomplete CA (C(ca_in_the_making)).
    - Five values are only set if the member does not answer. Its data has no other member (C(began_alone)). It has no
      raft log (C(without_log)). etcd reports an incomplete log (C(log_cut)), or unreadable data (C(damaged)). Its
      C(process) exists.
    - Its C(data), or none, with the C(cluster_id) and the C(member_id). Whether the cluster ever had a leader
      (C(formed)), and the C(initial_cluster) of its first start.
  returned: success
  type: dict
etcd_servers:
  description: The etcd endpoints in the manifest of kube-apiserver.
  returned: success
  type: list
  elements: str
external_etcd:
  description:
    - The result for O(external_etcd), or none. It has the C(missing) files, why existing files are C(unfit), and the
      C(answers) by endpoint.
  returned: success
  type: dict
proxy_servers:
  description: The addresses of the servers of the node's own proxy. Empty without one.
  returned: success
  type: list
  version_added: 1.1.0
  elements: str
back_ends:
  description: The addresses of servers in the configuration of the host's HAProxy.
  returned: success
  type: list
  elements: str
kubelet:
  description:
    - The C(node_ip) of the running kubelet, and the C(names) of its flags. Without names if C(flags) has changed since
      its start.
    - The text of its C(flags) from kubeadm, and its C(configuration) as YAML, if they exist. Whether it has to restart
      to read this configuration (C(restarts)).
    - The fields that patches of kubeadm set (C(patched)), and the C(patch) with the settings of this node.
  returned: success
  type: dict
  version_added: 1.0.0
control_plane:
  description:
    - The settings of the control plane pods. Their C(arguments) and C(mounts) by pod, and the C(names) in the
      certificate of the API server. C(rejected) has the error about O(flags), by pod. None if the host has no API
      server.
  returned: success
  type: dict
  version_added: 1.0.0
missing_routes:
  description:
    - With the network C(bridge), nodes to which this host has no route, each with the reason. Of more than 20, only the
      first ones and the number of the others. None if the service for these routes does not run.
  returned: success
  type: list
  version_added: 1.0.0
  elements: str
preparation:
  description:
    - What has changed since the last run prepared this host, as C(differences), the names of settings, files and
      services. C(plan) is that run's plan, or its digest. None if no run has changed this host, or without O(settings).
  returned: success
  type: dict
  version_added: 1.0.0
programs:
  description:
    - The installed programs of kubeadm, kubelet and kubectl. Each has its C(path), its C(version) (none for unreleased
      versions) and its C(output). C(held) is true if the user holds its package.
  returned: success
  type: dict
stray_manifests:
  description: By path, the name of the pod in each copy of a manifest of kubeadm that the kubelet also reads.
  returned: success
  type: dict
  version_added: 1.1.0
self_hosted:
  description: Whether the host shows that the control plane is self-hosted; see M(kubeadm.ha.self_hosting).
  returned: success
  type: bool
  version_added: 1.1.0
health:
  description: What runs and works, for C(health.yml). Its form may change. None without O(health).
  returned: success
  type: dict
  version_added: 1.1.0
security:
  description: What the host has of the security profile, and digests of its control plane's files. Its form may change.
  returned: success
  type: dict
  version_added: 1.1.0
releases:
  description: The state of all releases of Helm, with O(releases) or O(health). Its form may change.
  returned: success
  type: dict
  version_added: 1.1.0
certificate_timer:
  description: The state of the timer for C(cluster_certificate_renewal), and its last result. Its form may change.
  returned: success
  type: dict
  version_added: 1.2.0
schedules:
  description: For each of O(schedules), whether it repeats, and its longest pause. Its form may change.
  returned: success
  type: dict
  version_added: 2.0.0
patch_files:
  description: The patches in C(/etc/kubernetes/patches), without their content. Its form may change.
  returned: success
  type: dict
  version_added: 1.2.0
coredns:
  description: The settings of CoreDNS that C(cluster_coredns) can change. Its form may change.
  returned: success
  type: dict
  version_added: 1.2.0
manifests:
  description: What the cluster has recorded for C(cluster_manifests). Its form may change.
  returned: success
  type: dict
  version_added: 1.2.0
backup:
  description: The state of the timer for C(cluster_backup), and the outcome of its last run. Its form may change.
  returned: success
  type: dict
  version_added: 1.1.0
offline:
  description: What the host has of a bundle. Its form may change. Empty without O(bundle).
  returned: success
  type: dict
  version_added: 1.1.0
kubelet_unit:
  description:
    - The C(path) of the kubelet's unit, the unit files from this collection (C(own)), and whether the unit
      C(reads_flags) from kubeadm. The names of C(flags) that the user has added to the unit.
    - Until the kubelet is taken over from kubespray, also its configuration there (C(kubespray)).
  returned: success
  type: dict
virtual_ip:
  description:
    - Information about O(virtual_ip), or none. The C(interface) for it, with the host's C(address), C(network) and
      C(mac) there. Whether the host has the address now (C(has_address)), and is C(configured) for it.
    - The MAC addresses of other owners (C(answered_by)), and the received VRRP packets (C(heard)). The addresses of the
      configured C(peers), by inventory name.
  returned: success
  type: dict
"""

import json
import os
import re
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed as backup
from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, repeated, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts, machine, preparation
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall import firewall, opening
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import patch_files
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import virtual_ip_probe
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import cilium_bpf, descriptions
from ansible_collections.kubeadm.ha.plugins.module_utils._node import flag_check, programs
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal import installed as renewal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_paths
from ansible_collections.kubeadm.ha.plugins.module_utils._security import state as security
from ansible_collections.kubeadm.ha.plugins.module_utils._system import node_address, timers

# A host compiles each imported file in every task. What only some hosts or runs need is imported where it is used.


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "version": {"type": "str", "required": True},
            "node_name": {"type": "str"},
            "address": {"type": "str"},
            "external_etcd": {"type": "dict", "default": {}},
            "local_proxy": {"type": "dict", "default": {}},
            "flags": {"type": "dict", "default": {}},
            "security": {"type": "dict", "default": {}},
            "etcd_prefix": {"type": "str"},
            "virtual_ip": {"type": "str"},
            "virtual_router_id": {"type": "int"},
            "virtual_ip_interface": {"type": "str"},
            "timeout_seconds": {"type": "int", "default": 5},
            "rolling": {"type": "bool", "default": False},
            "health": {"type": "bool", "default": False},
            "settings": {"type": "str", "no_log": True},
            "patches": {"type": "str", "no_log": True},
            "packages": {"type": "dict", "default": {}},
            "programs": {"type": "dict", "default": {}},
            "bundle": {"type": "bool", "default": False},
            "schedules": {"type": "dict", "default": {}},
            "releases": {"type": "list", "elements": "str", "default": []},
            "etcd_data_dir": {"type": "path", "default": constants.ETCD_DATA_DIR},
            "etcd_client_port": {"type": "int", "default": constants.ETCD_CLIENT_PORT},
        },
        required_together=[("virtual_ip", "virtual_router_id")],
        supports_check_mode=True,
    )
    options = module.params
    if os.geteuid() != 0:
        fail(module, f"user: found uid {os.geteuid()}, expected root [Root]. Set become: true.")
    with reported(module):
        version = versions.parse(options["version"])
    started = time.time()  # after the timeouts of a faulty host, its clock would seem to be ahead
    with reported(module), ThreadPoolExecutor(4) as beside:
        inspection = None
        if options["health"]:
            from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.health import Inspection

            inspection = Inspection(beside, module.run_command, version, options["timeout_seconds"])
        probing = beside.submit(_probe_virtual_ip, options)
        examining = beside.submit(timers.examine, options["schedules"], started)
        found = facts.collect(
            endpoint=options["endpoint"],
            version=version,
            timeout=options["timeout_seconds"],
            etcd_data_dir=options["etcd_data_dir"],
            etcd_client_port=options["etcd_client_port"],
            etcd_prefix=options["etcd_prefix"],
            external_etcd=options["external_etcd"],
            rolling=options["rolling"],
        )
        answers = bool(found["api"] and found["api"]["answers"])
        found["security"] = security.observe(
            module.run_command, options["security"], options["timeout_seconds"], api_answers=answers
        )
        if options["rolling"]:
            found["security"] |= security.before_encryption(
                options["timeout_seconds"], api_answers=answers, has_bundle=options["bundle"]
            )
        if _can_get_reservation(found, is_rolling=options["rolling"]):
            from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import room

            found["kubelet"]["unrequested_memory"] = room.unrequested_memory(options["timeout_seconds"])
        found |= _installed_in_cluster(found, options) if answers else {"coredns": {}, "manifests": {}, "releases": {}}
        found["schedules"] = examining.result()
        found["health"] = inspection and inspection.finish(found["api"], json.loads(options["patches"] or "{}"))
    if found["health"]:
        found["health"]["repeated"] = repeated.noted()
    try:
        found["virtual_ip"] = probing.result()
    except OSError as error:
        reason = error.strerror or error
        fail(
            module,
            f"{options['virtual_ip']}: found an error ({reason}), expected ARP or neighbor discovery to work "
            "[NetworkError]. Check the interface.",
        )
    if proxy := options["local_proxy"]:
        found["address"] = facts.address_towards(proxy["towards"], ipv6=proxy["ipv6"])
    if found["virtual_ip"] and found["address"] == options["virtual_ip"]:
        # A host with the virtual IP uses it for connections to itself, but may lose it at any time.
        found["address"] = found["virtual_ip"]["address"]
    if found["control_plane"]:
        of_etcd = ["=".join(pair) for pair in found["etcd_files"]["flags"].items()]
        present = {**found["control_plane"]["arguments"], "etcd": of_etcd}
        found["control_plane"]["rejected"] = flag_check.rejected(options["flags"], present)
    links = virtual_ip_probe.interfaces()
    temporary = node_address.temporary(links, found["address"])
    address = node_address.choose(options["address"], found["kubelet"].get("node_ip", ""), found["address"], links)
    found["address"] = address
    kind = machine.collect(name_owners=not found["kubeadm_files"], data_folders=[options["etcd_data_dir"]])
    kind["time"], kind["temporary_source"] = started, temporary
    kind["mac"] = node_address.mac(links, address) or kind["mac"]
    kind["second_address"] = node_address.second(links, address, options["virtual_ip"])
    # On a node, the plan does not need them, and the number of routes grows with the cluster.
    kind["networks"] = [] if found["kubeadm_files"] else machine.host_networks()
    kind["cilium_pins"] = 0 if found["kubeadm_files"] else len(cilium_bpf.pins())
    kind["bridge_subnets"] = machine.bridge_subnets(links)
    kind["pod_mtu"] = machine.pod_mtu(links)
    kind["interface"] = node_address.name(links, address)
    kind["link"] = node_address.link(links, address)
    ports = {*constants.CONTROL_PLANE_PORTS, *constants.ETCD_PORTS, options["etcd_client_port"]}
    ports.update(map(int, re.findall(r":(\d+)$", options["endpoint"])))
    ports.update([proxy["balancer_port"]] if proxy else [])
    needed = [*(f"{port}/tcp" for port in sorted(ports)), *descriptions.all_ports(), "7946/tcp", "7946/udp"]
    kind["blocked"] = firewall.blocked(needed, kind["interface"], (found["virtual_ip"] or {}).get("interface", ""))
    kind["opened"] = opening.applied(module.run_command) if options["settings"] else None
    kind["missing_runtime_files"] = runtime_paths.missing(json.loads(options["settings"] or "{}"))
    prepared = preparation.look(options["settings"]) if options["settings"] else None
    is_unchanged = prepared is not None and not prepared["differences"]
    module.exit_json(
        node_name=options["node_name"] or kind["hostname"].lower(),
        machine=kind,
        preparation=prepared,
        certificate_timer=renewal.observe(module.run_command),
        patch_files=patch_files.observe(),
        backup=backup.observe(module.run_command),
        **_software(module, is_unchanged=is_unchanged),
        **{**found, **programs.collect()},
    )


def _installed_in_cluster(found: dict[str, Any], options: dict[str, Any]) -> dict[str, Any]:
    """The return values ``coredns``, ``manifests`` and ``releases`` of a host whose API server answers."""
    from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import installed as coredns
    from ansible_collections.kubeadm.ha.plugins.module_utils._manifests import record as manifest_record

    api = kube_api.local_admin(options["timeout_seconds"])
    installed = {"coredns": coredns.observe(api), "manifests": manifest_record.observe(api), "releases": {}}
    if options["releases"] or options["health"]:
        from ansible_collections.kubeadm.ha.plugins.module_utils._helm import releases

        installed["releases"] = releases.observe(api, options["releases"])
    if options["rolling"] and _may_get_enforcer(found, options["releases"]):
        from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import enforcer_place

        installed["releases"]["enforcer_place"] = enforcer_place.observe(api)
    return installed


def _software(module: AnsibleModule, *, is_unchanged: bool) -> dict[str, Any]:
    """The return values ``offline`` and ``unavailable``."""
    of_bundle, needs_servers = {}, not is_unchanged
    if module.params["bundle"]:
        from ansible_collections.kubeadm.ha.plugins.module_utils._offline import state as offline

        of_bundle = offline.observe(module, module.params["packages"])
        needs_servers = needs_servers and not offline.has_apt(module)
    return {"offline": of_bundle, "unavailable": _unavailable(module) if needs_servers else {}}


def _can_get_reservation(found: dict[str, Any], *, is_rolling: bool) -> bool:
    """Whether the run may reserve memory on this running node. Only an upgrade does that on one without defaults."""
    defaults = found["kubelet"].get("defaults", "")
    is_open = '"memory"' not in defaults and (bool(defaults) or is_rolling)
    return bool(is_open and found["has_run"] and found["endpoint"]["answers"])


def _probe_virtual_ip(options: dict[str, Any]) -> dict[str, Any] | None:
    """Information about the virtual IP address, if there is one."""
    if options["virtual_ip"] is None:
        return None
    return virtual_ip_probe.look(options["virtual_ip"], options["virtual_router_id"], options["virtual_ip_interface"])


def _unavailable(module: AnsibleModule) -> dict[str, str]:
    from ansible_collections.kubeadm.ha.plugins.module_utils._packages import download_check, package_check

    # A real run updates the lists of the host soon, and would download them twice.
    packages = package_check.unavailable(module.params["packages"], fetches_lists=module.check_mode)
    return {**packages, **download_check.unavailable(module.params["programs"])}


def _may_get_enforcer(found: dict[str, Any], wanted_releases: list[str]) -> bool:
    """Whether an upgrade may install kube-router in this cluster."""
    is_wanted = any(key.endswith("/kube-router") for key in wanted_releases)
    return is_wanted and "ignored_policies" in found["api"].get("network", {})


if __name__ == "__main__":
    main()
