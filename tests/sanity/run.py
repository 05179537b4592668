# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ansible-test sanity on the clone's files: all of its tests, none ignored.

ansible-test must run in a folder ansible_collections/kubeadm/ha, so this script copies the clone to such a folder.
ansible-test keeps a virtual environment for each test in the home directory. This script therefore sets a separate,
persistent home directory next to the lab's caches. ansible-test compiles and imports modules with the Python that runs
this script, and with every other available Python.
"""

from __future__ import annotations

import argparse
import ast
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as tree
from collections import defaultdict
from pathlib import Path
from types import SimpleNamespace

from ansible_test._internal.constants import SUPPORTED_PYTHON_VERSIONS
from ansible_test._internal.python_requirements import get_venv_packages

CLONE = Path(__file__).resolve().parents[2]
CACHES = Path.home() / ".cache" if os.geteuid() else Path("/var/cache")
HOME = Path(os.environ.get("SANITY_CACHE") or CACHES / "kubeadm-ha-sanity").absolute()
PYTHON = ".".join(platform.python_version_tuple()[:2])
# The collection's symbolic link points to the clone. In the copy, the link would be broken.
LEFT_OUT = (".collections/",)
# ansible-test prints this message if a test has no matching files. Any other reason to skip a test is a failure here.
NOTHING_TO_TEST = "No tests applicable."

# Replaces the get-pip.py that ansible-test downloads from its own server. The installed pip does the same work.
BOOTSTRAP = """\
import subprocess
import sys

asked = [argument for argument in sys.argv[1:] if argument not in ("--no-setuptools", "--no-wheel")]
sys.exit(subprocess.call([{python!r}, "-m", "pip", "--python", sys.executable, "install", "--quiet", *asked]))
"""


def copy_clone(collection: Path) -> None:
    """Copy the current content of the files that git tracks or would add."""
    listed = subprocess.run(
        ["git", "-C", CLONE, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        check=True,
        capture_output=True,
        text=True,
    )
    for name in filter(None, listed.stdout.split("\0")):
        source, target = CLONE / name, collection / name
        if name.startswith(LEFT_OUT) or not os.path.lexists(source):
            continue
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(source, target, follow_symlinks=False)


def furnish_home() -> None:
    """Write this machine's pip configuration and get-pip.py to the home directory, where ansible-test reads them."""
    settings: dict[str, dict[str, str]] = defaultdict(dict)
    configured = subprocess.run(
        [sys.executable, "-m", "pip", "config", "list"], check=True, capture_output=True, text=True
    )
    for line in configured.stdout.splitlines():
        key, value = line.split("=", 1)
        section, name = key.rsplit(".", 1)
        # Environment variables take precedence, as in pip. ansible-test does not pass them to its child processes.
        section = "global" if section == ":env:" else section
        settings[section].setdefault(name, "\n    ".join(str(ast.literal_eval(value)).split()))
    sections = (
        "\n".join([f"[{section}]", *(f"{name} = {value}" for name, value in entries.items())])
        for section, entries in settings.items()
    )
    write(HOME / ".config/pip/pip.conf", "\n".join([*sections, ""]))
    version = get_venv_packages(SimpleNamespace(version=PYTHON))["pip"]
    write(HOME / f".ansible/test/cache/get_pip_{version.replace('.', '_')}.py", BOOTSTRAP.format(python=sys.executable))


def write(path: Path, content: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(content)


def interpreters() -> list[str]:
    """The Python versions that can run modules on a node and that are available on this machine."""
    found = [f"--target-python={PYTHON}"]
    for version in SUPPORTED_PYTHON_VERSIONS:
        path = shutil.which(f"python{version}")
        if not path or version == PYTHON:
            continue
        # A command in the PATH can be a shim for a Python version that is not selected.
        probe = [path, "-c", "import sys, venv; print(sys.executable)"]
        done = subprocess.run(probe, capture_output=True, text=True, check=False)
        if done.returncode == 0:
            found.append(f"--target-python={version}@{done.stdout.strip()}")
    return found


def gather(folder: Path) -> tuple[tree.Element, list[str]]:
    """Merge all reports. Also return the tests that ansible-test skipped although they had files to test."""
    suites = tree.Element("testsuites")
    skipped = []
    for path in sorted(folder.glob("*.xml")):
        suites.extend(tree.parse(path).getroot())
    for case in suites.iter("testcase"):
        reason = case.findtext("skipped")
        if reason is not None and reason.strip() != NOTHING_TO_TEST:
            skipped.append(f"{case.get('name')}: skipped: {reason.strip()}")
    return suites, skipped


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], epilog="The rest goes to ansible-test.")
    parser.add_argument("--junit-xml", type=Path, metavar="FILE", help="write a report of all tests")
    options, more = parser.parse_known_args()
    furnish_home()
    with tempfile.TemporaryDirectory(prefix="sanity-") as folder:
        collection = Path(folder) / "ansible_collections" / "kubeadm" / "ha"
        copy_clone(collection)
        command = ["ansible-test", "sanity", "--junit", f"--controller=origin:python={PYTHON}", *interpreters(), *more]
        done = subprocess.run(command, cwd=collection, env={**os.environ, "HOME": str(HOME)}, check=False)
        suites, skipped = gather(collection / "tests" / "output" / "junit")
    if options.junit_xml:
        tree.ElementTree(suites).write(options.junit_xml)
    for line in skipped:
        print(line, file=sys.stderr)
    return done.returncode or bool(skipped)


if __name__ == "__main__":
    sys.exit(main())
