# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan refuses the hooks that Ansible would refuse while a node is down, and no others."""

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import hooks
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

VAULT = [("default", VaultSecret(b"test"))]


@pytest.fixture
def check(tmp_path):
    def run(text):
        for name, content in {"hook": text, "good": "- ping:", "empty": "", "bad": "- {ping: , wen: a}"}.items():
            (tmp_path / f"{name}.yml").write_text(content)
        loader = DataLoader()
        loader.set_basedir(str(tmp_path))
        loader.set_vault_secrets(VAULT)
        return hooks.read(inventory(cluster_hook_after_node=f"{tmp_path}/hook.yml"), ["w1"], loader)[1]

    return run


@pytest.mark.parametrize(
    ("task", "words"),
    [
        ("{command: hunter2, retires: 3}", "Did you mean retries?"),
        ("{regster: a, ansible.builtin.command: hunter2}", "Did you mean register?"),
        ("{ping: , password:hunter2}", "task 1"),
        ("{ping: , 1: 2}", "task 1"),
        ("{ping: , vars: hunter2}", "task 1"),
        ("{ping: , loop: [1], loop_control: {lable: a}}", "task 1"),
        ("{ping: , until: a, delay: 10s}", "delay"),
        ("{ping: , until: a = 'hunter2'}", "until"),
        ("block: 1", "block without a list"),
        ("block: [1]", "block without a list"),
        ("{block: [ping: ], rescue: a}", "rescue"),
        ("{block: [ping: ], until: a}", "keyword until"),
        ("block: [no.such.module: {}]", "unknown module"),
        ("{import_tasks: gone.yml, when: a}", "gone.yml"),
        ("include_tasks: gone.yml", "gone.yml"),
        ("ansible.builtin.import_tasks: bad.yml", "bad.yml"),
        ("import_tasks: hook.yml", "endless"),
        ("{import_tasks: good.yml, loop: [1]}", "loop"),
        ("{include_tasks: good.yml, become: true}", "keyword become"),
        ("import_role: {name: gone}", "role gone"),
        ("include_role: name=gone", "role gone"),
        ("import_role: {name: kubeadm.ha.reset, task_from: hunter2}", "task 1"),
        ("ping:\n- block: [ping: , no.such.module: ]", "task 2"),
        ("hosts: all", "playbook"),
        ("{hunter2", "YAML"),
    ],
)
def test_mistake_is_named_without_values(check, task, words):
    (problem,) = check(f"- {task}")
    assert words in str(problem)
    assert "hunter2" not in str(problem)


VALID = """
- {command: a, register: b, until: b.rc is ansible.builtin.falsy, retries: "3", delay: "{{ c }}"}
- {local_action: command a, with_items: [1], loop_control: {label: a}, when: [a, true], become: "{{ b }}"}
- {shell: !unsafe "{{ a }}", args: {chdir: /}, delegate_to: "{{ hook_control_plane }}", environment: "{{ b }}"}
- {name: a, block: [include_tasks: gone.yml], rescue: [fail: ], always: [], vars: {a: 1}}
- {block: [ping: ], module_defaults: {ansible.builtin.uri: {timeout: 1}, group/kubeadm.ha.all: {}}}
- {ping: , module_defaults: {group/kubeadm.ha.all: {}}}
- {include_tasks: hook.yml, when: again}
- include_tasks: {file: good.yml, apply: {become: true}}
- include_tasks: "{{ hook_operation }}.yml"
- import_tasks: empty.yml
- import_tasks: "{{ folder }}/good.yml"
- import_role: {name: "{{ role }}"}
- {debug: {msg: 2030-01-01}, vars: {text: "a\\nb \\U0001F600", secret: !vault "$ANSIBLE_VAULT;1.1;AES256\\n00"}}
- meta: reset_connection
"""


def test_valid_tasks_pass_also_if_they_are_encrypted(check):
    assert check(VALID) == []
    assert check(VaultLib(VAULT).encrypt(VALID).decode()) == []


def test_role_beside_the_playbook_passes_also_if_it_needs_the_vault(check, tmp_path):
    (tmp_path / "roles/own/vars").mkdir(parents=True)
    (tmp_path / "roles/own/vars/main.yml").write_bytes(VaultLib(VAULT).encrypt("a: 1"))
    assert check("- import_role: {name: own}") == []
    (problem,) = check("- import_role: {name: own}\n- import_role: {name: gone}")
    assert "role gone in task 2" in problem.found


def test_large_hook_is_refused_before_ansible_reads_it(check, monkeypatch):
    monkeypatch.delattr(DataLoader, "load_from_file")
    aliases = "- &a0 {ping: }\n" + "".join(f"- &a{n + 1} {{block: [*a{n}, *a{n}]}}\n" for n in range(40))
    for text in ("- ping:\n" * 1_100_000, aliases, "- &a {block: [*a]}"):
        assert [problem.code for problem in check(text)] == ["InputLimit"]
