# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates are installed on all hosts, and only a host that needs it is drained and rebooted."""

import pytest
from support import host, playbook, succeed

pytestmark = pytest.mark.state("stacked")

BUILD = """set -e; source=$(mktemp -d); chmod 755 $source
mkdir -p $source/DEBIAN $source/opt /srv/apt/dists/{suite}/main
printf 'Package: {name}\\nVersion: {version}\\nArchitecture: all\\nDescription: none\\n' > $source/DEBIAN/control
printf '#!/bin/sh\\n{script}\\n' > $source/DEBIAN/postinst; chmod 755 $source/DEBIAN/postinst
cp /bin/sleep $source/opt/{name}
cd /srv/apt; file={name}_{version}.deb; dpkg-deb --build $source $file
index=dists/{suite}/main/binary-$(dpkg --print-architecture); mkdir -p $index
(cat $source/DEBIAN/control; echo Filename: $file; stat -c 'Size: %s' $file
 echo SHA256: $(sha256sum < $file | cut -c -64); echo) >> $index/Packages
echo 'deb [trusted=yes] file:/srv/apt {suite} main' > /etc/apt/sources.list.d/{suite}.list
"""
SERVICE = "[Service]\\nExecStart=/opt/daemon infinity\\n[Install]\\nWantedBy=multi-user.target\\n"


@pytest.fixture(scope="module", autouse=True)
def only_own_repositories():
    for name in ("cp3", "w1", "w2", "lb1"):
        host(name).check_output("rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*")


def publish(machine, name, version, suite="demo", script=""):
    host(machine).check_output(BUILD.format(name=name, version=version, suite=suite, script=script))


def outdated(machine, name, **newer):
    publish(machine, name, 1)
    host(machine).check_output(f"dpkg -i /srv/apt/{name}_1.deb && touch /run/not-rebooted")
    publish(machine, name, 2, **newer)


def update(limit, *arguments, variable="reboot_update"):
    return playbook("--limit", limit, "-e", f"{variable}=true", *arguments, book="playbooks/reboot.yml")


def steps(run):
    return {step["subject"]: step["action"] for step in run.result["steps"]}


def has_rebooted(machine):
    return not host(machine).file("/run/not-rebooted").exists


def test_only_the_host_with_an_updated_service_reboots():
    for machine in ("cp3", "w1", "lb1"):
        outdated(machine, "tool")
    outdated("w2", "daemon")
    host("w2").check_output(f"printf '{SERVICE}' > /etc/systemd/system/daemon.service && systemctl enable --now daemon")

    preview = succeed(update("cp3,w1,w2,lb1", "--check"))
    assert steps(preview) == {"w2": "update daemon, and reboot", **dict.fromkeys(("cp3", "w1", "lb1"), "update tool")}
    succeed(update("cp3,w1,w2,lb1", "-e", f"cluster_approved_plan={preview.result['digest']}"))

    assert [machine for machine in ("cp3", "w1", "w2", "lb1") if has_rebooted(machine)] == ["w2"]
    assert {host(machine).package("tool").version for machine in ("cp3", "w1", "lb1")} == {"2"}
    assert host("w2").package("daemon").version == "2"


def test_security_updates_need_a_suite_for_security():
    run = update("w1", variable="reboot_security_update")
    assert [(error["host"], error["code"]) for error in run.result["errors"]] == [("w1", "NoSecurityUpdates")]


def test_security_fix_is_found_below_a_newer_version():
    outdated("w1", "harmless")
    outdated("w1", "vulnerable", suite="demo-security")
    publish("w1", "vulnerable", 3)
    preview = succeed(update("w1", "--check", variable="reboot_security_update"))
    assert steps(preview) == {"w1": "update vulnerable"}
    succeed(update("w1", variable="reboot_security_update"))
    assert [host("w1").package(name).version for name in ("harmless", "vulnerable")] == ["1", "3"]


def test_failed_update_spares_the_next_host_and_is_completed_later():
    outdated("cp3", "picky", script="test -e /srv/allowed")
    assert update("cp3,w1").result["outcome"] == "failed"
    assert host("w1").package("harmless").version == "1"

    host("cp3").check_output("touch /srv/allowed")
    succeed(update("cp3,w1"))
    assert host("cp3").check_output("dpkg --audit") == ""
    assert host("w1").package("harmless").version == "2"


def test_reboot_that_the_plan_could_not_know_is_left_to_the_next_run():
    outdated("w1", "driver", script="touch /run/reboot-required")
    run = update("w1")
    assert [(error["host"], error["code"]) for error in run.result["errors"]] == [("w1", "RebootDue")]
    assert (run.result["status"], has_rebooted("w1")) == ("incomplete", False)
    succeed(update("w1"))
    assert has_rebooted("w1")
