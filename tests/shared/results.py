# SPDX-License-Identifier: GPL-3.0-or-later
"""The published schema of ``operation_result``."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import jsonschema


def _closed(schema: dict[str, Any]) -> dict[str, Any]:
    """The schema lets later releases add keys. This release has only the described ones."""
    return {**schema, "additionalProperties": False} if "required" in schema else schema


_SCHEMA = json.loads((Path(__file__).parents[2] / "meta/result.schema.json").read_text(), object_hook=_closed)


def validated(result: dict[str, Any]) -> dict[str, Any]:
    """Assert that a result has the documented form, and return it."""
    jsonschema.validate(result, _SCHEMA)
    return result
