# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubeconfigs are renewed before they expire, and existing files with other access are kept."""

from __future__ import annotations

import datetime
import os
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from ansible_collections.kubeadm.ha.plugins.action import kubeconfigs
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509 as identity
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import kubeconfig_files
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import Identity, authority

SERVER = "https://192.0.2.10:6443"
ADMIN = kubeconfigs.Owner("kubeadm-ha-admin", "", ("kubeadm:cluster-admins",))


def ca_hash(ca: Identity) -> str:
    return identity.parse(ca.pem).public_key_hash


def write(
    path: Path,
    ca: Identity,
    *,
    days: float = 300,
    age: float = 65,
    server: str = SERVER,
    name: str = ADMIN.name,
    groups: tuple[str, ...] = ADMIN.groups,
) -> str:
    """Write a kubeconfig whose certificate has been valid for some days, and expires after others."""
    now = datetime.datetime.now(datetime.timezone.utc)
    life = [now + datetime.timedelta(days=moment) for moment in (min(-age, days - 1), days)]
    owner = ca.issue(name, not_before=life[0], not_after=life[1], organizations=groups)
    config = kubeconfig.Kubeconfig(server, ca.pem, owner.pem, owner.key_pem)
    text = kubeconfig.render(cluster="kubernetes", user=name, config=config)
    path.write_text(text, encoding="ascii")
    return text


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "kubeconfig"


def reason_to_renew(path: Path, ca_hash: str | None, renew_days: int = 30, **owner: Any) -> str | None:
    return kubeconfig_files.reason_to_renew(replace(ADMIN, path=str(path), **owner), SERVER, ca_hash, renew_days)


def test_valid_kubeconfig_is_not_renewed(path: Path, ca: Identity) -> None:
    write(path, ca)
    assert reason_to_renew(path, ca_hash(ca)) is None


def test_valid_kubeconfig_is_not_renewed_if_the_cluster_is_unknown(path: Path, ca: Identity) -> None:
    write(path, ca)
    assert reason_to_renew(path, None) is None


def test_missing_kubeconfig_is_created(path: Path, ca: Identity) -> None:
    assert reason_to_renew(path, ca_hash(ca)) == "the file does not exist"


@pytest.mark.parametrize("text", ["", "apiVersion: v1\n", "server: https://x\n", "\x00\xff"])
def test_file_that_is_no_kubeconfig_is_replaced(path: Path, ca: Identity, text: str) -> None:
    path.write_text(text, encoding="utf-8")
    assert "not a kubeconfig" in str(reason_to_renew(path, ca_hash(ca)))


def test_kubeconfig_of_another_cluster_is_replaced(path: Path, ca: Identity) -> None:
    write(path, authority("other"))
    assert "another cluster" in str(reason_to_renew(path, ca_hash(ca)))


def test_existing_kubeconfig_is_replaced_for_a_new_cluster(path: Path, ca: Identity) -> None:
    write(path, ca)
    assert reason_to_renew(path, "") == "the present file belongs to another cluster"


def test_kubeconfig_with_another_server_is_replaced(path: Path, ca: Identity) -> None:
    write(path, ca, server="https://old.example.com:6443")
    assert "https://old.example.com:6443" in str(reason_to_renew(path, ca_hash(ca)))


@pytest.mark.parametrize(("days", "renews"), [(31, False), (29.5, True), (-1.5, True)])
def test_kubeconfig_is_renewed_before_it_expires(path: Path, ca: Identity, days: float, renews: bool) -> None:
    write(path, ca, days=days)
    assert (reason_to_renew(path, ca_hash(ca), 30) is not None) is renews


@pytest.mark.parametrize(("days", "renews"), [(4, False), (2, True)])
def test_kubeconfig_with_a_short_life_is_renewed_in_its_last_third(
    path: Path, ca: Identity, days: float, renews: bool
) -> None:
    """Otherwise, each run would renew a certificate that is valid for less than 30 days."""
    write(path, ca, days=days, age=7 - days)
    assert (reason_to_renew(path, ca_hash(ca), 30, days=7) is not None) is renews


def test_kubeconfig_of_another_user_is_replaced(path: Path, ca: Identity) -> None:
    write(path, ca, name="jane")
    assert reason_to_renew(path, ca_hash(ca)) == "the present file belongs to the user jane"


