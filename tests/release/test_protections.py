# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of release 1.2.0 with an etcd host gets the timers without a restart, and a key from its next upgrade."""

import json
import re
import subprocess

import pytest
from aging import age_etcd, days_left_for_etcd, fire_timers
from release import upgrade_arguments
from release_tools import BEFORE_2_0, ROOT, run
from restores import Cluster
from support import findings, host, lab, succeed

pytestmark = pytest.mark.state("empty", older=True)

RELEASE = "274e6fe8"
GROUPS = {"control_plane": ["cp1", "cp3"], "etcd": ["etcd1"]}
HOSTS = ("etcd1", "cp1", "cp3")
USER_BACKUP = "0 3 * * * root etcdctl snapshot save /srv/etcd.db"
ETCD = "cd /etc/kubernetes/pki/etcd && curl -sSf --cacert ca.crt --cert server.crt --key server.key"


@pytest.fixture(scope="session")
def tools():
    """This file builds no release."""


@pytest.fixture(scope="module")
def cluster(lab_of_the_file, tmp_path_factory):
    collections = tmp_path_factory.mktemp("earlier")
    (folder := collections / "ansible_collections/kubeadm/ha").mkdir(parents=True)
    archive = subprocess.run(["git", "archive", RELEASE], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    lab("up", *HOSTS)
    cluster = Cluster(tmp_path_factory.mktemp("cluster"), GROUPS, cluster_control_plane_schedulable=True)
    cluster.variables |= {"cluster_etcd_topology": "external", "cluster_etcd_local": "{{ lab_etcd }}"}
    alone = {"ANSIBLE_COLLECTIONS_PATH": str(collections), "PYTHONPATH": "", "ANSIBLE_PIPELINING": "true"}
    arguments = ("-i", str(cluster.inventory()), "-e", json.dumps(BEFORE_2_0))
    run(collections, "ansible-playbook", "kubeadm.ha.site", *arguments, **alone)
    cluster.write("before")
    return cluster


def containers():
    return {name: {*host(name).check_output("crictl ps --quiet").split()} for name in HOSTS}


def is_encrypted():
    """Whether etcd has the Secret ``before`` with the prefix of an encrypted value."""
    request = r"""{\"key\": \"$(printf /registry/secrets/default/before | base64)\"}"""
    answer = host("etcd1").check_output(f'{ETCD} -d "{request}" https://127.0.0.1:2379/v3/kv/range')
    return re.search(r'"value":"(\w{8})', answer)[1] == "azhzOmVu"  # k8s:en


def test_site_brings_the_timer_and_restarts_nothing(cluster):
    running = containers()
    assert "upgrade.yml encrypts them" in succeed(cluster.run("site")).output
    assert all(running[name] <= after for name, after in containers().items())
    assert all(host(name).service("kubeadm-ha-certificates.timer").is_running for name in HOSTS)
    assert not is_encrypted()


def test_user_with_own_backups_has_to_choose_before_an_upgrade(cluster):
    host("etcd1").check_output("mkdir -p /etc/cron.d && echo %s >/etc/cron.d/etcd", USER_BACKUP)
    refused = cluster.run("upgrade", *upgrade_arguments())
    host("etcd1").check_output("rm /etc/cron.d/etcd")
    assert refused.changes == set()
    assert re.search(r"cluster_encryption: .*/etc/cron.d/etcd.*\[ChoiceNeeded]", refused.output)


@pytest.fixture(scope="module")
def upgrade(cluster):
    return succeed(cluster.run("upgrade", *upgrade_arguments()))


def test_upgrade_encrypts_the_secrets(cluster, upgrade):
    assert "brings the encryption of Secrets in etcd" in upgrade.output
    assert is_encrypted()
    assert cluster.has("before")


def test_timers_renew_the_certificates_of_etcd(cluster, upgrade):
    age_etcd(20, HOSTS)
    assert fire_timers(HOSTS) == dict.fromkeys(HOSTS, "")
    assert min(map(days_left_for_etcd, HOSTS)) > 360


def test_site_and_health_accept_the_key_and_the_certificates(cluster, upgrade):
    assert succeed(cluster.run("site", *upgrade_arguments())).changes == set()
    codes = findings(cluster.run("health", *upgrade_arguments()))
    assert not {code for code in codes if code.startswith(("Encryption", "Certificate", "ChangedByHand"))}


def test_rollback_restores_the_snapshot_from_before_the_encryption(cluster, upgrade):
    cluster.write("later")
    command = re.findall(r"ansible-playbook kubeadm.ha.recover .*", upgrade.output)[0]
    succeed(cluster.run("recover", **dict(re.findall(r"-e (\w+)=(\S+)", command))))
    assert (cluster.has("before"), cluster.has("later"), is_encrypted()) == (True, False, True)
