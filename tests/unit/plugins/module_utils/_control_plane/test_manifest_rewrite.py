# SPDX-License-Identifier: GPL-3.0-or-later
"""What a person has set in a static pod stays, and what the configuration changes takes effect."""

from __future__ import annotations

import copy

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import pod_manifest, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import manifest_rewrite
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import hand_edits
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.yaml_forms import forms

WRITTEN = """\
metadata:
  creationTimestamp: null
  name: etcd
spec:
  containers:
  - command:
    - etcd
    - --data-dir=/var/lib/etcd
    - --listen-client-urls=https://a:2379
    - --snapshot-count=10000
    - --log-level=info
    env:
    - name: OURS
      value: a
    image: registry.example/etcd:3.5.24-0
    livenessProbe:
      failureThreshold: 8
      httpGet:
        port: 2381
    name: etcd
    resources:
      requests:
        cpu: 100m
        memory: 100Mi
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: etcd-data
  hostNetwork: true
  priority: 1
  volumes:
  - hostPath:
      path: /var/lib/etcd
    name: etcd-data
status: {}
"""


def mount(name):
    def edit(pod, container):
        container["volumeMounts"].append({"name": name, "mountPath": f"/{name}"})
        pod["spec"]["volumes"].append({"name": name, "emptyDir": {}})

    return edit


def flag(old, new):
    def edit(_pod, container):
        container["command"] = [word for word in container["command"] if not word.startswith(old)] + new

    return edit


BY_HAND = {
    "cpu": lambda _pod, container: container["resources"]["requests"].update(cpu="170m"),
    "limit": lambda _pod, container: container["resources"].update(limits={"memory": "1Gi"}),
    "variable": lambda _pod, container: container["env"].append({"name": "GOGC", "value": "50"}),
    "probe": lambda _pod, container: container["livenessProbe"].update(failureThreshold=20),
    "sidecar": lambda pod, _container: pod["spec"]["containers"].insert(0, {"name": "logs", "image": "x"}),
    "annotation": lambda pod, _container: pod["metadata"].update(annotations={"why": "outage"}),
    "deletion": lambda pod, _container: pod["spec"].pop("priority"),
    "mount": mount("theirs"),
    "value of a flag": flag("--listen", ["--listen-client-urls=https://a:2379,https://b:2379"]),
    "deleted flag": flag("--snapshot-count", []),
}
BY_CONFIGURATION = {
    "new flag": flag("--quota", ["--quota-backend-bytes=1"]),
    "removed flag": flag("--log-level", []),
    "memory": lambda _pod, container: container["resources"]["requests"].update(memory="200Mi"),
    "removed variable": lambda _pod, container: container["env"].pop(0),
    "port": lambda _pod, container: container["livenessProbe"]["httpGet"].update(port=2382),
    "image": lambda _pod, container: container.update(image="mirror.example/etcd:3.5.24-0"),
    "volume": mount("ours"),
}


def edited(*edits):
    pod = pod_manifest.load(WRITTEN)
    for edit in edits:
        edit(pod, pod_manifest.main_container(pod))
    return pod


def unordered(pod):
    pod = copy.deepcopy(pod)
    container = pod_manifest.main_container(pod)
    for entries in (container["command"], container.setdefault("env", []), container["volumeMounts"]):
        entries.sort(key=lambda entry: entry if isinstance(entry, str) else entry["name"])
    pod["spec"]["volumes"].sort(key=lambda volume: volume["name"])
    return pod


def some(edits):
    return st.lists(st.sampled_from(sorted(edits)), unique=True).map(lambda names: [edits[name] for name in names])


@given(st.data(), some(BY_HAND), some(BY_CONFIGURATION))
def test_both_changes_are_in_the_new_manifest_and_a_second_run_changes_nothing(data, by_hand, by_configuration):
    present, new = data.draw(forms(edited(*by_hand))), yaml_text.dump(edited(*by_configuration))
    after = manifest_rewrite.merged(present, [WRITTEN], new, ())
    assert unordered(pod_manifest.load(after)) == unordered(edited(*by_hand, *by_configuration))
    # The cluster has the former configuration after an interrupted run, and otherwise the new one.
    for former in (WRITTEN, new):
        assert pod_manifest.load(manifest_rewrite.merged(after, [former], new, ())) == pod_manifest.load(after)


def test_comments_stay():
    present = WRITTEN.replace("cpu: 100m", "cpu: 170m  # after the outage")
    new = WRITTEN.replace("    env:", "    - --v=2\n    env:")
    assert manifest_rewrite.merged(present, [WRITTEN], new, ()) == present.replace("    env:", "    - --v=2\n    env:")


def test_configuration_wins_if_it_changes_the_same_value():
    present, new = (WRITTEN.replace("100m", cpu) for cpu in ("170m", "200m"))
    assert manifest_rewrite.merged(present, [WRITTEN], new, ()) == new


def test_patch_that_the_pod_has_never_had_takes_effect():
    patched = WRITTEN.replace("100m", "200m")
    assert "cpu: 200m" in manifest_rewrite.merged(WRITTEN.replace(": 8", ": 9"), [patched, WRITTEN], patched, ())


def test_flag_and_mount_go_if_the_user_has_agreed_to_the_plan():
    plain = WRITTEN.replace("- --data-dir=/var/lib/etcd\n    ", "")
    present = yaml_text.dump(edited(flag("--data-dir", ["--v=9"]), mount("theirs"), BY_HAND["cpu"]))
    host = {"arguments": {"kube-scheduler": ["v=9"]}, "mounts": {"kube-scheduler": ["/theirs"]}, "patched": {}}
    settled = manifest_rewrite.settled_by_plan("kube-scheduler", {}, {**host, "names": []})
    after = manifest_rewrite.merged(present, [plain], plain, settled)
    assert pod_manifest.load(after) == pod_manifest.load(plain.replace("100m", "170m"))


@pytest.mark.parametrize(("interval", "stays"), [("5s", False), ("9s", True)])
def test_member_gets_the_version_and_the_folder_of_the_run(interval, stays):
    old_flag = f"--experimental-watch-progress-notify-interval={interval}"
    present = WRITTEN.replace("--log-level=info", old_flag).replace("100m", "170m")
    new = WRITTEN.replace("3.5.24", "3.6.5").replace("/var/lib/etcd", "/ssd")
    after = manifest_rewrite.merged(present, [new], new, manifest_rewrite.settled_for_etcd(present, new))
    assert (static_pods.etcd_folder_of(after), static_pods.mounts_of(after)) == ("/ssd", ["/ssd"])
    assert ("3.6.5" in after, "170m" in after, old_flag in after) == (True, True, stays)


def test_own_pod_keeps_additions_and_gets_its_values():
    present = yaml_text.dump(edited(BY_HAND["limit"], BY_HAND["variable"]))
    after = hand_edits.with_additions(present, WRITTEN.replace("value: a", "value: b"))
    assert after == present.replace("value: a", "value: b")
