# SPDX-License-Identifier: GPL-3.0-or-later
"""What a boot would lose is refused, and a sound host is not."""

import os
import subprocess

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._boot import addresses, kernel, mount_table, mounts, services
from ansible_collections.kubeadm.ha.plugins.module_utils._boot.data_folders import Folder
from ansible_collections.kubeadm.ha.plugins.module_utils._boot.mount_table import Entry, Mount
from ansible_collections.kubeadm.ha.plugins.module_utils._boot.units import LastBoot

BOOT = LastBoot(began=10, ended=30)
ETCD = "/var/lib/etcd"
DISK = Mount(ETCD, "/dev/vdb", "ext4", "254:16")
ENTRY = Entry(ETCD, "/dev/null", "ext4")
SOUND, DOUBTFUL, LOST = None, False, True


def mounted(at, *, by_systemd=False):
    began = at - 1 if by_systemd else at
    return {"InactiveExitTimestampMonotonic": f"{began}000000", "ActiveEnterTimestampMonotonic": f"{at}000000"}


@pytest.mark.parametrize(
    ("present", "unit", "entry", "is_source", "verdict"),
    [
        pytest.param([], {}, None, False, SOUND, id="no mount"),
        pytest.param([DISK], mounted(12, by_systemd=True), ENTRY, True, SOUND, id="of fstab"),
        pytest.param([DISK], mounted(900), ENTRY, True, SOUND, id="by hand, and in fstab"),
        pytest.param([DISK], mounted(5), None, False, SOUND, id="from outside"),
        pytest.param([Mount(ETCD, "pool/etcd", "zfs", "0:50")], mounted(900), None, False, SOUND, id="ZFS"),
        pytest.param([DISK], mounted(20), None, False, DOUBTFUL, id="by a script at boot"),
        pytest.param([DISK], mounted(900), None, False, LOST, id="by hand"),
        pytest.param([DISK], mounted(12, by_systemd=True), None, False, LOST, id="removed from fstab"),
        pytest.param([DISK, DISK], mounted(5), None, False, LOST, id="over one from outside"),
        pytest.param([DISK], mounted(900), ENTRY, False, LOST, id="fstab has another disk"),
        pytest.param([], {}, ENTRY, False, LOST, id="the boot covers the data"),
        pytest.param([Mount(ETCD, "tmpfs", "tmpfs", "0:50")], mounted(900), ENTRY, True, LOST, id="in memory"),
    ],
)
def test_mount_of_a_data_folder(present, unit, entry, is_source, verdict):
    loss = mounts.judge(mounts.MountPoint(ETCD, Folder(ETCD), present, unit, entry, is_source), BOOT)
    assert (loss and loss.is_fatal) is verdict


def test_mounts_of_the_kubelet_itself_do_not_count():
    kubelet = Folder("/var/lib/kubelet", depth=1)
    assert all(map(kubelet.depends_on, ["/var", "/var/lib/kubelet", "/var/lib/kubelet/pods"]))
    assert not any(map(kubelet.depends_on, ["/var/lib/kube", "/var/lib/kubelet/pods/1/volumes/token"]))
    root, shared = (
        Mount("/", "/dev/vda", "ext4", "254:0"),
        Mount(kubelet.path, "/dev/vda", "ext4", "254:0", kubelet.path),
    )
    moved = Mount(ETCD, "/dev/vda", "ext4", "254:0", "/srv/etcd")
    assert mount_table.without_self_binds([shared, root, moved]) == [root, moved]


def test_real_findmnt_shows_a_missing_disk(tmp_path):
    (tmp_path / "fstab").write_text("UUID=gone /srv/my\\040disk/ ext4 defaults,nofail\n/swap none swap sw\n")

    def run(argv):
        done = subprocess.run([*argv, f"--tab-file={tmp_path}/fstab"], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    assert mount_table.fstab(run) == [Entry("/srv/my disk", "", "ext4", ["defaults", "nofail"])]


@pytest.mark.parametrize(
    ("flags", "settings", "added_at", "changed_at", "returns"),
    [
        pytest.param({"dynamic": True}, "", 900, 900, True, id="DHCP"),
        pytest.param({}, "addresses: [192.0.2.1/24]", 900, 900, True, id="in the settings"),
        pytest.param({}, "", 5, 0, True, id="from outside"),
        pytest.param({}, "", 20, 0, True, id="by a script at boot"),
        pytest.param({}, "", 900, 0, False, id="by hand"),
        pytest.param({}, "# Address=192.0.2.1/24\nAddress=192.0.2.11/24", 20, 900, False, id="other settings"),
    ],
)
def test_address(flags, settings, added_at, changed_at, returns):
    evidence = addresses.Evidence(frozenset(addresses.named_in(settings)), {"192.0.2.1": added_at}, changed_at)
    assert addresses.returns({"ifname": "eth0"}, {"local": "192.0.2.1", **flags}, evidence, BOOT) is returns


def test_ipv6_address_is_found_in_any_spelling():
    assert addresses.named_in("address1=2001:DB8:0:0::0A/64") == {"2001:db8::a"}


def test_only_services_that_the_node_needs_stop_a_reboot():
    def unit(name, state="disabled", **more):
        return {"Id": name, "ActiveState": "active", "UnitFileState": state, **more}

    loaded = [
        unit("ssh.service", TriggeredBy="ssh.socket"),
        unit("ssh.socket", "enabled"),
        unit("containerd.service", WantedBy="kubelet.service"),
        unit("wpa_supplicant.service", Type="dbus"),
        unit("NetworkManager.service", Type="dbus"),
        unit("chrony.service"),
    ]
    losses = services.judge(loaded, ["NetworkManager.service", "wpa_supplicant.service"])
    assert {loss.problem.subject: loss.is_fatal for loss in losses} == {
        "NetworkManager.service": True,
        "chrony.service": False,
    }


@pytest.mark.parametrize(
    ("lacking", "subjects"),
    [
        ("", []),
        ("lib/modules/999.1/br_netfilter", ["kernel 999.1"]),
        ("boot/initrd.img-999.1", ["kernel 999.1"]),
        ("etc/modules-load.d/kubeadm-ha.conf", ["kernel module br_netfilter"]),
    ],
)
def test_kernel_that_will_boot(tmp_path, lacking, subjects):
    running = os.uname().release
    names = [f"boot/{kind}-{release}" for kind in ("vmlinuz", "initrd.img") for release in (running, "999.1")]
    names += ["proc/modules", "etc/modules-load.d/kubeadm-ha.conf", "lib/modules/999.1/br_netfilter"]
    for path in (tmp_path / name for name in names if name != lacking):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("br_netfilter\n")

    def run(argv):
        release = argv[-3].removeprefix("--set-version=") if len(argv) > 2 else ""
        return int(not (tmp_path / "lib/modules" / release / argv[-1]).is_file()), "", ""

    assert [loss.problem.subject for loss in kernel.losses(run, f"{tmp_path}/")] == subjects
