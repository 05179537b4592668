# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of reboots refuses what a boot would lose, and its preview sees what the run sees.

The playbook reboot.yml uses the module next_boot.
"""

import contextlib
import re

import pytest
from support import api, eventually, host, lab, node_is_ready, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import describe_node

pytestmark = pytest.mark.state("stacked")

FORCED = ("-e", "reboot_force=true")
MOUNT_BY_HAND = "cp -a {0} /srv/disk && mount --bind /srv/disk {0}"
UNMOUNT = "umount {0} && rm -r /srv/disk"
FSTAB_LINE = "echo '{0}' >> /etc/fstab"
RESTORE_FSTAB = "sed -i '$d' /etc/fstab"
PACKAGE = """set -e; mkdir -p /srv/demo/source/DEBIAN; cd /srv/demo
printf 'Package: demo\\nVersion: {0}\\nArchitecture: all\\nDescription: none\\n' > source/DEBIAN/control
dpkg-deb --build source demo.deb
(cat source/DEBIAN/control; echo Filename: ./demo.deb; stat -c 'Size: %s' demo.deb
 echo SHA256: $(sha256sum < demo.deb | cut -c -64)) > Packages
"""


def reboot(*arguments):
    return playbook(*arguments, book="playbooks/reboot.yml")


def messages(run):
    """Return the host, the subject and the code of each message about the next boot."""
    pattern = r"(?m)^ *(?:Error: |Warning: )?(\w+): ([^:\n]+): found .* \[(\w+AtBoot|ChangedHost|KernelModule)\]"
    return set(re.findall(pattern, run.output))


@contextlib.contextmanager
def changed(*changes):
    """Each change is a host, a command, and the command that undoes it."""
    with contextlib.ExitStack() as stack:
        for name, command, undo in changes:
            host(name).check_output(command)
            stack.callback(host(name).check_output, undo)
        yield


def test_sound_hosts_have_no_message():
    keys = "/etc/kubernetes/pki"
    with changed(
        ("w1", MOUNT_BY_HAND.format(keys), UNMOUNT.format(keys)),
        ("w1", FSTAB_LINE.format(f"/srv/disk {keys} none bind"), RESTORE_FSTAB),
        ("w2", FSTAB_LINE.format("LABEL=gone /srv/old ext4 nofail"), RESTORE_FSTAB),
        ("w2", "mount -t tmpfs unrelated /mnt", "umount /mnt"),
    ):
        run = succeed(reboot("--check", *FORCED))
    assert messages(run) == set()


def test_what_the_boot_would_lose_is_refused_before_any_change():
    address = describe_node(api().get("/api/v1/nodes/w2"))["address"]
    with changed(
        ("cp1", MOUNT_BY_HAND.format("/var/lib/etcd"), UNMOUNT.format("/var/lib/etcd")),
        ("cp2", FSTAB_LINE.format("/srv /etc/kubernetes none bind"), RESTORE_FSTAB),
        ("cp3", FSTAB_LINE.format("LABEL=gone /srv/old ext4 defaults"), RESTORE_FSTAB),
        ("w1", MOUNT_BY_HAND.format("/etc/kubernetes/pki"), UNMOUNT.format("/etc/kubernetes/pki")),
        ("w1", "systemctl disable ssh", "systemctl enable ssh"),
        (
            "w2",
            "sed -i.before /address/d /etc/lab-network; mv /etc/lab-network.before /root/",
            "mv /root/lab-network.before /etc/lab-network",
        ),
        ("lb1", "systemctl disable lab-network", "systemctl enable lab-network"),
    ):
        run = reboot(*FORCED)
    assert run.code != 0
    assert not run.changes
    assert messages(run) == {
        ("cp1", "/var/lib/etcd", "MountAtBoot"),
        ("cp2", "/etc/kubernetes", "MountAtBoot"),
        ("cp3", "/etc/fstab", "MountAtBoot"),
        ("w1", "/etc/kubernetes/pki", "MountAtBoot"),
        ("w1", "ssh.service", "ChangedHost"),
        ("w2", address, "AddressAtBoot"),
        ("lb1", "lab-network.service", "ChangedHost"),
    }, run.output[-6000:]


def test_kubelet_on_a_disk_that_was_mounted_by_hand_is_refused():
    folder = host("w1").check_output("dirname $(readlink /proc/$(pidof kubelet)/exe)")
    with changed(("w1", MOUNT_BY_HAND.format(folder), f"umount --lazy {folder} && rm -r /srv/disk")):
        run = reboot("--check", *FORCED, "--limit", "w1")
    assert run.code != 0
    assert messages(run) == {("w1", folder, "MountAtBoot")}, run.output[-6000:]


def test_volume_of_a_pod_on_a_disk_that_was_mounted_by_hand_is_refused():
    pods = "/api/v1/namespaces/kube-system/pods"
    image = api().get(f"{pods}/etcd-cp1")["spec"]["containers"][0]["image"]
    container = {"name": "etcd", "image": image, "command": ["etcd", "--data-dir=/data"]}
    spec = {
        "nodeName": "cp2",
        "containers": [{**container, "volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
        "volumes": [{"name": "data", "hostPath": {"path": "/mnt/database", "type": "DirectoryOrCreate"}}],
    }
    with changed(("cp2", "mkdir /srv/disk && mount --bind /srv/disk /mnt", "umount --lazy /mnt && rm -r /srv/disk")):
        api().create(pods, {"metadata": {"name": "database"}, "spec": spec})
        eventually(lambda: host("cp2").file("/mnt/database/member/wal").exists, "the pod writes to its volume")
        run = reboot("--check", *FORCED, "--limit", "cp2")
        api().delete(f"{pods}/database")
        eventually(lambda: api().find(f"{pods}/database") is None, "the pod is gone")
    assert messages(run) == {("cp2", "/mnt", "MountAtBoot")}, run.output[-6000:]


def test_preview_finds_the_updates_that_the_run_installs():
    source = "/etc/apt/sources.list.d/demo.list"
    worker, lists = host("w1"), "ls -l --full-time /var/lib/apt/lists"
    worker.check_output(PACKAGE.format(1) + "dpkg -i demo.deb\n" + PACKAGE.format(2))
    with changed(("w1", f"echo 'deb [trusted=yes] file:/srv/demo ./' > {source}", f"rm {source}; dpkg -P demo")):
        before = worker.check_output(lists)
        preview = succeed(reboot("--check", "--limit", "w1", "-e", "reboot_update=true"))
        assert worker.check_output(lists) == before
        approval = f"cluster_approved_plan={preview.result['digest']}"
        succeed(reboot("--limit", "w1", "-e", "reboot_update=true", "-e", approval))
        assert worker.package("demo").version == "2"
    assert [(step["subject"], step["action"]) for step in preview.result["steps"]] == [("w1", "update demo")]


def test_mount_unit_passes_only_while_it_is_enabled():
    keys, unit = "/etc/kubernetes/pki", "etc-kubernetes-pki.mount"
    text = f"[Mount]\\nWhat=/srv/disk\\nWhere={keys}\\nOptions=bind\\n[Install]\\nWantedBy=local-fs.target\\n"
    install = f"cp -a {keys} /srv/disk && printf '{text}' > /etc/systemd/system/{unit} && systemctl enable --now {unit}"
    with changed(("w2", install, f"rm /etc/systemd/system/{unit} && {UNMOUNT.format(keys)}")):
        assert messages(succeed(reboot(*FORCED, "--limit", "w2"))) == set()
        assert host("w2").mount_point(keys).exists
        host("w2").check_output(f"systemctl disable {unit}")
        assert messages(reboot("--check", *FORCED, "--limit", "w2")) == {("w2", keys, "MountAtBoot")}


def test_host_that_stays_off_ends_the_run_with_advice():
    folder = "/run/systemd/system/systemd-reboot.service.d"
    setting = "[Unit]\\nSuccessAction=poweroff-force\\n"
    host("w1").check_output(f"mkdir {folder} && printf '{setting}' > {folder}/off.conf && systemctl daemon-reload")
    host("w2").check_output("touch /run/not-rebooted")
    run = reboot(*FORCED, "--limit", "w1,w2", "-e", "reboot_timeout_seconds=15")
    lab("power-on", "w1")
    assert run.code != 0
    assert "[HostNotBack]" in run.failures[-1], run.output[-6000:]
    assert host("w2").file("/run/not-rebooted").exists

    succeed(reboot("--limit", "w1,w2"))
    assert node_is_ready("w1")
