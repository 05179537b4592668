# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the end-to-end tests: lab hosts, playbook runs, and the cluster's API."""

from __future__ import annotations

import contextlib
import functools
import importlib.metadata
import json
import os
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from unittest import mock

import exercised
import testinfra
import yaml
from ansible.utils.vars import merge_hash
from canary import Canary
from kubelab import readiness, settings
from kubelab.lab import Lab
from results import validated

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

ROOT = Path(__file__).resolve().parents[2]
STATE = ROOT / ".lab"
INVENTORY = STATE / "inventory"
"""`lab up` writes it for the default hosts."""
JOBS = "extensions/patterns/kubernetes_cluster/playbooks"  # of the job templates for AWX
KUBECONFIG = STATE / "kubeconfig"

CANARY = Canary(STATE)
"""Keeps the output of all runs of a test file, and searches it for secrets."""

INVENTORIES: list[Path] = []
"""The inventories of these runs. After a failure, the health report uses the last one."""

CONTROL_PLANES = ("cp1", "cp2", "cp3")
WORKERS = ("w1", "w2")
NODES = (*CONTROL_PLANES, *WORKERS)
HOSTS = (*NODES, "lb1", "lb2")

WARNINGS_OF_THE_MACHINE = {"BackupLocal", "DiskSpace", "ProbeRepeated"}
"""All hosts share this machine's disk and processors. So a healthy API server can miss a probe's first second.

No backup leaves this machine either. tests/restore/test_local_backups.py asserts that warning.
"""

_RECAP = re.compile(r"^(\S+)\s+: ok=(\d+)\s+changed=(\d+)\s+unreachable=(\d+)\s+failed=(\d+)", re.MULTILINE)


