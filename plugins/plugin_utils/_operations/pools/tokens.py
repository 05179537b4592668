# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens to the token of a pool. Each pool has one. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

_HOUR = 3600
# A token with less time could expire during the run. The clocks of the hosts may also differ by this much.
_MARGIN_SECONDS = 60


@dataclass(frozen=True)
class Decision:
    """The options of the module ``pool_token``.

    Attributes:
        revoked: the IDs of the tokens to delete.
        kept: the ID of the token that stays, or empty.
        hours: the new lifetime of that token, or of a new one; 0 for no change.
    """

    revoked: list[str]
    kept: str = ""
    hours: int = 0


def decide(tokens: Sequence[Mapping[str, Any]], hours: int, now: float, *, revoke: bool) -> Decision:
    """Keep the token that is valid for the longest time. With 0 hours, the pool keeps none.

    A token is renewed after half of its life, so that one failed run of a schedule does no harm.
    """
    usable = [token for token in tokens if token["expires"] > now + _MARGIN_SECONDS and hours and not revoke]
    kept = max(usable, key=lambda token: (token["expires"], token["id"]), default=None)
    revoked = sorted(token["id"] for token in tokens if token is not kept)
    if kept is None:
        return Decision(revoked, hours=hours)
    has_right_lifetime = hours * _HOUR / 2 <= kept["expires"] - now <= hours * _HOUR + _MARGIN_SECONDS
    return Decision(revoked, kept["id"], 0 if has_right_lifetime else hours)
