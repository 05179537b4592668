# SPDX-License-Identifier: GPL-3.0-or-later
"""The report is written for everybody to read, so it has no secret that another program has printed."""

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, report
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._health.test_checks import NOW, state


def test_quoted_message_loses_its_secret():
    given = state({"conditions": {"w1": {"Ready": "refused with password=plum7731"}}})
    made = str(report.make(given, checks.run(given), "a", {}, NOW))
    assert ("refused with" in made, "plum7731" in made) == (True, False)
