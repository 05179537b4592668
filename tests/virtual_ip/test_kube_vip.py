# SPDX-License-Identifier: GPL-3.0-or-later
"""Planned restarts with the real kube-vip. NETWORK_IMAGES/kube-vip has its image from `docker save`."""

import contextlib
import os
import re
from pathlib import Path

import pytest
from release import RELEASE, upgrade_arguments, upgrade_target
from support import (
    api,
    eventually,
    findings,
    host,
    import_images,
    playbook,
    rewritten,
    succeed,
    wait_until_ready,
)
from traffic import Writer

ARCHIVES = sorted(Path(os.environ.get("NETWORK_IMAGES", ""), "kube-vip").glob("*.tar"))
CONTROL_PLANES = ("cp1", "cp2", "cp3")
ADDRESS = "10.210.0.10"
MANIFEST = "/etc/kubernetes/manifests/kube-vip.yaml"
NO_KUBE_VIP = RELEASE.image("kube-scheduler")
ONLY_NET_RAW = "0000000000002000"
HANDOVER = "tests/virtual_ip/handover.yml"
REBOOT = "playbooks/reboot.yml"
LONGEST_GAP_SECONDS = 2
"""Without a handover, the address moves only after its Lease has expired."""

pytestmark = [
    pytest.mark.state("empty", older=True),
    pytest.mark.skipif(not ARCHIVES, reason="needs NETWORK_IMAGES=DIR with kube-vip/*.tar"),
]


@pytest.fixture(scope="module")
def run(boot, tmp_path_factory):
    def change(everything):
        everything["children"] = {"control_plane": {"hosts": dict.fromkeys(CONTROL_PLANES)}}
        everything["vars"] |= {"cluster_virtual_ip_provider": "kube-vip", "cluster_control_plane_schedulable": True}

    boot(*CONTROL_PLANES)
    import_images(CONTROL_PLANES, ARCHIVES)
    inventory = rewritten(tmp_path_factory.mktemp("inventory"), change)
    succeed(playbook(inventory=inventory))
    wait_until_ready()
    return lambda book, *argv: playbook(*argv, book=book, inventory=inventory)


def holder():
    (name,) = (name for name in CONTROL_PLANES if host(name).check_output(f"ip -oneline address show to {ADDRESS}"))
    return name


def standbys():
    return sorted(set(CONTROL_PLANES) - {holder()})


@contextlib.contextmanager
def without_outage(label):
    with Writer(label, per_second=4) as writer:
        yield writer
        writer.goes_on()
    print(f"{label}: the longest gap between two writes is {writer.longest_gap:.1f} s")
    assert writer.lost() == writer.wrong == []
    assert writer.longest_gap < LONGEST_GAP_SECONDS, writer.gap_began


def set_wrong_interface(names):
    def has_ended_twice(name):
        pod = api().find(f"/api/v1/namespaces/kube-system/pods/kube-vip-{name}") or {}
        containers = pod.get("status", {}).get("containerStatuses", [])
        return "ens70" in str(pod) and any(container["restartCount"] >= 2 for container in containers)

    for name in names:
        host(name).check_output(f"sed '/name: vip_interface/{{n;s/value: .*/value: ens70/}}' {MANIFEST} >/etc/wrong")
        host(name).check_output(f"mv /etc/wrong {MANIFEST}")
    eventually(lambda: all(map(has_ended_twice, names)), "kube-vip ends at each start")


def test_handover_passes_over_a_standby_that_hangs(run):
    first, (hanging, working) = holder(), standbys()
    assert succeed(run(HANDOVER, "--check")).changed == {first: 1, hanging: 0, working: 0}
    assert holder() == first
    host(hanging).check_output("pkill -STOP -x kube-vip")
    try:
        with without_outage("handover"):
            succeed(run(HANDOVER, "--limit", first))
    finally:
        host(hanging).check_output("pkill -CONT -x kube-vip")
    assert holder() == working
    assert succeed(run(HANDOVER, "--limit", first)).changes == set()


def test_holder_serves_until_its_successor_has_announced_the_address(run):
    """kube-vip announces every three seconds, so a single handover can be short by chance."""
    with without_outage("handovers") as writer:
        for _round in range(4):
            first = holder()
            succeed(run(HANDOVER, "--limit", first))
            assert holder() != first
    assert writer.longest_gap < 1, writer.gap_began


def test_holder_without_a_standby_is_not_taken_down_until_site_has_repaired_one(run):
    only = holder()
    reboot = (REBOOT, "--check", "--limit", only, "-e", "reboot_force=true")
    set_wrong_interface(standbys())
    with without_outage("no-standby"):
        refusals = [
            run(*reboot),
            run("playbooks/upgrade.yml", "--check", *upgrade_arguments()),
            run("playbooks/remove_node.yml", "--check", "-e", f"remove_node_name={only}"),
            run(HANDOVER, "--limit", only),
        ]
    for refused in refusals:
        assert "[NoStandby]" in str(refused.failures), refused.output
        assert refused.changes == set()
    assert holder() == only
    succeed(run("site.yml"))
    wait_until_ready()
    assert "[NoStandby]" not in succeed(run(*reboot)).output


