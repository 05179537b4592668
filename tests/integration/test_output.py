# SPDX-License-Identifier: GPL-3.0-or-later
"""What the callback compact prints for the real playbooks, on hosts that answer from files."""

import re

import simulation
from support import playbook
from test_many_hosts import inventory

PLAN_AND_ASK = """
- import_playbook: kubeadm.ha.plan
- hosts: localhost
  gather_facts: false
  tasks:
    - debug: {msg: "Do you approve?"}
"""
FAILS_ON_ONE_HOST = """
- hosts: all
  gather_facts: false
  tasks:
    - fail: {msg: "The disk is full."}
      when: inventory_hostname == 'cp2'
    - debug: {msg: "The others go on."}
"""


def run(folder, *argv, book="playbooks/plan.yml", **environment):
    hosts, env = inventory(folder, 5), simulation.ENVIRONMENT | environment
    return playbook(*argv, inventory=hosts, book=str(book), env=env, log=folder / "log", searched=False)


def banners(done):
    return re.findall(r"(?m)^(\S.*?) \*{3,}$", done.output)


def test_plan_ends_with_its_warnings_and_its_digest(tmp_path):
    done = run(tmp_path)
    assert banners(done) == ["PLAY RECAP", "SUMMARY"]
    assert "[PodRoutes]" in done.output.partition("SUMMARY")[2]
    assert done.output.endswith(f"Digest of this plan: {done.result['digest']}\n")
    assert done.output.count(done.result["digest"]) == 1


def test_refusal_comes_last_and_once_and_times_come_on_request(tmp_path):
    done = run(tmp_path, "-e", "cluster_name='a b'", KUBEADM_HA_PHASE_TIMES="true")
    assert banners(done) == ["PLAY RECAP", "TIME PER PHASE", "SUMMARY"]
    assert "[InvalidVariable]" in done.output.splitlines()[-1]
    assert done.output.count("[InvalidVariable]") == 1


def test_digest_comes_before_the_next_play_of_the_user(tmp_path):
    (tmp_path / "own.yml").write_text(PLAN_AND_ASK)
    done = run(tmp_path, book=tmp_path / "own.yml")
    assert done.output.index(done.result["digest"]) < done.output.index("Do you approve?")


def test_failure_of_one_host_is_shown_while_the_others_go_on(tmp_path):
    (tmp_path / "own.yml").write_text(FAILS_ON_ONE_HOST)
    done = run(tmp_path, book=tmp_path / "own.yml")
    assert done.output.index("The disk is full.") < done.output.index("The others go on.")
