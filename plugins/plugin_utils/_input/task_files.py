# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks a file of tasks with Ansible's syntax check. Its messages are not passed on, because they can quote secrets.

That check has no password for the vault, follows no includes, and reads no conditions. So this file reads the tasks,
follows imports and includes, and gives each task to the check by itself.
"""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import jinja2
import yaml
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from . import advice, documents, limits, syntax_check

_COLLECTIONS = ("kubeadm.ha", "ansible.legacy")
_SECTIONS = ("block", "rescue", "always")
_INCLUDE = re.compile(r"(?:ansible\.(?:builtin|legacy)\.)?(?P<how>import|include)_(?P<what>tasks|role)")
# With these keywords, a task can be skipped, or its failure can be harmless.
_OPTIONAL = re.compile(r"when|loop|with_\w+|ignore_errors|rescue|tags")
# Without a space after the colon, YAML makes a password a part of the name. So only its first word counts.
_KEYWORD_IN_ERROR = re.compile(r"'(\w+)[^']*' is not a valid attribute for a (?:Task|Block|Include)")
_MODULES_IN_ERROR = re.compile(r"conflicting action statements: (.+?), (\S+)")
_FULL_NAME = re.compile(r"\w+(\.\w+){2,}")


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
    with tempfile.NamedTemporaryFile(suffix=".yml") as empty_file:
        collector = _Collector(loader, empty_file.name)
        collector.add_file(_Place((path,)))
        mistake = syntax_check.first_mistake([task for task, _place in collector.tasks], loader.get_basedir())
    if mistake:
        raise _refused(mistake.message, path if mistake.index is None else str(collector.tasks[mistake.index][1]))
    for name, place in collector.roles.items():
        _check_role(name, place, loader.get_basedir())


class _Collector:
    """Collects the tasks of files.

    Attributes:
        tasks: each task and block, without the tasks that it has or imports.
        roles: the roles that have to exist.
    """

    def __init__(self, loader: DataLoader, empty_file: str) -> None:
        self.tasks: list[tuple[Mapping[str, Any], _Place]] = []
        self.roles: dict[str, _Place] = {}
        self._loader, self._empty_file = loader, empty_file
        self._checked: set[tuple[str, bool]] = set()

    def add_file(self, place: _Place) -> None:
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
            self._add_entry(task, replace(place, number=number))

    def _load(self, path: str) -> Any:
        try:
            limits.VARIABLE.check(os.path.getsize(path))
            content, _is_plain = self._loader._get_file_contents(path)
            documents.measure(documents.decoded(content, errors="replace"), limits.VARIABLE)
            return self._loader.load_from_file(path, cache="none")
        except limits.TooLarge as error:
            raise limits.TooLarge(f"{error.found} in {path}", error.expected) from None
        except (AnsibleError, OSError, yaml.YAMLError):
            action = "Correct the file. If it is encrypted, give the vault's password."
            raise InvalidTasks(f"a file that cannot be read as YAML, {path}", action) from None

    def _add_entry(self, entry: Mapping[str, Any], place: _Place) -> None:
        if place.must_run:
            _check_condition(entry, "when", place)
        if any(_OPTIONAL.fullmatch(str(keyword)) for keyword in entry):
            place = replace(place, must_run=False)
        if place.must_run:
            _check_values(entry, place)
        place = replace(place, collections=(*_as_list(entry.get("collections") or []), *place.collections))
        entry = {**entry, "collections": place.collections}
        if any(section in entry for section in _SECTIONS):
            self._add_block(entry, place)
        elif include := next(filter(None, (_INCLUDE.fullmatch(str(keyword)) for keyword in entry)), None):
            self._add_include(entry, include, place)
        else:
            self.tasks.append((entry, place))

    def _add_block(self, block: Mapping[str, Any], place: _Place) -> None:
        for section in _SECTIONS:
            if section not in block:
                continue
            if not _is_task_list(block[section]):
                raise InvalidTasks(f"{section} without a list of tasks in {place}")
            if block[section] and not block.get("block"):
                raise InvalidTasks(f"{section} without block in {place}")
            for task in block[section]:
                self._add_entry(task, place)
        self.tasks.append(({**block, **{section: [] for section in _SECTIONS}}, place))

    def _add_include(self, entry: Mapping[str, Any], include: re.Match[str], place: _Place) -> None:
        action, is_import = include[0], include["how"] == "import"
        if is_import:
            keywords = {keyword: value for keyword, value in entry.items() if keyword not in (action, "args")}
            self.tasks.append(({**keywords, "import_tasks": self._empty_file}, place))
            # An include has the same options, and the check does not load what it names.
            options = {f"include_{include['what']}": entry[action], "args": entry.get("args") or {}}
            self.tasks.append((options, place))
        else:
            self.tasks.append((entry, place))
        name = _included_name(entry[action] or entry.get("args"))
        if not name or "{" in name or not (is_import or place.must_run):
            return
        if include["what"] == "role":
            self.roles.setdefault(name, place)
        else:
            self._add_included_file(name, place)

    def _add_included_file(self, name: str, place: _Place) -> None:
        folders = map(os.path.dirname, reversed(place.files))
        candidates = (self._loader.path_dwim_relative(self._loader.get_basedir(), folder, name) for folder in folders)
        path = next(filter(os.path.isfile, candidates), None)
        if path is None:
            action = "Correct it. A relative path starts at the folder of that file."
            raise InvalidTasks(f"the missing file {name} in {place}", action)
        if path in place.files:
            raise InvalidTasks(f"an endless import of {name} in {place}")
        self.add_file(replace(place, files=(*place.files, path)))


def _included_name(options: Any) -> str:
    """Return the file or the role in the options of an import or an include."""
    if isinstance(options, Mapping):
        return str(options.get("file") or options.get("name") or options.get("role") or "")
    named = re.search(r"""\b(?:file|name|role)=["']?([^\s"']+)""", str(options))
    return named[1] if named else str(options or "").strip()


def _check_role(name: str, place: _Place, playbook_folder: str) -> None:
    """Check only that a role exists. Its files can need the vault, or the variables of the run."""
    task = {"import_role": {"name": name}, "collections": place.collections}
    mistake = syntax_check.first_mistake([task], playbook_folder)
    if mistake and f"role '{name}' was not found" in mistake.message:
        action = "Correct its name, or add its folder to roles_path."
        raise InvalidTasks(f"the unknown role {name} in {place}", action)


def _refused(message: str, place: str) -> InvalidTasks:
    """Say what a message of Ansible says, without the values that it quotes."""
    if unknown := _KEYWORD_IN_ERROR.search(message):
        return _unknown_keyword([unknown[1]], place)
    if modules := _MODULES_IN_ERROR.search(message):  # Ansible takes an unknown keyword for a second module
        names = [re.split(r"\W", name)[0] for name in modules.groups() if not _FULL_NAME.fullmatch(name)]
        if names:
            return _unknown_keyword(names, place)
    if modules or "module/action" in message:
        action = "Correct the task, or install the collection of its module."
        return InvalidTasks(f"an unknown module or keyword in {place}", action)
    if "cannot use loops" in message:
        return InvalidTasks(f"an import with a loop in {place}", "Use include_tasks or include_role.")
    action = "Correct the file. For details, import it in a playbook, and run ansible-playbook --syntax-check."
    return InvalidTasks(f"an option or a value that Ansible refuses in {place}", action)


def _unknown_keyword(names: Sequence[str], place: str) -> InvalidTasks:
    """Report the name that is similar to a keyword, or else the last one."""
    keywords = syntax_check.keywords()
    for name in reversed(names):
        found = f"the keyword {name} in {place}"
        if name in keywords:
            return InvalidTasks(found, "Move it to the tasks inside. Ansible does not allow it here.")
        if suggested := advice.choice(name, keywords):
            return InvalidTasks(found, f"Did you mean {suggested}?")
    action = "Correct its name. Indent an option of a module below that module."
    return InvalidTasks(f"the keyword {names[-1]} in {place}", action)


def _check_values(entry: Mapping[str, Any], place: _Place) -> None:
    """Check the values that Ansible reads only when it runs the task."""
    for keyword in ("until", "failed_when", "changed_when"):
        _check_condition(entry, keyword, place)
    for keyword in ("retries", "delay", "timeout"):
        value = entry.get(keyword)
        if not isinstance(value, str) or "{" in value:
            continue
        try:
            float(value)
        except ValueError:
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


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _is_task_list(value: Any) -> bool:
    return isinstance(value, list) and all(isinstance(task, Mapping) for task in value)
