# SPDX-License-Identifier: GPL-3.0-or-later
"""A generated text that the plan accepts stays one value for the real program that reads it."""

from __future__ import annotations

import json
import os
import random
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv

from ansible_collections.kubeadm.ha.plugins.module_utils._common import proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kube_vip_manifest
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_files
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import RuntimeVersion
from ansible_collections.kubeadm.ha.plugins.module_utils._system import settings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import (
    advice,
    passed_through,
    value_formats,
    variables,
    virtual_ip,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import ROLES, evaluator

PIECES = [*" \t\n\r'\"\\%$#!;:,&*?[]{}()<>|~@=`^+-._/", "%h", "${a}", "\\n", ": ", " #", "é", "日", "\u00a0", "\u2028"]
COUNT = max(20, int(os.environ.get("UNIT_EXAMPLES", "100")))


def texts(accepts: Callable[[str], object] = bool, begin: str = "", count: int = COUNT) -> list[str]:
    """Each piece at each place of a word, and random mixtures. They are the same in each run."""
    chance = random.Random(37)
    found = [form.format(piece) for piece in PIECES for form in ("a{}b", "{}a", "a{}")]
    found += ["".join(chance.choices([*PIECES, *"ab1" * 15], k=chance.randint(1, 6))) for _one in range(count)]
    accepted = [begin + text for text in dict.fromkeys(found) if accepts(begin + text)]
    assert accepted
    return accepted


def accepted_as(name: str) -> Callable[[str], bool]:
    def accepts(text: str) -> bool:
        try:
            return bool(variables.convert("a", name, text))
        except Refusal:
            return False

    return accepts


def run(program: str, *arguments: str | Path, **environment: str) -> tuple[int, str]:
    path = shutil.which(program) or shutil.which(program, path="/usr/sbin")
    if not path:
        pytest.skip(f"the program {program} is not installed")
    done = subprocess.run([path, *arguments], env=os.environ | environment, capture_output=True, check=False)
    return done.returncode, (done.stdout + done.stderr).decode()


def unit(tmp_path: Path, text: str) -> str:
    """The settings of a unit, as systemd has read them."""
    (tmp_path / "a.service").write_text(f"[Unit]\nDefaultDependencies=no\n[Service]\nType=oneshot\n{text}")
    return run("systemd-analyze", "verify", "--man=no", tmp_path / "a.service", SYSTEMD_LOG_LEVEL="debug")[1]


def test_systemd_reads_each_variable_of_the_environment(tmp_path: Path) -> None:
    given = {f"A{number:04}": text for number, text in enumerate(texts())}
    shown = unit(tmp_path, "ExecStart=/bin/true\n" + runtime_files.proxy_file("a", given).content)
    assert [text for name, text in given.items() if f"Environment: {name}={text}\n" not in shown] == []


def test_systemd_starts_the_kubelet_from_each_folder(tmp_path: Path) -> None:
    folders = texts(accepted_as("cluster_bin_dir"), "/opt/")
    template = (ROLES / "kubernetes_packages/templates/kubelet.service.j2").read_text()
    (line,) = re.findall("ExecStart=.*\n", template)
    shown = unit(tmp_path, "".join(line.replace("{{ kubernetes_packages_bin_dir }}", one) for one in folders))
    commands = [shlex.split(one.replace("\\`", "`")) for one in re.findall("Command Line: (.*)", shown)]
    assert [[os.path.normpath(word) for word in one] for one in commands] == [
        [os.path.normpath(f"{one}/kubelet")] for one in folders
    ]


def test_each_exception_of_the_proxy_is_one_word() -> None:
    for text in texts(lambda text: not passed_through.check("cluster_proxy", {"no_proxy": text})):
        assert len(shlex.split(proxy.environment({"https": "a", "no_proxy": text})["no_proxy"])) == 1


def test_crictl_and_containerd_read_each_text() -> None:
    tomllib = pytest.importorskip("tomllib")
    for text in texts(lambda text: "\u2028" not in text):
        wanted = runtime_files.Wanted(text, "systemd", f"/{text}", credentials={"a": (text, text)}, cri={text: text})
        config, crictl = (one.content for one in runtime_files.render("containerd", RuntimeVersion(1, 7), wanted))
        assert yaml.safe_load(crictl) == dict.fromkeys(("runtime-endpoint", "image-endpoint"), f"unix:///{text}")
        (cri,) = tomllib.loads(config)["plugins"].values()
        assert (cri[text], cri["sandbox_image"], cri["registry"]["configs"]["a"]["auth"]["password"]) == (text,) * 3


def test_each_name_is_one_entry_of_etc_hosts() -> None:
    names = texts(lambda name: value_formats.HOSTS_ENTRIES.accepts({name: "192.0.2.1"}))
    lines = settings.with_hosts("", dict.fromkeys(names, "192.0.2.1"), complete=True).splitlines()
    entries = [entry for line in lines if (entry := line.partition("#")[0].split())]
    assert entries == [["192.0.2.1", name] for name in sorted(names)]


def haproxy(tmp_path: Path, **given: Any) -> tuple[int, str]:
    value = evaluator("load_balancer", cluster_control_plane_endpoint="192.0.2.10:6443", **given)
    text = re.sub(r"(?m)^ +(user|group) .*", "", value("{{ __load_balancer_settings }}"))
    (tmp_path / "haproxy.cfg").write_text(text)
    return run("haproxy", "-c", "-f", tmp_path / "haproxy.cfg")


def test_haproxy_accepts_each_name_of_a_control_plane(tmp_path: Path) -> None:
    code, output = haproxy(
        tmp_path, load_balancer_backends=dict.fromkeys(texts(value_formats.SERVER_NAME.accepts), "::1")
    )
    assert code == 0, output


def test_haproxy_accepts_each_timeout(tmp_path: Path) -> None:
    numbers = ("0", "1", "01", "1.5", "-1", "24", "25", "596", "597", "600000", "2147483", "2147484", "2147483647")
    times = [number + end for number in numbers for end in ("", "us", "ms", "s", "m", "h", "d", "H", "min", "h1m")]
    accepted = filter(value_formats.HAPROXY_TIMEOUT.accepts, times)
    sections = (f"global\n hard-stop-after {one}\ndefaults\n timeout client {one}\n" for one in accepted)
    (tmp_path / "haproxy.cfg").write_text("".join(sections) + "listen a\n bind 127.0.0.1:6443\n")
    code, output = run("haproxy", "-c", "-f", tmp_path / "haproxy.cfg")
    assert code == 0, output


def test_keepalived_reads_each_password_as_one_word(tmp_path: Path) -> None:
    """It reports a password that is missing or too long. With the filling, it has to report each one."""
    passwords = texts(lambda text: not virtual_ip.check_passwords([text]) and text == text.strip())
    (block,) = re.findall(r"(?s)  authentication \{.*\n  }", (ROLES / "virtual_ip/vars/main.yml").read_text())
    for length, reports in ((8, 0), (9, len(passwords))):
        instances = (
            f"vrrp_instance a{number} {{\n interface lo\n virtual_router_id {number + 1}\n"
            f"{block.replace('{{ virtual_ip_password }}', one.ljust(length, 'x'))}\n"
            f" virtual_ipaddress {{\n 192.0.2.{number + 1}\n }}\n}}\n"
            for number, one in enumerate(passwords[:250])
        )
        (tmp_path / "keepalived.conf").write_text("".join(instances))
        output = run("keepalived", "--config-test", "--use-file", tmp_path / "keepalived.conf")[1]
        assert output.count("Truncating auth_pass") == min(reports, 250), output
        assert "missing" not in output.lower()


def test_pod_of_kube_vip_has_each_text() -> None:
    text = "".join(piece for piece in PIECES if piece not in "{}\u2028${a}")
    own = {"a": {"interface": text, "address": "192.0.2.11"}}
    given = {"virtual_ip_image": text, "virtual_ip_kubeconfig": text, "virtual_ip_address": "192.0.2.10/32"}
    given["__virtual_ip_running"] = {"times": kube_vip_manifest.TIMES}
    value = evaluator("virtual_ip", inventory_hostname="a", virtual_ip_hosts=own, virtual_ip_port=6443, **given)
    pod = yaml.safe_load(value("{{ __virtual_ip_pod }}"))["spec"]
    (container,) = pod["containers"]
    assert (container["image"], container["env"][2]["value"], pod["volumes"][0]["hostPath"]["path"]) == (text,) * 3


def through_the_shell(arguments: list[str]) -> list[str]:
    """The value of each option with its value."""
    words = run("sh", "-c", "printf '%s\\0' " + " ".join(arguments))[1].split("\0")[:-1]
    assert len(words) == 2 * len(arguments)
    return words[1::2]


def test_advised_limit_selects_exactly_the_host() -> None:
    names = [*texts(lambda name: name[0] != "!"), "2001:db8::21", "192.0.2.21", "w1", "w[1:2]"]
    inventory = InventoryManager(DataLoader(), parse=False)
    for name in names:
        inventory.add_host(name, "all")
    for argument, wanted in (
        (advice.without, lambda name: {*names} - {name}),
        (lambda name: advice.only([name]), None),
    ):
        for name, limit in zip(names, through_the_shell([argument(name) for name in names])):
            inventory.subset(limit)
            assert {host.name for host in inventory.get_hosts()} == (wanted(name) if wanted else {name}), limit


def test_advised_extra_variable_has_the_value() -> None:
    values = texts()
    for value, word in zip(values, through_the_shell([advice.extra_variable("a", value) for value in values])):
        assert (json.loads(word) if word.startswith("{") else parse_kv(word)) == {"a": value}
