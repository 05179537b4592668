# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks a file of tasks with Ansible's own parser. Its messages are not passed on, because they can quote secrets."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

import jinja2
import yaml
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.mod_args import ModuleArgsParser
from ansible.playbook.block import Block
from ansible.playbook.role.include import RoleInclude
from ansible.playbook.role_include import IncludeRole
from ansible.playbook.task import Task
from ansible.playbook.task_include import TaskInclude

from . import advice, documents, limits

_COLLECTIONS = ("kubeadm.ha", "ansible.legacy")
_SECTIONS = ("block", "rescue", "always")
_INCLUDES = {
    "import_tasks": TaskInclude,
    "include_tasks": TaskInclude,
    "import_role": IncludeRole,
    "include_role": IncludeRole,
}
# With these keywords, a task can be skipped, or its failure can be harmless.
_OPTIONAL = re.compile(r"when|loop|with_\w+|ignore_errors|rescue|tags")
# Ansible's parser does not expect every type.
_PARSER_ERRORS = (AnsibleError, AttributeError, LookupError, TypeError, ValueError)


class InvalidTasks(Exception):
    """Ansible would refuse the file."""

    def __init__(self, found: str, action: str = "Correct the file.") -> None:
        super().__init__(found)
        self.found, self.action = found, action


@dataclass(frozen=True)
class _Place:
    """Where a task is.

    Attributes:
        files: the chain of imports. The last one has the task.
        number: the position of the task or block at the top level of that file.
        must_run: nothing can skip the task. Otherwise, only those mistakes count that Ansible finds when loading.
        collections: where Ansible searches for modules and roles.
    """

    files: tuple[str, ...]
    number: int = 0
    must_run: bool = True
    collections: tuple[str, ...] = _COLLECTIONS

    def __str__(self) -> str:
        return f"task {self.number} of {self.files[-1]}"


def validate(path: str, loader: DataLoader) -> None:
    """Check a file, and the files that it names without a template.

    Raises:
        InvalidTasks: Ansible would refuse one of them.
        limits.TooLarge: one of them is beyond the limits.
    """
    if not os.path.isfile(path):
        raise InvalidTasks(f"no file {path}", "Correct it. A relative path starts at the inventory's folder.")
    _Validator(loader).check_file(_Place((path,)))