@pytest.mark.parametrize("groups", [(), ("a",), ("a", "b", "c")])
def test_kubeconfig_is_replaced_if_the_groups_change(path: Path, ca: Identity, groups: tuple[str, ...]) -> None:
    write(path, ca, name="jane", groups=groups)
    assert reason_to_renew(path, ca_hash(ca), name="jane", groups=tuple(reversed(groups))) is None
    assert "has the groups" in str(reason_to_renew(path, ca_hash(ca), name="jane", groups=("a", "b")))


def test_kubeconfig_is_replaced_if_its_life_becomes_shorter(path: Path, ca: Identity) -> None:
    write(path, ca, days=300)
    assert reason_to_renew(path, ca_hash(ca), days=301) is None
    assert "300 more days" in str(reason_to_renew(path, ca_hash(ca), days=299)) or "299 more" in str(
        reason_to_renew(path, ca_hash(ca), days=299)
    )


@pytest.mark.parametrize(
    "owner", [ADMIN, kubeconfigs.Owner("jane", "", ("dev", "ops")), kubeconfigs.Owner("joe@example.com", "")]
)
def test_request_contains_the_name_the_groups_and_no_private_key(owner: kubeconfigs.Owner) -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    text = kubeconfigs._request(key, owner)
    request = x509.load_pem_x509_csr(text.encode())
    values = [(part.oid, part.value) for part in request.subject]
    groups = [(NameOID.ORGANIZATION_NAME, group) for group in owner.groups]
    assert values == [*groups, (NameOID.COMMON_NAME, owner.name)]
    assert request.is_signature_valid
    assert request.public_key() == key.public_key()
    assert "PRIVATE" not in text


def test_missing_cryptography_is_an_error_on_the_controller() -> None:
    problem = kubeconfigs._without_cryptography(ModuleNotFoundError("No module named 'cryptography'"))
    assert (problem.host, problem.code) == ("controller", "MissingPackage")
    assert "No module named 'cryptography'" in problem.found


def test_administrator_and_each_user_have_a_file() -> None:
    users = [{"name": "jane", "groups": ["dev"], "days": 7}, {"name": "joe", "path": "/home/joe/config"}]
    assert kubeconfig_files.owners({"path": "/k/config", "user": "root", "users": users}) == [
        kubeconfigs.Owner("root", "/k/config", ("kubeadm:cluster-admins",)),
        kubeconfigs.Owner("jane", "/k/jane.kubeconfig", ("dev",), 7),
        kubeconfigs.Owner("joe", "/home/joe/config"),
    ]


def replace_kubeconfig(path: Path, ca: Identity) -> list[str]:
    """Move the file away if it has other access. Return the content of all files beside it."""
    kubeconfigs._set_aside(replace(ADMIN, path=str(path)), [ca_hash(ca)])
    assert not path.exists() or len(os.listdir(path.parent)) == 1
    return [other.read_text(encoding="utf-8") for other in path.parent.iterdir() if other != path]


def test_kubeconfig_of_another_cluster_is_kept(path: Path, ca: Identity) -> None:
    text = write(path, authority("other"))
    assert replace_kubeconfig(path, ca) == [text]


def test_other_file_is_kept(path: Path, ca: Identity) -> None:
    path.write_text("notes\n", encoding="ascii")
    assert replace_kubeconfig(path, ca) == ["notes\n"]


def test_kubeconfig_of_another_user_is_kept(path: Path, ca: Identity) -> None:
    text = write(path, ca, name="jane")
    assert replace_kubeconfig(path, ca) == [text]


def test_old_kubeconfig_of_the_same_user_is_not_kept(path: Path, ca: Identity) -> None:
    write(path, ca, days=1)
    assert replace_kubeconfig(path, ca) == []


def test_missing_file_leaves_no_copy(path: Path, ca: Identity) -> None:
    assert replace_kubeconfig(path, ca) == []
    assert os.listdir(path.parent) == []


def test_kubeconfig_with_a_second_cluster_is_kept(path: Path, ca: Identity) -> None:
    """``kubectl config view --flatten`` writes such a file. Only the last cluster in it is this one."""
    other, ours = write(path, authority("other")), write(path, ca)
    merged = other.split("contexts:")[0] + ours.split("clusters:\n")[1]
    path.write_text(merged, encoding="ascii")
    assert replace_kubeconfig(path, ca) == [merged]
