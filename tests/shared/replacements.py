# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of replace.yml share."""

import re

import yaml
from support import ROOT, findings, host, succeed

MARK = "/root/installed-before"


def reinstalling_hook(folder, fails_after="", imitations=(), archives=()):
    """Write a hook that gives a host of the lab an empty disk, these imitations and these images. Return its path."""
    lab, name = f"{ROOT}/tests/lab/lab", "{{ inventory_hostname }}"
    commands = [f"{lab} reinstall {name}", *(f"{lab} imitate {kind} {name}" for kind in imitations)]
    commands += [f"{lab} ssh {name} ctr --namespace k8s.io images import - <{archive}" for archive in archives]
    tasks = [
        {
            "name": "Reinstall",
            "ansible.builtin.shell": " && ".join(commands),
            "delegate_to": "localhost",
            "become": False,
        },
        {"name": "Fail", "ansible.builtin.fail": None, "when": f"inventory_hostname == '{fails_after}'"},
    ]
    path = folder / "reinstall.yml"
    path.write_text(yaml.safe_dump(tasks))
    return str(path)


def mark(names):
    """Leave a file on these hosts that a new system lacks."""
    for name in names:
        host(name).check_output(f"touch {MARK}")


def marked(names):
    return [name for name in names if host(name).file(MARK).exists]


def registers_with(name):
    """Return the taints that a node has from its first moment, so that no other pod comes before them."""
    flags = host(name).file("/var/lib/kubelet/kubeadm-flags.env").content_string
    return "".join(re.findall(r'--register-with-taints=([^ "]+)', flags))


def expect_settled(cluster, warnings=()):
    """The cluster works, and site.yml has nothing left to do."""
    cluster.expect_new_pods()
    report = succeed(cluster.run("health"))
    assert findings(report) <= {*warnings}, report.output
    again = succeed(cluster.run("site"))
    assert again.changes == set(), again.output
    assert "prepares it again" not in again.output
