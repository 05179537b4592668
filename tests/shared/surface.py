# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the public names of a checkout. It runs no code of the checkout.

``python tests/shared/surface.py CHECKOUT`` records the new ones under the checkout's version. See MAINTAINERS.md.
"""

from __future__ import annotations

import argparse
import ast
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml

RELEASED = Path(__file__).resolve().parents[1] / "unit/fixtures/released.txt"
KINDS = {"modules": "module", "filter": "filter", "lookup": "lookup", "callback": "callback"}

# What the name belongs to, and the name: ("module node_info option", "endpoint").
Name = tuple[str, str]


def load(text: str) -> Any:
    return yaml.load(text, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader)) or {}


def read(paths: Iterable[Path]) -> str:
    return "\n".join(path.read_text(encoding="utf-8") for path in paths)


def texts(path: Path) -> dict[str, str]:
    """The texts that a file assigns to names, such as DOCUMENTATION."""
    return {
        target.id: node.value.value
        for node in ast.walk(ast.parse(read([path])))
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)
        for target in node.targets
        if isinstance(target, ast.Name)
    }


def options(owner: str, found: Mapping[str, Any] | None, parent: str = "") -> Iterator[Name]:
    """Options, variables or return values, with their aliases, their choices and those inside them."""
    for name, spec in (found or {}).items():
        yield from ((owner, parent + one) for one in (name, *spec.get("aliases", ())))
        for choice in spec.get("choices", ()):
            yield owner, f"{parent}{name}={json.dumps(choice).strip(chr(34)).replace(' ', '_')}"
        for key in ("options", "suboptions", "contains"):
            yield from options(owner, spec.get(key), f"{parent}{name}.")


def roles(root: Path) -> Iterator[Name]:
    for path in root.glob("roles/*/meta/argument_specs.yml"):
        role = path.parents[1]
        yield "role", role.name
        for entry, spec in load(read([path]))["argument_specs"].items():
            if (role / f"tasks/{entry}.yml").exists():
                yield f"role {role.name} entry", entry
            yield from options(f"role {role.name} {entry} variable", spec.get("options"))


def plugins(root: Path) -> Iterator[Name]:
    """An old name that meta/runtime.yml redirects has all that its target has."""
    routing = load(read([root / "meta/runtime.yml"])).get("plugin_routing", {})
    fragments = {path.stem: texts(path) for path in root.glob("plugins/doc_fragments/*.py")}
    for folder, kind in KINDS.items():
        paths = {path.stem: path for path in root.glob(f"plugins/{folder}/[!_]*.py")}
        for name, route in routing.get(folder, {}).items():
            if target := paths.get(route.get("redirect", "").removeprefix("kubeadm.ha.")):
                paths[name] = target
        for name, path in paths.items():
            found = texts(path)
            documentation = load(found["DOCUMENTATION"])
            yield kind, name
            yield from options(f"{kind} {name} option", documentation.get("options"))
            yield from options(f"{kind} {name} return", load(found.get("RETURN", "")))
            for fragment in documentation.get("extends_documentation_fragment", []):
                file, _dot, part = fragment.removeprefix("kubeadm.ha.").partition(".")
                shared = fragments.get(file, {}).get(part.upper() or "DOCUMENTATION", "")
                yield from options(f"{kind} {name} option", load(shared).get("options"))


def statistics(root: Path) -> Iterator[Name]:
    """The results of playbooks for AWX and other programs."""
    text = read([*root.glob("playbooks/**/*.yml"), *root.glob("roles/*/tasks/*.yml")])
    for indent, block in re.findall(r"set_stats:\n( +)data:\n((?:\1 .*\n)+)", text + "\n"):
        yield from (("statistic", name) for name in re.findall(rf"^{indent}  (\w+):", block, re.MULTILINE))


def words(root: Path) -> set[str]:
    """All words in the code."""
    files = [path for folder in ("plugins", "roles", "playbooks", "extensions") for path in (root / folder).rglob("*")]
    return set(re.findall(r"\w+", read(path for path in files if path.suffix in (".py", ".yml", ".j2"))))


def names(root: Path) -> set[Name]:
    """All public names. Variables and codes count if they are both documented and in the code."""

    def documented(pattern: str, *pages: str) -> list[str]:
        return re.findall(pattern, read(path for page in pages for path in root.glob(page)), re.MULTILINE)

    in_code = words(root)
    of_runs = documented(r"(?:-e |^\| `)([a-z]+_\w+)[=`]", "README.md", "docs/operations/*.md")
    listed = {
        *(("variable", name) for name in documented(r"^\| `(cluster_\w+)`", "docs/variables.md")),
        *(("message", code) for code in documented(r"^\| `([^` ]+)`", "docs/messages.md")),
        *(("playbook variable", name) for name in of_runs if not name.startswith("cluster_")),
    }
    return {
        *(("playbook", path.stem) for path in root.glob("playbooks/*.yml")),
        *roles(root),
        *plugins(root),
        *statistics(root),
        # Some codes end with a variable part: Port-6443.
        *((owner, name) for owner, name in listed if re.split(r"\W", name)[0] in in_code),
    }


def version(root: Path) -> str:
    return str(load(read([root / "galaxy.yml"]))["version"])


def releases() -> dict[str, set[Name]]:
    """By version, the names that it has added. The oldest version comes first."""
    found = {}
    for number, block in re.findall(r"^\[(.+)]\n((?:\w.*\n)*)", read([RELEASED]), re.MULTILINE):
        lines = (line.partition(": ") for line in block.splitlines())
        found[number] = {(owner, name) for owner, _colon, some in lines for name in some.split()}
    return found


def released() -> set[Name]:
    return {name for added in releases().values() for name in added}


def record(number: str, found: set[Name]) -> None:
    recorded = releases()
    recorded.setdefault(number, set()).update(found - released())
    lines = [line for line in read([RELEASED]).splitlines() if line.startswith("#")]
    for release, added in recorded.items():
        by_owner: dict[str, list[str]] = {}
        for owner, name in sorted(added):
            by_owner.setdefault(owner, []).append(name)
        lines += ["", f"[{release}]", *(f"{owner}: {' '.join(some)}" for owner, some in by_owner.items())]
    RELEASED.write_text("\n".join(lines) + "\n", encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path, help="the folder with galaxy.yml")
    parser.add_argument("--amend", action="store_true", help="add to a recorded version that is not published yet")
    given = parser.parse_args()
    if not (given.checkout / "galaxy.yml").is_file():
        parser.error(f"{given.checkout} has no galaxy.yml")
    number = version(given.checkout)
    if number in releases() and not given.amend:
        parser.error(f"{number} is recorded. Raise the version in galaxy.yml, or use --amend if it is not published.")
    record(number, names(given.checkout))


if __name__ == "__main__":
    main()
