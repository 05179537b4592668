# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategies for the many texts that mean the same document."""

import copy
import json

import yaml
from hypothesis import strategies as st

DECOYS = ("- --data-dir=/decoy", "path: /decoy", "server: https://decoy:1", "image: decoy", "failSwapOn: false", "é")


def _shuffled(value, chance):
    if isinstance(value, dict):
        return {key: _shuffled(value[key], chance) for key in chance.sample([*value], len(value))}
    return [_shuffled(item, chance) for item in value] if isinstance(value, list) else value


def _commented(text, chance):
    lines = []
    for line in text.splitlines():
        if chance.random() < 0.2:
            lines.append(f"{' ' * chance.randrange(7)}# {chance.choice(DECOYS)}")
        lines.append(line + chance.choice(("", "", "  ", "\t# tab", f"  # {chance.choice(DECOYS)}")))
    return "\n".join(lines) + chance.choice(("", "\n"))


def _text(document, chance):
    document = _shuffled(document, chance)
    kind = chance.choice(("json", "comments", "comments", "folded"))
    if kind == "json":
        return json.dumps(document, indent=chance.choice((None, 2, "\t")))

    class Dumper(yaml.SafeDumper):
        def represent_data(self, data):
            node = super().represent_data(copy.deepcopy(data))
            if isinstance(data, str):
                node.style = chance.choice((None, None, "'", '"', *("|>" if kind == "folded" else "")))
            elif isinstance(data, bool):
                node.value = chance.choice(("true", "True", "yes") if data else ("false", "False", "off"))
            elif isinstance(data, (dict, list)):
                node.flow_style = chance.random() < 0.15
            return node

    width = 30 if kind == "folded" else 1 << 20
    text = yaml.dump(document, Dumper=Dumper, indent=chance.choice((2, 4)), width=width, sort_keys=False)
    text = chance.choice(("", "---\n", "# ours\n---\n")) + (_commented(text, chance) if kind == "comments" else text)
    return chance.choice(("", "", "\ufeff")) + text.replace("\n", chance.choice(("\n", "\n", "\r\n")))


def _rearranged(pod, chance):
    """The same program with its flags in other places, and with other containers around it."""
    pod = copy.deepcopy(pod)
    container = pod["spec"]["containers"][0]
    program, *flags = container["command"]
    words = [word for flag in flags for word in (flag.split("=", 1) if chance.random() < 0.3 else [flag])]
    container |= chance.choice(({"command": [program, *words]}, {"command": [program], "args": words}))
    other = {"name": "other", "image": "decoy:1", "command": ["other", "--data-dir=/decoy", "--v=9"]}
    other["volumeMounts"] = [{"name": pod["spec"]["volumes"][0]["name"], "mountPath": "/decoy"}]
    pod["spec"]["containers"] = chance.choice(([container], [other, container], [container, other]))
    if chance.random() < 0.3:
        pod["spec"]["initContainers"] = [other]
    return pod


def forms(document):
    return st.randoms(use_true_random=True).map(lambda chance: _text(document, chance))


def pod_forms(pod):
    return st.randoms(use_true_random=True).map(lambda chance: _text(_rearranged(pod, chance), chance))
