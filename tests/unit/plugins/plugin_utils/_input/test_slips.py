# SPDX-License-Identifier: GPL-3.0-or-later
"""A small slip in a value is refused or named, and a form with only one meaning is accepted."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import settings as coredns
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import backup
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

from .test_advice import KEY, messages

NAMESPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
CHART = {"name": "web", "chart": "oci://registry.example.com/web", "version": "1.0.0"}


def kubelet_flags(flags, version="1.36.2"):
    configuration = {"nodeRegistration": {"kubeletExtraArgs": flags}}
    return {"cluster_kubernetes_version": version, "cluster_join_configuration": configuration}


def taints(*given):
    listed = [{"effect": "NoSchedule", **taint} for taint in given]
    return {"cluster_join_configuration": {"nodeRegistration": {"taints": listed}}}


def limits(**amounts):
    return {"cluster_coredns": {"resources": {"limits": amounts}}}


def zone(content, name="corp.example.com"):
    return {"cluster_coredns": {"zones": {name: content}}}


@pytest.mark.parametrize(
    ("given", "words"),
    [
        (kubelet_flags({"cloud-provider": "External"}), "expected external [InvalidVariable]"),
        (kubelet_flags({"cloud-provider": "aws"}, "1.27.1"), "found 'aws', expected external or azure"),
        (kubelet_flags({"cloudProvider": "external"}), "Did you mean cloud-provider?"),
        (kubelet_flags([{"name": "cloud_provider", "value": "external"}]), "Did you mean cloud-provider?"),
        ({"cluster_configuration": {"controllerManager": {"extraArgs": {"cloud-provider": "hcloud"}}}}, "external"),
        ({"cluster_configuration": {"apiServer": {"extraArgs": {"eventTtl": "1h"}}}}, "Did you mean event-ttl?"),
        ({"cluster_configuration": {"apiServer": {"extraArgs": {"shutdown-delay-duration": "-5s"}}}}, "write 0s"),
        (taints({"key": "pool=gpu"}), "separate fields"),
        *((taints({"key": key}), "taints[0]") for key in ("a b", "a,b", "a\n", "a:NoSchedule")),
        (taints({"key": "a"}, {"key": "b", "value": "c d"}), "taints[1]"),
        (taints({"key": "a", "value": "b"}, {"key": "a", "value": "c"}), "a:NoSchedule twice"),
        (kubelet_flags({"register-with-taints": "a=b=c:NoSchedule"}), "register-with-taints[0]"),
        (
            {"cluster_kubelet_configuration": {"registerWithTaints": [{"key": "a=b", "effect": "NoExecute"}]}},
            "registerWithTaints[0]",
        ),
        (limits(memory="300m"), "[InvalidVariable]. Did you mean 300Mi?"),
        (limits(memory=300), "[InvalidVariable]. Did you mean 300Mi?"),
        (limits(cpu="100Mi"), "Did you mean 100m?"),
        (limits(cpu=500), "Did you mean 500m?"),
        ({"cluster_kubelet_configuration": {"kubeReserved": {"memory": "500m"}}}, "kubeReserved.memory: found a tiny"),
        ({"cluster_kubelet_configuration": {"evictionHard": {"memory.available": "200"}}}, "a tiny amount"),
        ({"cluster_charts": [{**CHART, "values": {"resources": {"limits": {"memory": "64m"}}}}]}, "a tiny amount"),
        (zone("corp.example.com:53 {\n  forward . 192.0.2.53\n}"), "a whole server block"),
        (zone("corp { forward . 192.0.2.53 }", "corp"), "a whole server block"),
        ({"cluster_certificate_renewal": "*/6:00"}, "Write 00/6 instead"),
        (zone("192.0.2.53"), "Write it like [192.0.2.53"),
        (zone(None), "a list of name servers, or the body"),
    ],
)
def test_slip_is_named(given, words):
    assert words in messages(given)


@pytest.mark.parametrize(
    "given",
    [
        kubelet_flags({"cloud-provider": "external", "register-with-taints": "a=b:NoSchedule,c:NoExecute"}),
        kubelet_flags({"cloud-provider": ""}),
        kubelet_flags({"cloud-provider": "aws"}, "1.26.1"),
        taints({"key": "a"}, {"key": "a", "effect": "NoExecute"}, {"key": "node.cilium.io/agent-not-ready"}),
        limits(memory=300_000_000, cpu=2),
        limits(memory="1G", cpu="1500m"),
        {"cluster_kubelet_configuration": {"evictionHard": {"memory.available": "5%"}}},
        {"cluster_charts": [{**CHART, "values": {"java": {"memory": "512m"}, "limits": {"memory": 0}}}]},
        zone("hosts {\n  192.0.2.1 a.corp.example.com\n}"),
        {"cluster_certificate_renewal": "Mon  03:00"},
    ],
)
def test_right_value_has_no_message(given):
    assert messages(given) == ""


@pytest.mark.parametrize(("text", "meaning"), [("true", True), ("no", False)])
def test_switch_as_text_has_its_meaning(text, meaning):
    given = {
        "cluster_manifests": [{"name": "base", "objects": [NAMESPACE], "early": text}],
        "cluster_charts": [{**CHART, "early": text}],
        "cluster_backup": {"public_keys": [KEY], "folder": "/srv/backups", "local_disk": text},
    }
    loaded = inventory(**given)
    assert loaded.problems == []
    assert loaded.manifests[0].early is meaning
    assert loaded.cluster["cluster_charts"][0]["early"] is meaning
    assert backup.of_timer(given["cluster_backup"])["local_disk"] is meaning


@pytest.mark.parametrize(
    ("line", "is_changed"),
    [
        *((f"tag: {tag}", True) for tag in ("1.10", "2.0", "0123", "12e3", "20300131")),
        ("appVersion: 3.20", True),
        *((f"tag: {tag}", False) for tag in ("'1.10'", "1.1", "17", "1.10.0", "v1.10")),
        ("ratio: 0.50", False),
    ],
)
def test_version_that_helm_changes_is_named_with_its_line(tmp_path, line, is_changed):
    (tmp_path / "values.yml").write_text(f"image:\n  {line}\n")
    message = messages({"cluster_charts": [{**CHART, "values_files": [f"{tmp_path}/values.yml"]}]})
    assert ("values_files[0]: found a number that Helm changes in line 2" in message) == is_changed


def test_template_is_refused_as_a_file_of_values(tmp_path):
    (tmp_path / "values.yml.j2").write_text("host: 'shop.{{ domain }}'")
    assert "the template" in messages({"cluster_charts": [{**CHART, "values_files": [f"{tmp_path}/values.yml.j2"]}]})


@pytest.mark.parametrize(
    ("present", "differs"),
    [("cache 30 forward . 192.0.2.53", True), ('  cache 30 # seconds\n\n\tforward  "." 192.0.2.53\n', False)],
)
def test_line_break_in_a_zone_is_a_change(present, differs):
    assert bool(coredns.differing({"zones.a": "cache 30\nforward . 192.0.2.53"}, {"zones.a": present})) == differs
