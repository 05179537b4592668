# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes Python keep the bytecode of Ansible's modules and plugins, which it compiles again for each task.

`make test` uses this on this machine and on the hosts, because they share its processors. Benchmarks do not.
"""

from __future__ import annotations

import _imp
import builtins
import marshal
import os
import sys

_FOLDER = f"/var/cache/kubeadm-ha-bytecode/{sys.implementation.cache_tag}-{sys.flags.optimize}"
_compile = builtins.compile


def _cached(source: object, filename: object, mode: str, *more: object, **options: object) -> object:
    plain = not more and {"flags": 0, **options} == {"flags": 0, "dont_inherit": True}
    if not (plain and mode == "exec" and isinstance(source, bytes) and "ansible" in str(filename)):
        return _compile(source, filename, mode, *more, **options)  # type: ignore[call-overload]  # passes all on
    path = f"{_FOLDER}/{_imp.source_hash(0, source).hex()}"
    try:
        with open(path, "rb") as stored:
            code = marshal.loads(stored.read())
    except (OSError, EOFError, ValueError):
        code = _compile(source, str(filename), mode, dont_inherit=True)
        try:
            os.makedirs(_FOLDER, exist_ok=True)
            with open(f"{path}.{os.getpid()}", "wb") as new:
                new.write(marshal.dumps(code))
            os.replace(f"{path}.{os.getpid()}", path)
        except OSError:  # a full disk, or a user who is not root
            pass
    _imp._fix_co_filename(code, str(filename))  # type: ignore[attr-defined]  # as importlib does
    return code


builtins.compile = _cached  # type: ignore[assignment]  # the same calls, with looser types
