# SPDX-License-Identifier: GPL-3.0-or-later
"""The real kubectl converts the objects of a chart."""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._helm.change import Change


class Module(AnsibleModule):
    """Runs commands as a module does."""

    def __init__(self):
        self.params, self.run_command_environ_update, self._debug = {"name": "web", "namespace": "shop"}, {}, False


def test_chart_can_be_larger_than_a_pipe(program, tmp_path, monkeypatch):
    (tmp_path / "kubectl").write_text(f'#!/bin/sh\nexec timeout 30 {program.parent}/kubectl "$@"\n')
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    text = "ä" * 20_000
    manifest = f"---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata: {{text: {text}}}\n" * 20
    assert [one["data"]["text"] for one in Change(Module(), None, {}, None)._objects(manifest)] == [text] * 20
