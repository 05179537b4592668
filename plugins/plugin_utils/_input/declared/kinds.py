# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a declaration says about a variable, a role or a message code.

After a change in this folder, run ``make generate``. It writes the documentation and the argument specs.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import Type


class Variable(NamedTuple):
    """A ``cluster_`` variable of the inventory. Its texts are Markdown, with links that start in docs/.

    Attributes:
        default: if it is not set; None if there is none, or if it depends on other variables.
        default_text: how the documentation says the default, if the value alone does not say it.
        choices: the values that it can have, if not all of its type.
        words: texts that it accepts instead of a value of its type. With ``none``, false means the same.
        form: the check of its value, if not every value of its type is right.
        can_be_empty: an empty text is a value. For all other variables, it means that they are not set.
        secret: no message shows its value.
        shared: all hosts must have the same value.
        groups: only values of hosts in these groups have an effect. Empty for all groups.
    """

    type: type
    description: str
    default: Any = None
    default_text: str = ""
    choices: tuple[str, ...] = ()
    words: tuple[str, ...] = ()
    form: Type | None = None
    can_be_empty: bool = False
    secret: bool = False
    shared: bool = False
    groups: tuple[str, ...] = ()


class Option(NamedTuple):
    """A variable of one role or playbook, such as ``upgrade_batch``. Its texts have Ansible's markup.

    Attributes:
        type: as in Ansible's argument specs. So are ``required``, ``elements``, ``choices`` and ``no_log``.
        default: None if there is none, or if a template computes it, as in a role's defaults/main.yml.
        default_text: how the documentation says the default, if the value alone does not say it.
        form: the check of its value, if not every value of its type is right.
        stands_for: the ``cluster_`` variable whose checks its value must pass, too.
        fields: the keys of a mapping, or of each mapping in a list.
    """

    type: str
    description: str
    default: Any = None
    default_text: str = ""
    required: bool = False
    elements: str = ""
    choices: tuple[str, ...] = ()
    no_log: bool = False
    form: Type | None = None
    stands_for: str = ""
    fields: Mapping[str, Option] | None = None
    version_added: str = ""

    def argument_spec(self) -> dict[str, Any]:
        """Return what Ansible needs to validate a value."""
        given = {
            "type": self.type,
            "elements": self.elements,
            "choices": list(self.choices),
            "required": self.required,
            "no_log": self.no_log,
            "options": {name: field.argument_spec() for name, field in (self.fields or {}).items()},
        }
        spec = {key: value for key, value in given.items() if value}
        return spec if self.default is None else {**spec, "default": self.default}


class EntryPoint(NamedTuple):
    """A task file of a role that users can run.

    Attributes:
        description: its paragraphs.
        options: the names of the role's options that it reads. None for all.
    """

    summary: str
    description: list[str]
    version_added: str
    options: list[str] | None = None


class Role(NamedTuple):
    """The interface of a role.

    Attributes:
        in_readme: the variables in the table of its README: the main options, and ``cluster_`` variables.
    """

    entry_points: Mapping[str, EntryPoint]
    options: Mapping[str, Option]
    in_readme: list[str]


class Code(NamedTuple):
    """What the code of a message means, and what to do. Its texts are Markdown, with links that start in docs/."""

    meaning: str
    action: str
