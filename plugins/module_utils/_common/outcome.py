# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How modules fail."""

from __future__ import annotations

import contextlib
import socket
import sys
from collections.abc import Iterator
from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from . import yaml_library
from .problems import Failure, Refusal, describe, message

NO_CRYPTOGRAPHY = (
    f"cryptography: found none for {sys.executable}, expected the distribution's [MissingPackage]. "
    "Install python3-cryptography. Have Ansible use the distribution's Python (ansible_python_interpreter)."
)


def require_cryptography(module: AnsibleModule, import_error: str | None) -> None:
    """End the module if there was an error at the import of cryptography. Check mode works without it."""
    if import_error and not module.check_mode:
        module.fail_json(msg=NO_CRYPTOGRAPHY, exception=import_error)


def require_yaml(module: AnsibleModule) -> None:
    """End the module if the host has no PyYAML. Call it before the first change, because the module then runs again."""
    if not yaml_library.is_available():
        module.fail_json(msg=yaml_library.MISSING)


@contextlib.contextmanager
def reported(module: AnsibleModule) -> Iterator[None]:
    """End the module with the message of an expected error, and without a traceback. Begins with ``require_yaml``."""
    require_yaml(module)
    try:
        yield
    except Refusal as refusal:
        # Checks of files leave the name of the host empty.
        problems = (replace(one, host=one.host or socket.gethostname()) for one in refusal.problems)
        module.fail_json(msg=describe(problems))
    except (Failure, ValueError, OSError) as error:
        module.fail_json(msg=message(error))