def lab(*argv: str) -> str:
    """Run the lab's command and return its output."""
    done = subprocess.run([ROOT / "tests/lab/lab", *argv], capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"lab {' '.join(argv)}: {done.stdout}{done.stderr}"
    return done.stdout


@functools.cache
def host(name: str) -> testinfra.host.Host:
    """A lab host, as testinfra reaches it over SSH."""
    return testinfra.get_host(f"ssh://{name}", ssh_config=str(STATE / "ssh_config"))


def import_images(names: Collection[str], archives: Collection[Path]) -> None:
    """Give these hosts the images in archives from `docker save`."""
    for name in names:
        argv = ["ssh", "-F", STATE / "ssh_config", name, "ctr --namespace k8s.io images import -"]
        for archive in archives:
            with archive.open("rb") as stream:
                subprocess.run(argv, stdin=stream, capture_output=True, check=True)


@dataclass(frozen=True)
class Run:
    """One finished run of ansible-playbook.

    Attributes:
        code: the exit code.
        output: the printed text.
        tasks: the result of each task on each host; see callbacks/record.py.
    """

    code: int
    output: str
    tasks: list[dict[str, Any]]

    @property
    def changed(self) -> dict[str, int]:
        """The number of changed tasks by host."""
        return {name: int(changed) for name, _ok, changed, _unreachable, _failed in _RECAP.findall(self.output)}

    @property
    def changes(self) -> set[tuple[str, str]]:
        """Changed tasks: the host that ran the task (the delegate, if delegated), and the task's name."""
        return {(line["on"], line["task"]) for line in self.tasks if line["changed"]}

    @property
    def subjects(self) -> set[tuple[str, str]]:
        """Changed subjects, from the diffs: the host, and the file, setting, object or command."""
        return {(line["on"], subject) for line in self.tasks if line["changed"] for subject in line["subjects"]}

    @property
    def plays(self) -> list[str]:
        """The names of the plays in which a task has run, in their order."""
        return list(dict.fromkeys(line["play"] for line in self.tasks))

    @property
    def result(self):
        """The last ``operation_result``, or empty."""
        statistics = (line["result"].get("ansible_stats", {}).get("data", {}) for line in reversed(self.tasks))
        return next((validated(one["operation_result"]) for one in statistics if "operation_result" in one), {})

    @property
    def failures(self) -> list[str]:
        """Failed tasks: host, name of the task, and message."""
        failed = (line for line in self.tasks if line["outcome"] != "ok")
        return [f"{line['on']}: {line['task']}: {line['result'].get('msg')}" for line in failed]

    @property
    def contacted(self) -> set[str]:
        """Hosts that Ansible contacted or tried to contact."""
        without_connection = ("ansible.builtin.set_fact", "ansible.builtin.include_role")
        found = {line["on"] for line in self.tasks if line["module"] not in without_connection}
        delegated = {name for name in found if "{{" in name}  # to each item of a loop
        items = [each["item"] for line in self.tasks if line["on"] in delegated for each in line["result"]["results"]]
        found |= {item["host"] if isinstance(item, dict) else item for item in items}
        return found - delegated - {"localhost"}


def playbook(
    *argv: str,
    inventory: Path = INVENTORY,
    book: str = "site.yml",
    env: dict[str, str] | None = None,
    log: Path = STATE / "logs" / "e2e-playbook.log",
    searched: bool = True,
    seconds: float = 900.0,
) -> Run:
    """Run a playbook from the clone. Keep its output for the search for secrets.

    Args:
        argv: more arguments for ansible-playbook.
        inventory: the inventory's path.
        book: the playbook's path below the clone, or its name in the collection.
        env: more environment variables.
        log: the file for the output.
        searched: whether the output and files of this run are kept for the search.
        seconds: the time limit of the run.
    """
    log.parent.mkdir(parents=True, exist_ok=True)
    INVENTORIES.append(inventory)
    with contextlib.ExitStack() as stack:
        record = stack.enter_context(tempfile.NamedTemporaryFile("r", prefix="record-", dir=log.parent))
        environment = {
            **ansible_environment(),
            "ANSIBLE_CALLBACK_PLUGINS": str(Path(__file__).parent / "callbacks"),
            "ANSIBLE_CALLBACKS_ENABLED": "record",
            "KUBEADM_HA_RECORD": record.name,  # one file for each run, because runs can overlap
            **(CANARY.environment() if searched else {}),
            **(env or {}),
        }
        if searched:
            stack.enter_context(CANARY.watching())
        done = subprocess.run(
            ["ansible-playbook", book, "-i", inventory, *argv],
            cwd=ROOT,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
            timeout=seconds,
        )
        recorded = record.read()
    log.write_text(done.stdout)
    run = Run(done.returncode, done.stdout, [json.loads(line) for line in recorded.splitlines()])
    exercised.record(run.tasks)
    if searched and run.code == 0 and run.changes and "--check" not in argv:
        exercised.RAN.add(Path(book).name)
    if searched:
        CANARY.keep(book, argv, run.code, run.output, recorded, changed=bool(run.changes))
    return run


def ansible_environment() -> dict[str, str]:
    """The environment for Ansible in this clone, without colours in the output."""
    return {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_FORCE_COLOR": "0"}


@dataclass(frozen=True)
class CheckModeRun:
    """A run in check mode, and the files of each host before it."""

    run: Run
    files: dict[str, dict[str, str]]


def listing(name: str) -> dict[str, str]:
    """Files in the folders that a build writes to: modification time and size, by path."""
    found = host(name).check_output("find /etc /opt /usr/local /var/lib/kubelet -type f -printf '%p %T@ %s\\n'")
    return dict(line.split(" ", 1) for line in found.splitlines())


def executions(names: Collection[str], run: Callable[[], object]) -> dict[str, int]:
    """How many modules a run of a playbook executes on each of these hosts."""
    before = {name: _sessions(name) for name in names}
    with tempfile.TemporaryDirectory() as folder:
        # The sessions for the lease run no module.
        ssh, leases = Path(folder, "ssh"), Path(folder, "leases")
        leases.touch()
        ssh.write_text(
            f'#!/bin/bash\n[[ $* != *kubeadm.ha.lease* ]] || echo "${{@: -2:1}}" >>{leases}\nexec ssh "$@"\n'
        )
        ssh.chmod(0o700)
        with mock.patch.dict(os.environ, ANSIBLE_SSH_EXECUTABLE=str(ssh)):
            run()
        before = {name: count + leases.read_text().split().count(name) for name, count in before.items()}
    # One session reads the journal. In another one, Ansible looks for Python; version 2.18 needs two for this.
    others = 3 if importlib.metadata.version("ansible-core").startswith("2.18.") else 2
    return {name: _sessions(name) - count - others for name, count in before.items()}


def _sessions(name: str) -> int:
    """The number of SSH sessions on a host since its boot, with the one that counts them."""
    return int(host(name).check_output("journalctl -t sshd --no-pager | grep -c 'Starting session'"))


def succeed(run: Run) -> Run:
    """Assert that the run succeeded, and return it. The causes come first, because CI cuts a long message."""
    reported = re.findall(r"^ *(?:Error|Unknown|Warning): .*", run.output, re.MULTILINE)
    assert run.code == 0, "\n".join([*run.failures, *dict.fromkeys(reported), run.output[-6000:]])
    return run


def needs_attention(run: Run) -> Run:
    """Assert that the run has reached its end, and has failed there because of the errors that it leaves."""
    assert run.code != 0 and "[NeedsAttention]" in run.failures[-1], run.output[-6000:]
    assert run.result["errors"]
    return run


def findings(run: Run) -> set[str]:
    """The codes in the output of health.yml, without the warnings that are about this machine."""
    assert "Health of cluster" in run.output, run.output
    # A line that begins with <HOST> traces the connection. It also has the answer of a module that is then repeated.
    shown = re.sub(r"(?m)^<.*", "", run.output)
    return {*re.findall(r" \[(\w+)]\. ", shown)} - WARNINGS_OF_THE_MACHINE


def shuffled(folder: Path, inventory: Path = INVENTORY) -> Path:
    """Write a lab inventory with groups and hosts in reverse order. Return its folder."""

    def reverse(everything: dict[str, Any]) -> None:
        groups = everything["children"]
        everything["children"] = {
            name: {"hosts": dict(reversed(list(groups[name]["hosts"].items())))} for name in reversed(list(groups))
        }

    return rewritten(folder, reverse, inventory)


def extended(folder: Path, inventory: Path = INVENTORY, **more: list[str]) -> Path:
    """Write a lab inventory with more hosts in some groups. Return its folder."""

    def extend(everything: dict[str, Any]) -> None:
        for group, names in more.items():
            everything["children"][group]["hosts"].update(dict.fromkeys(names))

    return rewritten(folder, extend, inventory)


def two_nodes(folder, control_plane, worker, *, own=None, inventory=INVENTORY, **more):
    """Write an inventory without load balancers. ``own`` has variables by host, and ``more`` those of all hosts."""

    def reduce(everything):
        everything.setdefault("vars", {}).update(
            cluster_control_plane_endpoint=f"{settings.HOSTS[control_plane].address}:6443",
            cluster_virtual_ip="",
            cluster_kubeconfig_path=str(folder / "kubeconfig"),
        )
        everything["vars"].update(more)
        groups = {"control_plane": control_plane, "workers": worker}
        everything["children"] = {group: {"hosts": {name: (own or {}).get(name)}} for group, name in groups.items()}

    return rewritten(folder, reduce, inventory)


@contextlib.contextmanager
def served(folder, port=0):
    """The URL at which the lab's hosts can download the files of a folder."""
    handler = functools.partial(SimpleHTTPRequestHandler, directory=folder)
    with ThreadingHTTPServer((settings.CONTROLLER_ADDRESS, port), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://{settings.CONTROLLER_ADDRESS}:{server.server_port}"
        finally:
            server.shutdown()


def rewritten(folder: Path, change: Callable[[dict[str, Any]], object], inventory: Path = INVENTORY) -> Path:
    """Write a changed copy of a lab inventory. Return its folder.

    Args:
        folder: the folder for the copy.
        change: changes the group ``all``. Its ``cluster_*`` variables override those of the lab.
        inventory: the folder to copy.
    """
    hosts = yaml.safe_load((inventory / "hosts.yml").read_text())
    change(hosts["all"])
    hosts["all"]["vars"]["ansible_ssh_common_args"] = f"-F {STATE / 'ssh_config'}"
    (folder / "hosts.yml").write_text(yaml.safe_dump(hosts, sort_keys=False))
    (folder / "group_vars" / "all").mkdir(parents=True, exist_ok=True)
    overrides = {name: value for name, value in hosts["all"]["vars"].items() if name.startswith("cluster_")}
    merged = {**variables(inventory), "cluster_kubeconfig_path": str(KUBECONFIG), **overrides}
    (folder / "group_vars" / "all" / "all.yml").write_text(yaml.safe_dump(merged))
    return folder


def variables(inventory: Path) -> dict[str, Any]:
    """Variables of the group ``all``, with those that `lab up` adds for the Kubernetes version."""
    files = [*STATE.glob("kubernetes.yml"), *sorted((inventory / "group_vars" / "all").glob("*.yml"))]
    return {name: value for path in files for name, value in yaml.safe_load(path.read_text()).items()}


def beside_the_lab(**given: dict[str, Any]) -> dict[str, Any]:
    """These variables with the lab's own settings in them. A run would otherwise remove those."""
    of_lab = variables(INVENTORY)
    # The inventory has a template there, into which nothing can be merged.
    of_lab["cluster_configuration"]["etcd"] = {"local": of_lab["lab_etcd"]} if of_lab.get("lab_etcd") else {}
    return {name: merge_hash(of_lab.get(name, {}), value) for name, value in given.items()}


def api(timeout: float = 5.0) -> KubeApi:
    """A client that uses the kubeconfig from the build."""
    return KubeApi(kubeconfig.parse(KUBECONFIG.read_text()), timeout)


def cluster_id() -> str:
    """The ID of the cluster in the kubeconfig."""
    return pki.cluster_id(x509.parse(kubeconfig.parse(KUBECONFIG.read_text()).ca).public_key_hash)


def destroy_member(name: str, data: str = "/var/lib/etcd/member") -> None:
    """Delete a member's data and manifest. With its manifest, the member would start again without data and vote."""
    manifest = "/etc/kubernetes/manifests/etcd.yaml"
    host(name).check_output(f"rm {manifest} && pkill -KILL -x etcd && rm -rf {data}")


def answers() -> bool:
    """Whether the API answers a read that needs etcd's quorum."""
    try:
        api().get("/api/v1/namespaces/default")
        return True
    except RequestFailed:
        return False


def wait_until_ready(kubeconfig: Path = KUBECONFIG) -> None:
    """Wait until the API, all nodes, both leaders and all pods of kube-system are ready. No playbook runs."""
    readiness.wait(Lab(), kubeconfig)


def node_is_ready(name: str) -> bool:
    status = api().get(f"/api/v1/nodes/{name}")["status"]
    return any(entry["type"] == "Ready" and entry["status"] == "True" for entry in status["conditions"])


def lease_holder(component: str) -> str:
    """The host with the leading instance of a control plane component."""
    lease = api().get(f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{component}")
    return lease["spec"]["holderIdentity"].split("_")[0]


def eventually(condition: Callable[[], bool], what: str, seconds: float = 120.0) -> None:
    """Wait until a condition is true. Fail after the time limit."""
    deadline = time.monotonic() + seconds
    last: Exception | None = None
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except RequestFailed as error:
            last = error
        time.sleep(0.5)
    raise AssertionError(f"not within {seconds:.0f} s: {what} ({last})")