def processes():
    return [host(name).check_output("pgrep -x kube-vip") for name in CONTROL_PLANES]


def running_leases():
    read = "grep -zoP '^vip_leaseduration=\\K.*' /proc/$(pgrep -x kube-vip)/environ"
    return {host(name).run(read).stdout.strip("\0") for name in CONTROL_PLANES}


def forbid_addresses(names):
    """Their kube-vip stays Ready and takes the Lease, but cannot add the address."""

    def capabilities(name):
        return host(name).run("grep CapEff /proc/$(pgrep -x kube-vip)/status").stdout

    for name in names:
        host(name).check_output(f"sed 's/NET_ADMIN, //' {MANIFEST} >/etc/wrong && mv /etc/wrong {MANIFEST}")
    eventually(lambda: all(ONLY_NET_RAW in capabilities(name) for name in names), "kube-vip runs without NET_ADMIN")


def test_address_returns_from_standbys_that_cannot_add_it(run):
    only = holder()
    forbid_addresses(standbys())
    refused = run(HANDOVER, "--limit", only)
    assert "[NoStandby]" in str(refused.failures), refused.output
    assert holder() == only
    assert api().nodes()


def test_health_names_a_leader_without_the_address_and_site_repairs_it(run):
    forbid_addresses([holder()])
    report = run("playbooks/health.yml")
    error = re.search(r"(?m)^Error: .*", report.output)[0]
    assert "although this one has the Lease of kube-vip" in error, report.output
    assert re.search(r"Effect: .*\[EndpointUnreachable]", report.output), report.output
    succeed(run("site.yml"))
    assert holder()
    eventually(lambda: "" not in running_leases(), "kube-vip runs on each host")
    wait_until_ready()


def test_lease_of_release_1_1_stays_until_an_upgrade(run):
    default = running_leases()
    former = '/vip_leaseduration/{n;s/".*"/"10"/};/vip_renewdeadline/{n;s/".*"/"7"/}'
    for name in CONTROL_PLANES:
        host(name).check_output(f"sed '{former}' {MANIFEST} >/etc/old && chmod 600 /etc/old && mv /etc/old {MANIFEST}")
    eventually(lambda: running_leases() == {"10"} and api().nodes(), "kube-vip serves with the former Lease")
    assert succeed(run("site.yml")).changes == set()
    with without_outage("lease"):
        succeed(run("playbooks/upgrade.yml", "-e", "upgrade_network=true"))
    assert running_leases() == default != {"10"}


@pytest.mark.parametrize("command", [("playbooks/upgrade.yml", "-e", "upgrade_network=true"), ("site.yml",)])
def test_wrong_image_is_taken_back_on_the_first_host(run, command):
    before, manifest = processes(), host("cp1").file(MANIFEST).content
    with without_outage("wrong-image"):
        stopped = run(*command, "-e", f"virtual_ip_image={NO_KUBE_VIP}")
    assert "[PodNotHealthy]" in str(stopped.failures), stopped.output
    assert host("cp1").file(MANIFEST).content == manifest
    assert processes()[1:] == before[1:]


def test_site_changes_the_image_without_an_outage(run):
    before, copy = processes(), "registry.example.com/kube-vip:copy"
    for name in CONTROL_PLANES:
        host(name).check_output(f"ctr --namespace k8s.io images tag $(grep -oP 'image: .\\K[^\"]+' {MANIFEST}) {copy}")
    with without_outage("image"):
        succeed(run("site.yml", "-e", f"virtual_ip_image={copy}"))
    assert all(old != new for old, new in zip(before, processes(), strict=True))


def test_reboot_of_the_holder(run):
    first = holder()
    with without_outage("reboot"):
        succeed(run(REBOOT, "--limit", first, "-e", "reboot_force=true"))
    assert holder() != first


def test_upgrade(run):
    with without_outage("upgrade"):
        upgraded = succeed(run("playbooks/upgrade.yml", *upgrade_arguments()))
    assert "[NoStandby]" not in upgraded.output
    assert api().get("/version")["gitVersion"] == f"v{upgrade_target()}"
    health = succeed(run("playbooks/health.yml", *upgrade_arguments()))
    assert findings(health) == set(), health.output


def test_removal_of_the_holder(run):
    first, version = holder(), api().get("/version")["gitVersion"].removeprefix("v")
    with without_outage("removal"):
        succeed(
            run("playbooks/remove_node.yml", "-e", f"remove_node_name={first} cluster_kubernetes_version={version}")
        )
    assert api().find(f"/api/v1/nodes/{first}") is None
    assert holder() != first
