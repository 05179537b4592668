# SPDX-License-Identifier: GPL-3.0-or-later
"""The exported inventory describes the cluster as it is, has no secret, and keeps texts as they are."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover import containerd, reading
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import APPLIED
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.export import export, hosts, writing
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import settings

CA, SECRET = f"sha256:{'a' * 64}", "hunter2"
KUBELET = {"kind": "KubeletConfiguration", "cgroupDriver": "systemd", "syncFrequency": "0s"}
UNIT = {"path": "/etc/systemd/system/kubelet.service", "own": [], "reads_flags": True, "flags": []}
ADDRESSES = {"cp1": "192.0.2.11", "w1": "192.0.2.21"}


def found(name, version="1.34.3", **more):
    program = {"version": version, "output": f"v{version}", "held": False}
    return {
        **dict.fromkeys(("api", "control_plane", "cri_socket", "swap", "selinux", "hosts_entries", "local_proxy")),
        **dict.fromkeys(("etcd_configuration", "containerd_release", "encryption", "haproxy", "keepalived"), ""),
        **{key: {} for key in ("files", "kubelet_flags", "patches", "containerd")},
        **{key: [] for key in ("security", "static_pods", "services", "cni")},
        "programs": {one: {**program, "path": f"/usr/local/bin/{one}"} for one in ("kubeadm", "kubelet")},
        "kubelet_unit": UNIT,
        "hostname": name,
        "identity": name,
        "ca": CA,
        "kube_vip": "",
        "kubespray_proxy": "",
        "etcd": {"flags": {}, "folder": "", "patched": []},
        "kubelet": {"configuration": yaml.safe_dump(KUBELET)},
        **more,
    }


def cluster(recorded=(), manifest=None, shared=(), own=((), ()), version="1.34.3", **section):
    """A control plane and a worker. The first two are flags of the API server."""
    flags = [{"name": name, "value": value} for name, value in recorded]
    configuration = {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kubernetesVersion": f"v{version}",
        "apiServer": {"extraArgs": flags, **section},
    }
    node = {"metadata": {"labels": {}, "annotations": {}}, "spec": {"taints": None}}
    api = {
        "answers": True,
        "permits_proxies": False,
        "user_bindings": [],
        "user_groups": {},
        "nodes": {name: {"control_plane": name == "cp1", "address": one} for name, one in ADDRESSES.items()},
        "labels": json.dumps(dict.fromkeys(ADDRESSES, node)),
        **{key: {} for key in ("etcd", "network", "servers")},
        **{key: [] for key in ("finished_phases", "workloads", "users")},
        "settings": {
            "cluster": settings.dump(configuration),
            "kubelet": settings.dump({**KUBELET, **dict(shared)}),
            "kube_proxy": "",
        },
    }
    control_plane = {
        "arguments": {"kube-apiserver": [*map("=".join, recorded if manifest is None else manifest)]},
        "mounts": {},
        "names": [],
        "patched": {},
        "server": "https://192.0.2.11:6443",
    }
    first, second = ({"configuration": settings.dump({**KUBELET, **dict(one)})} for one in own)
    return {
        "cp1": found("cp1", version, api=api, control_plane=control_plane, kubelet=first),
        "w1": found("w1", version, kubelet=second),
    }


def made_of(seen, **others):
    return export.make({**{host: hosts.Source(found=one) for host, one in seen.items()}, **others})


def written(made):
    return "".join(writing.files(made).values())


FLAGS = st.lists(
    st.tuples(st.sampled_from(["event-ttl", "request-timeout"]), st.sampled_from(["1h", "2h"])), max_size=3
)
THRESHOLDS = st.dictionaries(st.sampled_from(["memory.available", "nodefs.available"]), st.sampled_from(["1Gi", "2Gi"]))
FIELDS = st.fixed_dictionaries(
    {}, optional={"maxPods": st.sampled_from([50, 70]), "failSwapOn": st.booleans(), "evictionHard": THRESHOLDS}
)


@given(FLAGS, FLAGS, FIELDS, st.tuples(FIELDS, FIELDS), st.sampled_from(["1.24.3", "1.34.3"]))
def test_plan_changes_no_setting_however_hosts_differ_from_the_config_maps(recorded, manifest, shared, own, version):
    seen = cluster(recorded, manifest, shared, own, version)
    made = made_of(seen)
    looks = {
        host: Observation(host, "", kubelet=one["kubelet"], control_plane=one["control_plane"] or {})
        for host, one in seen.items()
    }
    decided = settings.decide(
        {name: made.variables.get(name, {}) for name in APPLIED},
        versions.parse(version),
        seen["cp1"]["api"]["settings"],
        looks,
        {},
        [],
        of_nodes={host: one.get("cluster_node_kubelet_configuration", {}) for host, one in made.hosts.items()},
    )
    assert (decided.lines(), decided.objects) == ([], [])


def test_bundle_of_the_given_inventory_is_kept():
    given = {"cluster_bundle": "/srv/bundle"}
    made = export.make({host: hosts.Source(given, found=one) for host, one in cluster().items()})
    assert "cluster_bundle: /srv/bundle\n" in written(made)


def test_settings_on_which_all_agree_are_exported_and_the_others_are_named():
    shared = {"maxPods": 50, "podPidsLimit": 9}
    made = made_of(cluster([("v", "3")], [("v", "3"), ("event-ttl", "2h")], shared, (shared, {"maxPods": 70})))
    assert made.variables["cluster_configuration"] == {"apiServer": {"extraArgs": {"v": "3"}}}
    assert made.variables["cluster_kubelet_configuration"] == {"maxPods": 50}
    assert made.hosts["w1"]["cluster_node_kubelet_configuration"] == {"maxPods": 70}
    assert [line.split()[1] for line in made.lines()["left_out"]] == ["--event-ttl", "podPidsLimit"]


def test_kubelets_of_kubespray_are_exported_with_their_own_file():
    seen = cluster()
    for one, pods in zip(seen.values(), (110, 90)):
        text = settings.dump(
            {**KUBELET, "maxPods": pods, "kubeReserved": {"cpu": "100m"}, "address": ADDRESSES[one["identity"]]}
        )
        one["kubelet_unit"] = {**UNIT, "reads_flags": False, "kubespray": {"configuration": text, "extras": []}}
    made = made_of(seen)
    assert made.variables["cluster_kubelet_configuration"] == {"maxPods": 110, "kubeReserved": {"cpu": "100m"}}
    assert made.hosts["w1"]["cluster_node_kubelet_configuration"] == {"maxPods": 90, "address": ADDRESSES["w1"]}


def test_secrets_are_named_and_not_written():
    flags = [("oidc-client-secret", SECRET), ("master", f"https://jane:{SECRET}@example.com")]
    public = {"service-account-max-token-expiration": "24h", "token-auth-file": "/etc/tokens.csv"}
    seen = cluster([*flags, *public.items()], extraEnvs=[{"name": "ANY", "value": SECRET}])
    seen["w1"]["kubelet_flags"] = {"manifest-url-header": f"Authorization:{SECRET}"}
    variables = {"ansible_user": "jane", "ansible_ssh_common_args": f"-o ProxyCommand='sshpass -p {SECRET} ssh x'"}
    made = made_of(seen, w1=hosts.Source(variables, ["ansible_password"], found=seen["w1"]))
    assert SECRET not in written(made)
    assert made.variables["cluster_configuration"]["apiServer"] == {"extraArgs": public}
    assert made.hosts["w1"]["ansible_user"] == "jane"
    for name in ("oidc-client-secret", "--master", "ANY", "manifest-url-header", "ansible_password", "common_args"):
        assert name in writing.report(made)


@pytest.mark.parametrize(
    ("content", "is_shown"),
    [
        ("kind: Policy\nrules:\n- resources:\n  - resources: [secrets, serviceaccounts/token]\n", True),
        ("kind: KubeSchedulerConfiguration\nclientConnection:\n  kubeconfig: /etc/kubernetes/scheduler.conf\n", True),
        (f"kind: KubeSchedulerConfiguration\nextenders:\n- urlPrefix: https://a:{SECRET}@example.com\n", False),
        ("kind: EncryptionConfiguration\n", False),
        (f"{SECRET},jane,1\n", False),
    ],
)
def test_only_known_files_without_a_secret_leave_the_host(tmp_path, monkeypatch, content, is_shown):
    (tmp_path / "file").write_text(content)
    listed = [{"path": str(tmp_path / "file"), "mode": 0o644, "digest": "", "keep": True}]
    monkeypatch.setattr(reading.files, "listed", lambda: listed)
    assert [one["content"] for one in reading._files().values()] == [content if is_shown else None]


def test_passwords_of_containerd_stay_on_the_host():
    table, withheld = {"root": "/srv", "state": "/run", "registry": {"configs": {"a": {"auth": SECRET}}}}, []
    assert containerd._named(table, {"state": "/run"}, {"root", "state", "auth"}, withheld) == {"root": "/srv"}
    assert withheld == ["configs"]


@given(
    st.lists(st.sampled_from(["{{", "}}", "{%", "{#", "a", "1", "yes", " ", "\n", "'", '"', "\\", "é"])).map("".join)
)
def test_ansible_reads_each_text_as_it_is(tmp_path_factory, text):
    path, loader = tmp_path_factory.mktemp("text") / "all.yml", DataLoader()
    path.write_text(writing.dump({"a": [text]}))
    is_new = "trusted_as_template" in DataLoader.load_from_file.__code__.co_varnames
    loaded = loader.load_from_file(str(path), **({"trusted_as_template": True} if is_new else {}))
    assert Templar(loader=loader).template(loaded) == {"a": [text]}


def test_silent_hosts_are_found_by_their_address_and_missing_ones_are_named():
    seen = {"cp1": cluster()["cp1"]}
    silent = {
        "node2": hosts.Source({"ip": ADDRESSES["w1"]}, error="no answer"),
        "other": hosts.Source(error="no answer"),
    }
    made = made_of(seen, **silent)
    assert made.groups == {"control_plane": ["cp1"], "workers": ["node2"]}
    assert made.hosts["node2"]["cluster_node_name"] == "w1"
    assert [line.rpartition(" ")[2] for line in made.lines()["supply"] if "no answer" in line] == ["(node2)", "(other)"]
    assert any(line.endswith("(w1)") for line in made_of(seen).lines()["supply"])


@pytest.mark.parametrize(
    ("host", "change", "code"),
    [("w1", {"ca": f"sha256:{'b' * 64}"}, "ForeignCluster"), ("cp1", {"api": None}, "NoAPIServer")],
)
def test_needs_one_cluster_that_answers(host, change, code):
    seen = cluster()
    seen[host] |= change
    with pytest.raises(Refusal, match=code):
        made_of(seen)


def with_endpoint(endpoint, kube_proxy, names=(), **of_worker):
    seen = cluster(certSANs=[*names])
    seen["cp1"]["api"]["settings"]["cluster"] += f"controlPlaneEndpoint: {endpoint}\n"
    seen["cp1"]["api"]["servers"] = {"kube-system/kube-proxy": f"https://{kube_proxy}"}
    seen["w1"] |= of_worker
    made = made_of(seen).variables
    return [made.get(f"cluster_{name}") for name in ("load_balancer", "control_plane_endpoint", "external_endpoint")]


def test_proxies_of_kubespray_become_ours_and_a_load_balancer_stays():
    nginx, first, balancer = "/etc/kubernetes/manifests/nginx-proxy.yml", "192.0.2.11:6443", "lb.example.com:8443"
    assert with_endpoint(first, "127.0.0.1:6443", kubespray_proxy=nginx) == ["local", None, None]
    assert with_endpoint("192.0.2.99:6443", "127.0.0.1:6443", kubespray_proxy=nginx) == ["local", None, None]
    assert with_endpoint(balancer, balancer, kubespray_proxy=nginx) == ["local", None, balancer]
    assert with_endpoint(balancer, balancer) == [None, balancer, None]


def test_our_proxies_keep_their_port_and_their_load_balancer():
    usual, other, haproxy = "127.0.0.1:7445", "127.0.0.1:7000", "frontend kube_apiserver\n    bind *:8443\n"
    assert with_endpoint(usual, usual, local_proxy=True) == ["local", None, None]
    assert with_endpoint(other, other, local_proxy=True) == ["local", other, None]
    assert with_endpoint(usual, usual, ["lb", "127.0.0.1"], local_proxy=True, haproxy=haproxy)[2] == "lb:8443"


def with_containerd(runtimes, **more):
    table = {"plugins": {"io.containerd.grpc.v1.cri": {"containerd": {"runtimes": runtimes}}}}
    read = {"program": "", "settings": table, "withheld": [], "mirrors": {}, "other_mirrors": [], "has_proxy": False}
    return made_of({host: {**one, "containerd": read | more} for host, one in cluster().items()})


@pytest.mark.parametrize("others", [{}, {"crun": {"options": {"BinaryName": "/usr/bin/crun"}}}])
def test_new_hosts_get_no_paths_of_files_that_only_the_old_ones_have(others):
    runc = {"base_runtime_spec": "/etc/containerd/cri-base.json", "options": {"BinaryName": "/usr/local/bin/runc"}}
    made, name = with_containerd({"runc": runc, **others}), "cluster_containerd_cri_settings"
    assert made.variables.get(name) == ({"containerd": {"runtimes": others}} if others else None)
    assert [own[name]["containerd"]["runtimes"] for own in made.hosts.values()] == [{"runc": runc, **others}] * 2
    assert "cri-base.json" in writing.report(made)
    assert name not in with_containerd(others).hosts["w1"]


def test_secret_that_is_left_out_refers_to_a_variable_that_the_user_has_to_define():
    variables = writing.files(with_containerd({}, has_proxy=True, withheld=["configs"]))["group_vars/all.yml"]
    assert 'cluster_proxy: "{{ vault_cluster_proxy }}"' in variables
    assert 'cluster_registry_credentials: "{{ vault_cluster_registry_credentials }}"' in variables


def test_mirrors_in_the_files_of_others_are_named(tmp_path, monkeypatch):
    texts = {
        "docker.io": 'server = "https://docker.io"\n[host."https://registry-1.docker.io"]\n  skip_verify = false\n',
        "ghcr.io": f'{containerd.runtime_files.HEADER}[host."https://mirror.example.com"]\n',
        "quay.io": f'[host."https://mirror.example.com".header]\n  authorization = "{SECRET}"\n',
    }
    for registry, text in texts.items():
        (tmp_path / registry).mkdir()
        (tmp_path / registry / "hosts.toml").write_text(text)
    monkeypatch.setattr(containerd.runtime_files, "CONTAINERD_HOSTS", str(tmp_path))
    monkeypatch.setattr(containerd.runtime_files, "CONTAINERD_CONFIG", __file__)
    monkeypatch.setattr(containerd, "find_program", str)
    read = containerd.observe(lambda _argv: (0, "", ""))
    report = writing.report(with_containerd({}, **read))
    assert [registry for registry in texts if f"{registry}/hosts.toml" in report] == ["quay.io"]
    assert SECRET not in str(read)


@pytest.mark.parametrize(
    ("folder", "dns", "is_named"), [("ssl", "{}", True), ("ssl", "{disabled: true}", False), ("pki", "{}", False)]
)
def test_coredns_of_kubespray_is_named_if_kubeadm_will_replace_it(folder, dns, is_named):
    seen = cluster()
    seen["cp1"]["api"]["finished_phases"] = ["addon/coredns"]
    seen["cp1"]["api"]["settings"]["cluster"] += f"certificatesDir: /etc/kubernetes/{folder}\ndns: {dns}\n"
    assert ("CoreDNS" in writing.report(made_of(seen))) == is_named
    assert ("addon/coredns" in made_of(seen).variables["cluster_kubeadm_skip_phases"]) == (folder == "ssl")


def test_report_names_the_releases_that_the_inventory_lacks():
    seen = cluster()
    seen["cp1"]["api"] |= {"releases": ["demo/web", "kube-system/node-local-dns"], "dns_cache": True}
    exported = made_of(seen)
    assert exported.variables["cluster_dns_cache"] is True
    assert [line.split()[3] for line in exported.lines()["supply"] if "release" in line] == ["demo/web,"]


@pytest.mark.parametrize("times", [{}, {"shutdownGracePeriod": "45s"}], ids=["turned off", "default"])
def test_defaults_of_kubelets_stay_defaults_and_off_stays_off(times):
    defaults, own = {"systemReserved": {"pid": "1000"}, **times}, {"systemReserved": {"memory": "1Gi"}}
    seen = cluster(own=[{**times, "systemReserved": {"memory": "1Gi", "pid": "1000"}}] * 2)
    for one in seen.values():
        one["kubelet"] |= {"defaults": json.dumps(defaults), "patch": json.dumps(own), "patched": [*defaults]}
        one["patches"] = {patches.DEFAULTS: json.dumps(defaults)}
    made = made_of(seen)
    assert made.variables.get("cluster_kubelet_configuration", {}) == ({} if times else {"shutdownGracePeriod": "0s"})
    assert made.hosts["w1"]["cluster_node_kubelet_configuration"] == own
    assert "cluster_patches" not in written(made)
