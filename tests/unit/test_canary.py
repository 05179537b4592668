# SPDX-License-Identifier: GPL-3.0-or-later
"""The search finds leaked secrets in every form and place, and does not report public data."""

from __future__ import annotations

import base64
import datetime
import json
import os
import secrets
import stat
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from canary import REAL, Canary, search
from canary.shapes import Known
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age

Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey

# Random values, because the search also covers this machine's temporary folders.
TOKEN = f"{secrets.token_hex(3)}.{secrets.token_hex(8)}"
CERTIFICATE_KEY = secrets.token_hex(32)
KEYS: dict[str, Key] = {
    "RSA": rsa.generate_private_key(65537, 2048),
    "EC": ec.generate_private_key(ec.SECP256R1()),
    "Ed25519": ed25519.Ed25519PrivateKey.generate(),
}
each_key = pytest.mark.parametrize("key", KEYS.values(), ids=KEYS)

PEM, DER = serialization.Encoding.PEM, serialization.Encoding.DER
SUBJECT = serialization.PublicFormat.SubjectPublicKeyInfo
PKCS8, TRADITIONAL = serialization.PrivateFormat.PKCS8, serialization.PrivateFormat.TraditionalOpenSSL


def stored(key: Key, encoding: serialization.Encoding = PEM) -> bytes:
    form = PKCS8 if isinstance(key, ed25519.Ed25519PrivateKey) else TRADITIONAL
    return key.private_bytes(encoding, form, serialization.NoEncryption())


def wrapped(text: bytes, width: int) -> bytes:
    return "\n".join(textwrap.wrap(text.decode(), width)).encode()


LEAKS: dict[str, Callable[[Key], bytes]] = {
    "as it is": stored,
    "as PKCS 8": lambda key: key.private_bytes(PEM, PKCS8, serialization.NoEncryption()),
    "in JSON": lambda key: json.dumps({"key": stored(key).decode()}).encode(),
    "in JSON in JSON": lambda key: json.dumps(json.dumps({"key": stored(key).decode()})).encode(),
    "indented": lambda key: textwrap.indent(stored(key).decode(), "      ").encode(),
    "as bytes": lambda key: stored(key, DER),
    "as bytes in base64": lambda key: base64.b64encode(stored(key, DER)),
    "as bytes in base64 for URLs": lambda key: base64.urlsafe_b64encode(stored(key, DER)),
    "as bytes in base64, wrapped at 76": lambda key: base64.encodebytes(stored(key, DER)),
    "as bytes in base64, one byte later": lambda key: base64.b64encode(b"x" + stored(key, DER)),
    "as bytes in base64, two bytes later": lambda key: base64.b64encode(b"xy" + stored(key, DER)),
    "in a kubeconfig": lambda key: b"client-key-data: " + base64.b64encode(stored(key)),
    "in a Secret": lambda key: base64.b64encode(b"tls.key: " + stored(key)),
    "in hexadecimal digits": lambda key: stored(key, DER).hex().encode(),
    "in hexadecimal digits, wrapped": lambda key: wrapped(stored(key, DER).hex().upper().encode(), 60),
    "cut short": lambda key: stored(key)[: len(stored(key)) * 3 // 4],
}


def found(folder: Path, text: bytes, known: Known) -> dict[str, str]:
    (folder / "log").write_bytes(b"before " + text + b" after")
    return search.files(known, [folder])


@each_key
@pytest.mark.parametrize("leak", LEAKS.values(), ids=LEAKS)
def test_private_key_is_found_in_every_form(tmp_path: Path, key: Key, leak: Callable[[Key], bytes]) -> None:
    known = Known()
    assert known.private_keys_in("cp1: ca.key", stored(key)) == [stored(key).strip()]
    assert list(found(tmp_path, leak(key), known)) == [f"{tmp_path}/log: cp1: ca.key"]


@each_key
def test_search_ignores_the_public_parts_of_a_key(tmp_path: Path, key: Key) -> None:
    known = Known()
    known.private_key("key", stored(key))
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "jane")])
    algorithm = None if isinstance(key, ed25519.Ed25519PrivateKey) else hashes.SHA256()
    request = x509.CertificateSigningRequestBuilder().subject_name(name).sign(key, algorithm)
    now = datetime.datetime(2026, 1, 1, tzinfo=datetime.timezone.utc)
    builder = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
    builder = builder.serial_number(1).not_valid_before(now).not_valid_after(now)
    for public in (request, builder.sign(key, algorithm)):
        for text in (public.public_bytes(PEM), public.public_bytes(DER), base64.b64encode(public.public_bytes(PEM))):
            assert found(tmp_path, text, known) == {}


