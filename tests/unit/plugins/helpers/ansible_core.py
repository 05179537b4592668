# SPDX-License-Identifier: GPL-3.0-or-later
"""Two functions of ansible-core 2.19, also for version 2.18."""

from __future__ import annotations

import json
from contextlib import AbstractContextManager
from typing import Any
from unittest import mock

from ansible import template
from ansible.module_utils import basic

IS_OLD = not hasattr(template, "trust_as_template")


def trust_as_template(text: str) -> str:
    """Mark a text as a template. Before 2.19, each text is a template."""
    return text if IS_OLD else template.trust_as_template(text)


def patch_module_args(args: dict[str, Any]) -> AbstractContextManager[Any]:
    """Give these arguments to the next AnsibleModule."""
    if IS_OLD:
        return mock.patch.object(basic, "_ANSIBLE_ARGS", json.dumps({"ANSIBLE_MODULE_ARGS": args}).encode())
    from ansible.module_utils import testing

    return testing.patch_module_args(args)
