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
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from . import problem_text, yaml_library
from .problems import Failure, Refusal, describe, message, without_secrets

NO_CRYPTOGRAPHY = (
    f"cryptography: found none for {sys.executable}, expected the distribution's [MissingPackage]. "
    "Install python3-cryptography. Have Ansible use the distribution's Python (ansible_python_interpreter)."
)


def require_cryptography(module: AnsibleModule, import_error: str | None) -> None:
    """End the module if there was an error at the import of cryptography. Check mode works without it."""
    if import_error and not module.check_mode:
        fail(module, NO_CRYPTOGRAPHY, exception=import_error)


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
    except (Failure, ValueError, OSError) as error:
        fail(module, error)


def fail(module: AnsibleModule, error: Exception | str, /, **values: Any) -> None:
    """End the module with an error, as text in ``msg`` and as data in ``problems``. It also returns these values."""
    if isinstance(error, Refusal):
        # Checks of files leave the name of the host empty.
        problems = [replace(one, host=one.host or socket.gethostname()) for one in error.problems]
        text = describe(problems)
    else:
        text = error if isinstance(error, str) else message(error)
        other_text, problems = problem_text.parse(text)
        if other_text:  # the data would lack a part of the cause
            problems = []
    fields = [{name: without_secrets(str(value)) for name, value in vars(one).items()} for one in problems]
    module.fail_json(msg=text, problems=fields, **values)
