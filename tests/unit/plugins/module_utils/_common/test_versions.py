# SPDX-License-Identifier: GPL-3.0-or-later
"""Names and formats that depend on the Kubernetes version, compared with kubeadm's sources and release notes."""

from __future__ import annotations

import contextlib
import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version

ROOT = Path(__file__).parents[5]

numbers = st.integers(0, 200)
releases = st.builds(Version, numbers, numbers)


def minor(number: int) -> Version:
    return Version(number, 0)


@given(releases)
def test_text_of_a_version_is_parsed(version: Version) -> None:
    assert versions.parse(str(version)) == version == versions.parse(f"v{version}")


@given(releases, releases)
def test_versions_are_sorted_by_release(one: Version, other: Version) -> None:
    assert (one < other) == ((one.minor, one.patch) < (other.minor, other.patch))


@pytest.mark.parametrize(
    "text",
    ["", "1.20", "1.20.2-rc.1", "1.20.2+k3s1", "2.0.0", "1.020.2", "1.20.02", "1.20.2.1", "v v1.20.2", "latest", 1.2,
     None, "1.2０.2"],
)  # fmt: skip
def test_invalid_version_is_an_error_that_shows_it(text: object) -> None:
    with pytest.raises(ValueError, match="is not a Kubernetes version of the form 1.x.y") as refused:
        versions.parse(text)  # type: ignore[arg-type]
    assert repr(text) in str(refused.value)


@given(st.text())
def test_any_text_is_a_version_or_an_error(text: str) -> None:
    with contextlib.suppress(ValueError):
        assert str(versions.parse(text)) == text.strip().removeprefix("v")


@pytest.mark.parametrize("page", ["README.md", "docs/tested.md"])
def test_documentation_lists_the_proven_versions(page: str) -> None:
    """After a change of ``versions.MINORS``, update the sentence on both pages."""
    proven = [f"1.{number}" for number, status in versions.MINORS.items() if status == versions.PROVEN]
    expected = (
        f"Proven Kubernetes versions: {', '.join(proven)}. Accepted, not tested: all others from "
        f"1.{versions.OLDEST_MINOR} to 1.{versions.NEWEST_MINOR}."
    )
    assert expected in " ".join((ROOT / page).read_text(encoding="utf-8").split())


@pytest.mark.parametrize(("status", "is_microshift"), [(versions.PROVEN, False), (versions.OTHER_PROGRAMS, True)])
def test_matrix_of_tests_has_a_build_with_each_tested_version_and_no_other(status: str, is_microshift: bool) -> None:
    lines = (ROOT / "docs/tested.md").read_text(encoding="utf-8").splitlines()
    builds = [line for line in lines if re.search(r"\| Builds .*\| (in CI|on demand) \|", line)]
    of_source = [line for line in builds if ("MicroShift" in line) == is_microshift]
    built = {int(number) for line in of_source for number in re.findall(r"1\.(\d+)", line)}
    assert built == {number for number, found in versions.MINORS.items() if found == status}


@pytest.mark.parametrize(
    ("version", "words"),
    [
        (Version(20, 2), "1.20.2 (proven)"),
        (Version(34, 3), "1.34.3 (proven)"),
        (Version(35, 6), "1.35.6 (accepted, not tested with upstream's programs)"),
        (Version(36, 6), "1.36.6 (accepted, not tested with upstream's programs)"),
        (Version(37, 4), "1.37.4 (accepted, not tested)"),
    ],
)
def test_description_says_whether_a_version_is_tested(version: Version, words: str) -> None:
    assert versions.described(version) == words


@pytest.mark.parametrize(
    ("first", "last", "api"), [(20, 21, "v1beta2"), (22, 26, "v1beta3"), (27, 30, "v1beta3"), (31, 38, "v1beta4")]
)
def test_config_api_is_the_newest_that_kubeadm_supports(first: int, last: int, api: str) -> None:
    assert {versions.config_api(minor(number)) for number in range(first, last + 1)} == {api}


@pytest.mark.parametrize(
    ("number", "name"), [(20, "kubelet-config-1.20"), (23, "kubelet-config-1.23"), (24, "kubelet-config")]
)
def test_name_of_the_kubelet_config_map(number: int, name: str) -> None:
    assert versions.kubelet_config_map(minor(number)) == name


@pytest.mark.parametrize(
    ("number", "image"),
    [
        (20, "k8s.gcr.io/pause:3.2"),
        (21, "k8s.gcr.io/pause:3.4.1"),
        (22, "k8s.gcr.io/pause:3.5"),
        (23, "k8s.gcr.io/pause:3.6"),
        (24, "k8s.gcr.io/pause:3.7"),
        (25, "registry.k8s.io/pause:3.8"),
        (26, "registry.k8s.io/pause:3.9"),
        (30, "registry.k8s.io/pause:3.9"),
        (31, "registry.k8s.io/pause:3.10"),
        (33, "registry.k8s.io/pause:3.10"),
        (34, "registry.k8s.io/pause:3.10.1"),
        (35, "registry.k8s.io/pause:3.10.1"),
        (36, "registry.k8s.io/pause:3.10.2"),
        (37, "registry.k8s.io/pause:3.10.2"),
    ],
)
def test_sandbox_image_is_the_one_of_kubeadm(number: int, image: str) -> None:
    assert versions.sandbox_image(minor(number)) == image


def test_sandbox_image_can_come_from_another_registry() -> None:
    assert versions.sandbox_image(minor(33), "mirror.example:5000/k8s") == "mirror.example:5000/k8s/pause:3.10"