class _Validator:
    def __init__(self, loader: DataLoader) -> None:
        self._loader = loader
        self._checked: set[tuple[str, bool]] = set()

    def check_file(self, place: _Place) -> None:
        path = place.files[-1]
        if (path, place.must_run) in self._checked:
            return
        self._checked.add((path, place.must_run))
        limits.VARIABLE.check(0, depth=len(place.files))
        tasks = self._load(path)
        if not tasks and len(place.files) > 1:
            return
        if not _is_task_list(tasks):
            raise InvalidTasks(f"no list of tasks in {path}")
        if any("hosts" in task for task in tasks):
            raise InvalidTasks(f"a playbook in {path}", "Write only its tasks.")
        for number, task in enumerate(tasks, 1):
            self._check_entry(task, replace(place, number=number))

    def _load(self, path: str) -> Any:
        try:
            limits.VARIABLE.check(os.path.getsize(path))
            content, _is_plain = self._loader._get_file_contents(path)
            documents.measure(content.decode(errors="replace"), limits.VARIABLE)
            return self._loader.load_from_file(path, cache="none")
        except limits.TooLarge as error:
            raise limits.TooLarge(f"{error.found} in {path}", error.expected) from None
        except (AnsibleError, OSError, yaml.YAMLError):
            action = "Correct the file. If it is encrypted, give the vault's password."
            raise InvalidTasks(f"a file that cannot be read as YAML, {path}", action) from None

    def _check_entry(self, entry: Mapping[str, Any], place: _Place) -> None:
        if place.must_run:
            _check_condition(entry, "when", place)
        if any(_OPTIONAL.fullmatch(str(keyword)) for keyword in entry):
            place = replace(place, must_run=False)
        place = replace(place, collections=(*_as_list(entry.get("collections") or []), *place.collections))
        # Ansible needs the play to resolve groups of modules.
        entry = {keyword: value for keyword, value in entry.items() if keyword != "module_defaults"}
        if any(section in entry for section in _SECTIONS):
            self._check_block(entry, place)
        else:
            self._check_task(entry, place)

    def _check_block(self, block: Mapping[str, Any], place: _Place) -> None:
        for section in _SECTIONS:
            if section not in block:
                continue
            if not _is_task_list(block[section]):
                raise InvalidTasks(f"{section} without a list of tasks in {place}")
            if block[section] and not block.get("block"):
                raise InvalidTasks(f"{section} without block in {place}")
            for task in block[section]:
                self._check_entry(task, place)
        keywords = {keyword: value for keyword, value in block.items() if keyword not in _SECTIONS}
        try:
            Block.load({**keywords, "block": []}, loader=self._loader)
        except _PARSER_ERRORS:
            raise _refused([keyword for keyword in keywords if keyword not in Block.fattributes], place) from None

    def _check_task(self, entry: Mapping[str, Any], place: _Place) -> None:
        task = self._parse(entry, place)
        action = _short_name(task.action)
        is_import = action in ("import_tasks", "import_role")
        if is_import and task.loop is not None:
            raise InvalidTasks(f"{action} with a loop in {place}", f"Use {action.replace('import', 'include')}.")
        if place.must_run:
            _check_values(task, entry, place)
        if not is_import and not place.must_run:
            return
        if isinstance(task, IncludeRole):
            self._check_role(str(task.args.get("name", task.args.get("role"))), place)
        elif isinstance(task, TaskInclude):
            self._check_included(str(task.args["_raw_params"]), place)

    def _parse(self, entry: Mapping[str, Any], place: _Place) -> Any:
        fields = {**entry, "collections": list(place.collections)}
        try:
            action = ModuleArgsParser(fields, collection_list=list(place.collections)).parse()[0]
        except _PARSER_ERRORS:
            remedy = "Correct the task, or install the collection of its module."
            raise InvalidTasks(f"an unknown module or keyword in {place}", remedy) from None
        task_class = _INCLUDES.get(_short_name(action), Task)
        try:
            return task_class.load(fields, loader=self._loader)
        except _PARSER_ERRORS:
            is_dynamic = task_class is not Task and _short_name(action).startswith("include_")
            allowed = {
                action,
                "local_action",
                *(task_class.VALID_INCLUDE_KEYWORDS if is_dynamic else task_class.fattributes),
            }
            unknown = [keyword for keyword in entry if keyword not in allowed]
            raise _refused(sorted(unknown, key=lambda keyword: str(keyword).startswith("with_")), place) from None

    def _check_role(self, name: str, place: _Place) -> None:
        if "{" in name:
            return
        try:
            RoleInclude.load({"role": name}, None, loader=self._loader, collection_list=list(place.collections))
        except AnsibleError:
            action = "Correct its name, or add its folder to roles_path."
            raise InvalidTasks(f"the unknown role {name} in {place}", action) from None

    def _check_included(self, name: str, place: _Place) -> None:
        if "{" in name:
            return
        folders = map(os.path.dirname, reversed(place.files))
        candidates = (self._loader.path_dwim_relative(self._loader.get_basedir(), folder, name) for folder in folders)
        path = next(filter(os.path.isfile, candidates), None)
        if path is None:
            action = "Correct it. A relative path starts at the folder of that file."
            raise InvalidTasks(f"the missing file {name} in {place}", action)
        if path in place.files:
            raise InvalidTasks(f"an endless import of {name} in {place}")
        self.check_file(replace(place, files=(*place.files, path)))


def _refused(unknown_keywords: list[str], place: _Place) -> InvalidTasks:
    if not unknown_keywords:
        return InvalidTasks(f"an option or a value that Ansible refuses in {place}")
    # Without a space after the colon, YAML makes a password a part of the name.
    keyword = re.split(r"\W", str(unknown_keywords[0]))[0]
    found = f"the keyword {keyword} in {place}"
    if keyword in Task.fattributes:
        return InvalidTasks(found, "Move it to the tasks inside. Ansible does not allow it here.")
    if suggested := advice.choice(keyword, Task.fattributes):
        return InvalidTasks(found, f"Did you mean {suggested}?")
    return InvalidTasks(found, "Correct its name. Indent an option of a module below that module.")


def _check_values(task: Any, entry: Mapping[str, Any], place: _Place) -> None:
    """Check the values that Ansible reads only when it runs the task."""
    for keyword in ("until", "failed_when", "changed_when"):
        _check_condition(entry, keyword, place)
    for keyword in ("retries", "delay", "timeout"):
        value = entry.get(keyword)
        if not isinstance(value, str) or "{" in value:
            continue
        try:
            task.get_validated_value(keyword, task.fattributes[keyword], value, None)
        except _PARSER_ERRORS:
            action = "Write only a number. Times are in seconds."
            raise InvalidTasks(f"{keyword} without a number in {place}", action) from None


def _check_condition(entry: Mapping[str, Any], keyword: str, place: _Place) -> None:
    for condition in _as_list(entry.get(keyword)):
        # Ansible has its own rules for templates in conditions, and for backslashes.
        if not isinstance(condition, str) or not condition.strip() or re.search(r"[{\\]", condition):
            continue
        try:
            jinja2.Environment(autoescape=True).parse(f"{{{{ {condition} }}}}")
        except (jinja2.TemplateSyntaxError, RecursionError):
            raise InvalidTasks(f"a syntax error after {keyword} in {place}") from None


def _short_name(action: object) -> str:
    return re.sub(r"^ansible\.(builtin|legacy)\.", "", str(action))


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _is_task_list(value: Any) -> bool:
    return isinstance(value, list) and all(isinstance(task, Mapping) for task in value)
