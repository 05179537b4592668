# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the certificates that the inventory has."""

from __future__ import annotations

import warnings

BEGIN = "-----BEGIN CERTIFICATE-----"


def is_certificate(pem: str) -> bool:
    """Return whether ``cryptography`` can read the first certificate of a text. Ansible depends on this library."""
    from cryptography import x509  # the import takes time, and most inventories have no certificate

    lines = filter(None, map(str.strip, pem.splitlines()))  # Go accepts empty lines, and the library does not
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # some public CAs, and older ones of kubeadm, have the serial number 0
            x509.load_pem_x509_certificate("\n".join(lines).encode())
    except (ValueError, x509.InvalidVersion):
        return False
    return True


def has_only_whole_certificates(pem: str) -> bool:
    """Return whether a text has certificates, and none of them is damaged."""
    return BEGIN in pem and all(is_certificate(BEGIN + rest) for rest in pem.split(BEGIN)[1:])
