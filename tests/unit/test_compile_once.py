# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a module, which Ansible sends as a zip file."""

import subprocess
import sys
import zipfile
from pathlib import Path

COMMON = Path(__file__).parents[2] / "plugins/module_utils/_common"
MAIN = """
import sys, common.problems
sys.addaudithook(lambda event, given: event == "compile" and print("compiles", given[1].rpartition("/")[2]))
import first, second
"""


def test_each_file_is_compiled_once_and_keeps_its_name(tmp_path):
    with zipfile.ZipFile(tmp_path / "module.zip", "w") as archive:
        for name in ("problems.py", "compile_once.py"):
            archive.write(COMMON / name, f"common/{name}")
        archive.writestr("common/__init__.py", "")
        archive.writestr("__main__.py", MAIN)
        for name in ("first.py", "second.py"):
            archive.writestr(name, "print('runs', (lambda: 0).__code__.co_filename.rpartition('/')[2])")
    printed = subprocess.check_output([sys.executable, "-I", tmp_path / "module.zip"], text=True)
    assert printed.splitlines() == ["compiles first.py", "runs first.py", "compiles second.py", "runs second.py"]
