# SPDX-License-Identifier: GPL-3.0-or-later
"""Small manifests of static pods."""


def pod(*flags, image="registry.example/program:v1"):
    """A Pod in kubeadm's layout, with these arguments."""
    lines = "".join(f"    - {flag}\n" for flag in flags)
    return f"spec:\n  containers:\n  - image: {image}\n    command:\n    - program\n{lines}"