@given(before=st.binary(max_size=70), after=st.binary(max_size=70), secret=st.binary(min_size=16, max_size=64))
def test_secret_is_found_at_any_position_in_base64(
    tmp_path_factory: pytest.TempPathFactory, before: bytes, after: bytes, secret: bytes
) -> None:
    known = Known()
    known.secret("data key", secret)
    for encode in (base64.b64encode, base64.urlsafe_b64encode):
        assert found(tmp_path_factory.mktemp("base64"), encode(before + secret + after), known)


@pytest.mark.parametrize("text", [TOKEN, CERTIFICATE_KEY, "s3cr3t-7"], ids=["token", "key", "password"])
def test_short_secret_is_found_as_text(tmp_path: Path, text: str) -> None:
    known = Known()
    known.secret("token", text.encode())
    assert found(tmp_path, text.encode(), known)
    assert not found(tmp_path, text[:6].encode(), known)


def protobuf(**entries: bytes) -> bytes:
    """Entries of a map as the API server stores them."""

    def sized(tag: bytes, value: bytes) -> bytes:
        size, length = b"", len(value)
        while length > 0x7F:
            size, length = size + bytes([length & 0x7F | 0x80]), length >> 7
        return tag + size + bytes([length]) + value

    return b"".join(sized(b"\n", key.encode()) + sized(b"\x12", value) for key, value in entries.items())


@pytest.fixture
def state(tmp_path: Path) -> Path:
    """The folder of a lab with one powered-off host."""
    state = tmp_path / "clone/.lab"
    for folder in ("upper/etc/kubernetes/pki", "upper/root", "upper/tmp", "etcd/member/wal", "kubelet/pki"):
        (state / "hosts/cp1" / folder).mkdir(parents=True)
    (state / "logs").mkdir()
    return state


@pytest.fixture
def canary(state: Path) -> Canary:
    return Canary(state)


@pytest.fixture
def disk(state: Path) -> Path:
    """That host's disk, with a key in an allowed folder."""
    disk = state / "hosts/cp1"
    (disk / "upper/etc/kubernetes/pki/ca.key").write_bytes(stored(KEYS["RSA"]))
    (disk / "upper/etc/kubernetes/pki/ca.key").chmod(0o600)
    return disk


def test_search_ignores_keys_in_allowed_folders(canary: Canary, disk: Path) -> None:
    (disk / "kubelet/pki/kubelet-client-current.pem").write_bytes(stored(KEYS["EC"]))
    assert canary.search() == []
    assert canary.harvest.keys == 2


@pytest.mark.parametrize(
    "place",
    [
        *("hosts/cp1/upper/tmp/file", "hosts/cp1/upper/etc/other/file", "hosts/cp1/upper/var/log/file"),
        *("hosts/cp1/upper/root/.ansible/tmp/file", "hosts/cp1/kubelet/file", "logs/e2e-playbook.log", "../file"),
    ],
)
def test_key_elsewhere_on_a_disk_or_in_a_clone_is_found(canary: Canary, disk: Path, state: Path, place: str) -> None:
    path = (state / place).resolve()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(b"leaked: " + stored(KEYS["RSA"]))
    (line,) = canary.search()
    assert line.startswith(f"{path}: cp1: upper/etc/kubernetes/pki/ca.key (at byte ")


@pytest.mark.parametrize("place", ["facts/cp1", "local/file", "tmp/file", "ansible.log"])
def test_key_that_ansible_leaves_is_found(canary: Canary, disk: Path, place: str) -> None:
    Path(canary.environment()["KUBEADM_HA_CANARY"], place).write_text(json.dumps(stored(KEYS["RSA"]).decode()))
    assert len(canary.search()) == 1


def test_search_finds_secrets_that_are_collected_after_the_run(canary: Canary, disk: Path) -> None:
    canary.keep("site.yml", (), 0, "fine", f"token: {TOKEN}")
    assert canary.search() == []
    text = b"k8s\0" + protobuf(**{"token-id": TOKEN[:6].encode(), "token-secret": TOKEN[7:].encode()})
    (disk / "etcd/member/wal/0-0.wal").write_bytes(b"before" + text + bytes(5000))
    assert len(canary.search()) == 1
    assert canary.harvest.tokens == {TOKEN[7:].encode()}


