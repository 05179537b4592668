# SPDX-License-Identifier: GPL-3.0-or-later
"""The program ``age`` and the collection can decrypt each other's files. Damaged files are refused."""

from __future__ import annotations

import io
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age

IDENTITY = age.new_identity()
RECIPIENT = age.recipient_of(IDENTITY)
# Sizes around the boundaries of chunks.
SIZES = (0, 1, age.CHUNK_BYTES - 1, age.CHUNK_BYTES, age.CHUNK_BYTES + 1, 3 * age.CHUNK_BYTES)


def encrypted(data: bytes, recipient: str = RECIPIENT) -> bytes:
    file = io.BytesIO()
    writer = age.Writer(file, recipient)
    writer.write(data[:100])
    writer.write(data[100:])
    writer.finish()
    return file.getvalue()


def decrypted(content: bytes, identity: str = IDENTITY) -> bytes:
    file = io.BytesIO(content)
    return b"".join(age.decrypt(file, age.decrypt_header(age.read_header(file), identity)))


needs_age = pytest.mark.skipif(not shutil.which("age"), reason="the program age is not installed")


@pytest.fixture
def key(tmp_path: Path) -> Path:
    """A private key from age-keygen."""
    path = tmp_path / "key.txt"
    subprocess.run(["age-keygen", "-o", path], check=True, capture_output=True)
    return path


@needs_age
def test_keys_have_the_text_form_of_age_keygen(key: Path) -> None:
    public = subprocess.run(["age-keygen", "-y", key], check=True, capture_output=True, text=True).stdout.strip()
    assert age.recipient_of(key.read_text()) == public
    age.recipients(public)


@pytest.mark.parametrize("size", SIZES)
@needs_age
def test_age_decrypts_files_of_the_collection(key: Path, size: int) -> None:
    data = os.urandom(size)
    content = encrypted(data, age.recipient_of(key.read_text()))
    assert subprocess.run(["age", "-d", "-i", key], input=content, check=True, capture_output=True).stdout == data


@pytest.mark.parametrize("size", SIZES)
@needs_age
def test_collection_decrypts_files_of_age(size: int) -> None:
    data, other = os.urandom(size), age.recipient_of(age.new_identity())
    command = ["age", "-r", other, "-r", RECIPIENT]
    assert decrypted(subprocess.run(command, input=data, check=True, capture_output=True).stdout) == data


def test_new_header_encrypts_a_file_for_another_recipient() -> None:
    data, other = os.urandom(100_000), age.new_identity()
    content = encrypted(data)
    header = age.read_header(io.BytesIO(content))
    new = age.encrypt_header(age.decrypt_header(header, IDENTITY), age.recipient_of(other))
    assert decrypted(new + content[len(header) :], other) == data


@pytest.mark.parametrize("length", [age.CHUNK_BYTES, 2 * age.CHUNK_BYTES])
def test_truncated_or_extended_file_is_refused(length: int) -> None:
    content = encrypted(bytes(length))
    start = len(age.read_header(io.BytesIO(content)))
    for wrong in (content[:-1], content + b"x", content[: start + 16], content[: start + 16 + age.CHUNK_BYTES + 16]):
        if wrong != content:
            with pytest.raises(age.AgeError, match="changed or cut off"):
                decrypted(wrong)


def test_file_with_one_changed_byte_is_refused() -> None:
    content = encrypted(b"secret")
    for place in range(len(content)):
        with pytest.raises(age.AgeError):
            decrypted(content[:place] + bytes([content[place] ^ 1]) + content[place + 1 :])


def test_file_for_another_recipient_is_refused() -> None:
    with pytest.raises(age.AgeError, match="expected that of a recipient"):
        decrypted(encrypted(b"secret"), age.new_identity())


@pytest.mark.parametrize(
    "text",
    ["", "?", "age1", "é" * 62, "age1" + "q" * 58, f"{RECIPIENT}q", "ssh-ed25519 AAAA"],
    ids=lambda text: f"{len(text)} characters",
)
def test_text_that_is_not_a_recipient_is_refused(text: str) -> None:
    with pytest.raises(age.AgeError, match="recipient: found another text, expected age1"):
        age.recipients(text)


@pytest.mark.parametrize("place", [0, 5, 30, 61])
def test_recipient_with_a_typing_error_is_refused(place: int) -> None:
    letter = "q" if RECIPIENT[place] != "q" else "p"
    with pytest.raises(age.AgeError):
        age.recipients(RECIPIENT[:place] + letter + RECIPIENT[place + 1 :])


def test_weak_recipient_is_refused() -> None:
    with pytest.raises(age.AgeError, match="does not encrypt"):
        encrypted(b"secret", age._to_text("age", bytes(32)))


def test_error_does_not_contain_a_private_key() -> None:
    with pytest.raises(age.AgeError) as refused:
        age.recipients(IDENTITY)
    assert IDENTITY[20:] not in str(refused.value)
