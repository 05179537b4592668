# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of the data of etcd's members, on control planes and on etcd hosts."""

from __future__ import annotations

import base64
import json
import shlex

from support import api, eventually, host

MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
PROTECTION = "--initial-cluster-state=existing"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
# etcd maps its database into memory, so a running member reads what another process writes there.
_REPLACE = """
import mmap, sys
with open("/var/lib/etcd/member/snap/db", "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
    while (place := data.find(sys.argv[1].encode())) >= 0:
        data[place : place + len(sys.argv[2])] = sys.argv[2].encode()
"""


def call(name, method, **body):
    """Call the JSON gateway of this host's member. Without an answer, the result is empty."""
    pki = "/etc/kubernetes/pki/etcd"
    client = f"--cert {pki}/healthcheck-client.crt --key {pki}/healthcheck-client.key --cacert {pki}/ca.crt"
    done = host(name).run(f"curl -sf -m 5 {client} -d %s https://127.0.0.1:2379/v3/{method}", json.dumps(body))
    return json.loads(done.stdout or "{}")


def lead(name, members):
    own = call(name, "maintenance/status")["header"]["member_id"]
    for other in members:
        call(other, "maintenance/transfer-leadership", targetID=own)
    eventually(lambda: call(name, "maintenance/status").get("leader") == own, f"{name} leads etcd")


def store(config_map, value):
    api().create(CONFIG_MAPS, {"metadata": {"name": config_map}, "data": {"value": value}})


def stored(name, config_map):
    """What this host's member has for a ConfigMap."""
    key = base64.b64encode(f"/registry/configmaps/default/{config_map}".encode()).decode()
    return b"".join(base64.b64decode(one["value"]) for one in call(name, "kv/range", key=key).get("kvs", ()))


def corrupt(name, config_map):
    """Store a ConfigMap with the value `value-of-all`, of which this member then has `value-of-one`."""
    store(config_map, f"{config_map}-value-of-all")

    def differs():
        arguments = (_REPLACE, f"{config_map}-value-of-all", f"{config_map}-value-of-one")
        host(name).check_output(f"python3 -c {shlex.join(arguments)}")
        return b"value-of-one" in stored(name, config_map)

    eventually(differs, f"{name} has another value")


def pid(name):
    return host(name).run("pgrep -x etcd").stdout.strip()


def is_protected(name):
    return PROTECTION in host(name).file(MANIFEST).content_string


def unprotect(name):
    """Give the member the manifest of a first member, as in a cluster of release 1.2."""
    before = pid(name)
    changed = f"sed 's/{PROTECTION}/--initial-cluster-state=new/' {MANIFEST}"
    host(name).check_output(f"{changed} >/etc/kubernetes/new && mv /etc/kubernetes/new {MANIFEST}")
    # Before it starts a changed pod, the kubelet would wait for an API server that has no etcd.
    host(name).check_output(f"pkill -KILL -x kube-apiserver; kill -KILL {before}; systemctl restart kubelet")

    def runs_without_flag():
        command = host(name).run("pgrep -ax etcd").stdout
        return command and PROTECTION not in command and call(name, "kv/range", key="AA==")

    eventually(runs_without_flag, f"{name} runs without the flag")


def lose_data(name):
    host(name).check_output("pid=$(pgrep -x etcd); kill -STOP $pid; rm -rf /var/lib/etcd/member; kill -KILL $pid")


def has_refused_to_start(name):
    return host(name).run("grep -rqs 'cannot fetch cluster info' /var/log/pods/kube-system_etcd-*").rc == 0


def kept_copies(name):
    return host(name).run("ls -d /var/lib/etcd-before-* /var/lib/etcd/before-*").stdout.split()