def test_collects_from_the_new_part_of_etcds_log(canary: Canary, disk: Path) -> None:
    log = disk / "etcd/member/wal/0-0.wal"
    text = b""
    for number in range(5):
        text += bytes(range(1, 256)) * 900 + protobuf(**{"token-secret": b"%016d" % number})
        log.write_bytes(text + bytes(1 << 20))
        canary.harvest.collect()
        assert len(canary.harvest.tokens) == number + 1


def test_reports_an_upload_without_a_known_certificate_key(canary: Canary, disk: Path) -> None:
    sealed = bytes(12) + AESGCM(bytes.fromhex(CERTIFICATE_KEY)).encrypt(bytes(12), stored(KEYS["RSA"]), None)
    (disk / "etcd/member/wal/0-0.wal").write_bytes(b"x" + protobuf(**{"ca.key": sealed, "sa.pub": b"no"}) + bytes(99))
    canary.harvest.collect()
    assert canary.harvest.undecrypted_uploads == 1
    canary.harvest.collect_from_configuration("kubeadm", f'{{"certificateKey": "{CERTIFICATE_KEY}"}}'.encode())
    assert canary.harvest.undecrypted_uploads == 0
    canary.keep("site.yml", (), 0, CERTIFICATE_KEY)
    assert len(canary.search()) == 1


def test_ignores_uploads_before_the_recording(canary: Canary, disk: Path) -> None:
    sealed = bytes(12) + AESGCM(bytes.fromhex(CERTIFICATE_KEY)).encrypt(bytes(12), stored(KEYS["RSA"]), None)
    (disk / "etcd/member/wal/0-0.wal").write_bytes(b"x" + protobuf(**{"ca.key": sealed, "sa.pub": b"no"}) + bytes(99))
    canary.harvest.begin()
    canary.harvest.collect()  # which reads the end of the log again
    assert canary.harvest.undecrypted_uploads == 0


def run(canary: Canary, *argv: str, until: Callable[[], bool], **environment: str) -> None:
    """Run a program while the sampler records, until a condition is true."""
    with canary.watching():
        environment = {**os.environ, **canary.environment(), **environment}
        process = subprocess.Popen([sys.executable, *argv], env=environment)
        try:
            deadline = time.monotonic() + 20
            while not until() and time.monotonic() < deadline:
                time.sleep(0.02)
        finally:
            process.kill()
            process.wait()


SLEEP = "import time; time.sleep(60)"


def seen(canary: Canary, name: str, text: str) -> Callable[[], bool]:
    path = Path(canary.environment()["KUBEADM_HA_CANARY"], name)
    return lambda: path.exists() and text in path.read_text(errors="replace")


@pytest.mark.parametrize(
    ("argv", "environment"),
    [((SLEEP, f"--token={TOKEN}"), {}), ((SLEEP, "none"), {"TOKEN": TOKEN})],
    ids=["argument", "environment"],
)
def test_secret_in_a_process_list_is_found(canary: Canary, argv: tuple[str, ...], environment: dict[str, str]) -> None:
    run(canary, "-c", *argv, until=seen(canary, "processes", TOKEN), **environment)
    canary.known.secret("token", TOKEN[7:].encode())
    assert len(canary.search()) == 1


@pytest.mark.parametrize(
    "write",
    ["open(path, 'w').write(told)", "z = zipfile.ZipFile(path, 'w', 8); z.writestr('module.py', told); z.close()"],
    ids=["as it is", "packed"],
)
def test_secret_in_a_deleted_temporary_file_is_found(canary: Canary, write: str) -> None:
    path = Path(canary.environment()["ANSIBLE_LOCAL_TEMP"], "ansible-local-1", "module.py")
    begin = "import os, sys, zipfile; path, told = sys.argv[1], sys.argv[2][::-1]; os.mkdir(os.path.dirname(path))"
    argv = ("-c", f"{begin}; {write}; {SLEEP}", str(path), TOKEN[::-1])
    run(canary, *argv, until=seen(canary, "temporary files", TOKEN))
    path.unlink()
    canary.known.secret("token", TOKEN[7:].encode())
    assert len(canary.search()) == 1


