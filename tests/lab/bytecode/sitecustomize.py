# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes Python keep what Ansible computes again for each task: the bytecode and the imports of its modules.

Most tests use this on this machine and on the hosts, because they share its processors. Benchmarks do not.
"""

from __future__ import annotations

import _imp
import builtins
import gc
import marshal
import os
import sys

_FOLDER = f"/var/cache/kubeadm-ha-bytecode/{sys.implementation.cache_tag}-{sys.flags.optimize}"
_ONLY_AST = 0x400  # ast.PyCF_ONLY_AST; hosts need not import that module
_compile = builtins.compile


def _imports(source: bytes) -> str:
    """A program with the same imports. Ansible takes those inside of other statements for optional."""
    import ast

    tree = ast.parse(source)
    found = [node for node in ast.walk(tree) if isinstance(node, (ast.Import, ast.ImportFrom))]
    return "\n".join(("" if node in tree.body else "if 1: ") + ast.unparse(node) for node in found)


def _kept(source: bytes, filename: str, *, imports: bool) -> object:
    path = f"{_FOLDER}/{_imp.source_hash(imports, source).hex()}"
    try:
        with open(path, "rb") as stored:
            return marshal.loads(stored.read())
    except (OSError, EOFError, ValueError):
        pass
    made = _imports(source) if imports else _compile(source, filename, "exec", dont_inherit=True)
    try:
        os.makedirs(_FOLDER, exist_ok=True)
        with open(f"{path}.{os.getpid()}", "wb") as new:
            new.write(marshal.dumps(made))
        os.replace(f"{path}.{os.getpid()}", path)
    except OSError:  # a full disk, or a user who is not root
        pass
    return made


def _cached(source: object, filename: object, mode: str, *more: object, **options: object) -> object:
    if mode == "exec" and isinstance(source, bytes):
        if more == (_ONLY_AST,) and sys._getframe(1).f_globals.get("__name__") == "ansible.executor.module_common":
            source = _kept(source, str(filename), imports=True)
        elif not more and {"flags": 0, **options} == {"flags": 0, "dont_inherit": True} and "ansible" in str(filename):
            code = _kept(source, str(filename), imports=False)
            _imp._fix_co_filename(code, str(filename))  # type: ignore[attr-defined]  # as importlib does
            return code
    return _compile(source, filename, mode, *more, **options)  # type: ignore[call-overload]  # passes all on


builtins.compile = _cached  # type: ignore[assignment]  # the same calls, with looser types
# Ansible forks for each task, and a collection would then copy most of the memory. Tests live longer, and need them.
if not any(word.endswith("pytest") for word in getattr(sys, "orig_argv", ())):
    gc.set_threshold(200_000)
