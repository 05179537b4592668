# SPDX-License-Identifier: GPL-3.0-or-later
"""Loads a state of the tests, and builds it first if necessary: ``load_state.py NAME``.

Tests import their release with the newest version first, and the soak test with the oldest. In a process of its own,
this program can do as tests do. So it shares their saved states, and does not replace them with older clusters.
"""

import os
import sys

from kubelab.releases import order

if __name__ == "__main__":
    wanted = os.environ["KUBERNETES_VERSION"]
    os.environ["KUBERNETES_VERSION"] = ":".join(sorted(wanted.split(":"), key=order, reverse=True))
    import states

    os.environ["KUBERNETES_VERSION"] = wanted
    states.load(states.STATES[sys.argv[1]])