def test_collects_secrets_from_kubeadms_configuration_in_memory(canary: Canary) -> None:
    config = f"discovery:\n  bootstrapToken:\n    token: {TOKEN}\ncontrolPlane:\n  certificateKey: {CERTIFICATE_KEY}\n"
    descriptor = os.memfd_create("kubeadm-ha", 0)
    os.write(descriptor, config.encode())
    with canary.watching():
        argv = [sys.executable, "-c", SLEEP, "join", f"--config=/proc/self/fd/{descriptor}"]
        environment = {**os.environ, **canary.environment()}
        process = subprocess.Popen(argv, pass_fds=[descriptor], env=environment)
        try:
            deadline = time.monotonic() + 20
            while not canary.harvest.certificate_keys and time.monotonic() < deadline:
                time.sleep(0.02)
        finally:
            process.kill()
            process.wait()
            os.close(descriptor)
    assert (canary.harvest.certificate_keys, canary.harvest.tokens) == (1, {TOKEN[7:].encode()})


def test_collects_a_users_private_key_and_the_file_key_of_a_snapshot(canary: Canary, tmp_path: Path) -> None:
    identity = age.new_identity()
    paths = [tmp_path / "a.tar.age", tmp_path / "key.txt"]
    with paths[0].open("wb") as file:
        age.Writer(file, age.recipient_of(identity)).finish()
    paths[1].write_text(f"# public key: age1\n{identity}\n")
    canary.harvest.collect_from_users(paths)
    (key,) = canary.harvest.data_keys
    canary.keep("snapshot.yml", (), 0, f"{base64.b64encode(key).decode()}\n{identity}")
    found = "\n".join(canary.search())
    assert "file key of" in found and "key.txt" in found


def test_search_ignores_the_help_text_on_private_keys(canary: Canary, tmp_path: Path) -> None:
    path = tmp_path / "key.txt"
    path.write_text(age.new_identity())
    canary.harvest.collect_from_users([path])
    canary.keep("snapshot.yml", (), 2, "expected AGE-SECRET-KEY-1…")
    assert canary.search() == []


def test_lists_cluster_files_that_other_users_can_access(canary: Canary, disk: Path) -> None:
    assert canary.insecure_files() == []
    (disk / "upper/etc/kubernetes/pki/ca.key").chmod(0o640)
    (disk / "upper/etc/kubernetes/admin.conf").write_text("client-key-data: AAAA\n")
    (disk / "upper/etc/kubernetes/manifests").mkdir()
    (disk / "upper/etc/kubernetes/manifests").chmod(0o777)
    wrong = "\n".join(canary.insecure_files())
    for name in ("pki/ca.key: found mode 0640", "admin.conf: found mode 0644", "manifests: found mode 0777"):
        assert f"cp1: upper/etc/kubernetes/{name}" in wrong
    assert wrong.count("\n") == 2


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can create devices")
def test_file_that_a_host_has_deleted_does_not_end_the_search(tmp_path):
    etc = tmp_path / "hosts/cp1/upper/etc"
    etc.mkdir(parents=True)
    os.mknod(etc / "debian_version", stat.S_IFCHR)
    key, known = stored(ec.generate_private_key(ec.SECP256R1())), Known()
    known.private_key("key", key)
    (etc / "motd").write_bytes(key)
    assert list(search.files(known, search.disks(tmp_path))) == [f"{etc}/motd: key"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
def test_user_etcd_may_own_only_the_data_of_etcd(canary, disk):
    (disk / "etcd").mkdir(exist_ok=True)
    for path in ("etcd", "upper/etc/kubernetes/pki/ca.key"):
        os.chown(disk / path, 990, 991)
    assert len(canary.insecure_files()) == 2
    (disk / "upper/etc/passwd").write_text("etcd:x:990:991::/nonexistent:/sbin/nologin\n")
    (wrong,) = canary.insecure_files()
    assert "ca.key: found owner 990:991" in wrong


def test_only_a_successful_change_counts_as_a_real_run(canary):
    canary.keep("idle.yml", (), 0)
    canary.keep("checked.yml", ("--check",), 0, changed=True)
    canary.keep("failed.yml", (), 2, changed=True)
    canary.keep("changed.yml", (), 0, changed=True)
    assert [book for book, way in canary.ways if way == REAL] == ["changed.yml"]


def test_short_key_with_a_line_break_matches_only_itself(tmp_path):
    key = b"A\n" + bytes(range(200, 214))
    known = Known()
    known.secret("file key", key)
    (tmp_path / "harmless").write_text("PRETTY_NAME=Debian")
    (tmp_path / "leak").write_bytes(key)
    assert [*search.files(known, [tmp_path])] == [f"{tmp_path}/leak: file key"]
