# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects and the commands of these tests."""

import json
import shlex
import subprocess

from support import KUBECONFIG, STATE, eventually, host, playbook
from traffic import IMAGE


def kubectl(command, given=None):
    argv = [STATE / "kubectl", "--kubeconfig", KUBECONFIG, *shlex.split(command)]
    done = subprocess.run(argv, input=given, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def create(undo, *objects):
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    undo(kubectl, "delete --ignore-not-found --wait=false -f -", text)
    kubectl("apply -f -", text)


def run_on(undo, name, command, back):
    undo(host(name).check_output, back)
    host(name).check_output(command)


def play(book, *argv, **variables):
    return playbook(*argv, "-e", json.dumps(variables), book=f"playbooks/{book}.yml", searched=False, seconds=1800)


def report(**variables):
    """The findings that have not passed, as text by status, host and code. A busy lab repeats some probes."""
    run = play("health", **variables)
    assert run.changes == set()
    (made,) = (line["result"]["report"] for line in run.tasks if "report" in line["result"])
    found = {}
    usual = ("BackupLocal", "ProbeRepeated")
    for one in (one for one in made["findings"] if one["status"] != "pass" and one["code"] not in usual):
        key = "{status} {host} {code}".format(**one)
        found[key] = found.get(key, "") + "{subject}: {found}, expected {expected}\n".format(**one)
    return found


def described(kind, name, namespace="default", **spec):
    version, _slash, kind = kind.rpartition("/")
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec}


def pod_spec(node="", container=(), **more):
    return {
        "nodeSelector": {"kubernetes.io/hostname": node} if node else {},
        "terminationGracePeriodSeconds": 1,
        "containers": [{"name": "main", "image": IMAGE, **dict(container)}],
        **more,
    }


def workload(name, spec, kind="Deployment", namespace="default", **more):
    template = {"metadata": {"labels": {"app": name}}, "spec": spec}
    return described(
        f"apps/v1/{kind}", name, namespace, selector={"matchLabels": {"app": name}}, template=template, **more
    )


def budget(name, app):
    return described("policy/v1/PodDisruptionBudget", name, maxUnavailable=1, selector={"matchLabels": {"app": app}})


def database(undo, name, nodes, container=(), **more):
    """A StatefulSet with a local volume on each of these nodes."""
    common, size = {"accessModes": ["ReadWriteOnce"], "storageClassName": name}, {"storage": "1Mi"}
    for node in nodes:
        run_on(undo, node, f"mkdir -p /srv/{name}", f"rm -rf /srv/{name}")
        rule = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
        place = {
            "local": {"path": f"/srv/{name}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}},
        }
        create(undo, described("v1/PersistentVolume", f"{name}-{node}", capacity=size, **common, **place))
    claim = {"metadata": {"name": "data"}, "spec": {**common, "resources": {"requests": size}}}
    spec = pod_spec(container={"volumeMounts": [{"name": "data", "mountPath": "/data"}], **dict(container)}, **more)
    undo(kubectl, f"delete pvc --selector app={name} --wait=false")
    create(
        undo, workload(name, spec, "StatefulSet", replicas=len(nodes), serviceName=name, volumeClaimTemplates=[claim])
    )


def wait_for(*workloads):
    for one in workloads:
        kubectl(f"rollout status --timeout=120s {one}")


def use_up_addresses(undo, node):
    prefix = kubectl(f"get node {node} -o jsonpath={{.spec.podCIDR}}").rpartition(".")[0]
    fill = f"for n in $(seq 2 254); do [ -e {prefix}.$n ] || echo leaked >{prefix}.$n; done"
    folder = "/var/lib/cni/networks/bridge"
    run_on(undo, node, f"mkdir -p {folder} && cd {folder} && {fill}", f"grep -rl leaked {folder} | xargs -r rm")


def wait_for_event(pod, text):
    eventually(lambda: text in kubectl(f"get events --field-selector involvedObject.name={pod}"), f"{pod}: {text}")


def temporary_objects():
    return kubectl("get pods,jobs,serviceaccounts --all-namespaces --selector kubeadm.ha/temporary -o name").split()
