# SPDX-License-Identifier: GPL-3.0-or-later
"""Each format of the health report says the same, and text from the cluster stays text."""

from __future__ import annotations

import json
import re
from typing import Any
from xml.etree import ElementTree

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import formats

HOSTILE = '<img src=x>]]>&"\\{{ 7 * 7 }}\r\nError: forged\x00\x1b[2J\x9b\u2028\u202e\ud800\uffffé'


def finding(status: str = "fail", host: str = "w1", **other: str) -> dict[str, str]:
    usual = {"code": "Down", "subject": "kubelet", "found": "none", "expected": "one", "action": "Start it."}
    return {**usual, "status": status, "host": host, "waived": "", **other}


def report(*findings: dict[str, str], name: str = "lab", workers: int = 2) -> dict[str, Any]:
    hosts = [{"name": "cp1", "groups": ["control_plane", "etcd"], "status": "pass"}]
    hosts += [{"name": f"w{n}", "groups": ["workers"], "status": "fail" if n == 1 else "pass"} for n in range(workers)]
    return {
        "schema_version": 1,
        "time": "2030-01-02T03:04:05Z",
        "status": "fail",
        "cluster": {"name": name, "id": "", "endpoint": "192.0.2.10:6443"},
        "hosts": hosts,
        "findings": list(findings),
    }


MIXED = report(
    finding(code="Old", waived="It goes soon."),
    finding(),
    finding(found="two"),
    finding("unknown", "cluster"),
    finding("warn"),
    finding("pass", "cp1", code="Old", found="all is well", expected="", action="", waived="It goes soon."),
)


def test_text_has_the_worst_first_and_only_counts_passes() -> None:
    assert formats.text(MIXED).splitlines() == [
        "Health of cluster lab: fail. Checks: 2 fail, 1 unknown, 1 warn, 1 waived, 1 pass.",
        "Error: w1: kubelet: found none, expected one [Down]. Start it.",
        "Error: w1: kubelet: found two, expected one [Down]. Start it.",
        "Unknown: cluster: kubelet: found none, expected one [Down]. Start it.",
        "Warning: w1: kubelet: found none, expected one [Down]. Start it.",
        "Waived: w1: kubelet: found none, expected one [Old]. Start it. (waived: It goes soon.)",
        "Documentation: docs/messages.md#Down docs/messages.md#Old",
    ]


def test_formats_for_people_name_the_anchors_of_problems_only() -> None:
    given = report(finding(code="Port-6443"), finding("pass"))
    files = formats.files(given)
    for content in (formats.text(given), files["health.html"], files["health.xml"]):
        assert set(re.findall(r"docs/messages.md#([\w-]+)", content)) == {"Port"}
    assert "\n" not in formats.text(report(finding("pass")))


def test_text_has_one_line_for_the_same_problem_on_many_hosts() -> None:
    lines = formats.text(report(*(finding(host=f"w{n}") for n in [0, *range(300)]))).splitlines()
    assert [line.partition(": kubelet")[0] for line in lines[1:-1]] == ["Error: w0, w1, w2, w3, w4 and 295 more"]


def test_hostile_text_stays_text() -> None:
    hostile = dict.fromkeys(("code", "host", "subject", "found", "expected", "action", "waived"), HOSTILE)
    given = report(finding(**hostile), name=HOSTILE)
    lines, files = formats.text(given).split("\n"), formats.files(given)
    assert [line.isprintable() for line in lines] == [True, True, True]
    assert json.loads(files["health.json"].encode()) == given
    assert '<img src=x>]]>&"' in ElementTree.fromstring(files["health.xml"].encode()).findtext(".//skipped", "")
    assert b"<img" not in files["health.html"].encode()
    assert "{{ 7 * 7 }}" in files["health.html"]
    label = r'\w+="(?:[^"\\]|\\["\\])*"'
    for line in files["health.prom"].splitlines():
        assert re.fullmatch(rf"# (HELP|TYPE) .*|\w+\{{{label}(,{label})*\}} \d+", line)


def test_no_format_has_the_login_of_a_url() -> None:
    given = report(finding(found="no answer from https://me:hunter2@example.com/v2?token=hunter2"))
    for content in (formats.text(given), *formats.files(given).values()):
        assert "hunter2" not in content


def test_junit_has_a_test_with_its_own_name_for_each_finding() -> None:
    suite = ElementTree.fromstring(formats.files(MIXED)["health.xml"])[0]
    assert [suite.get(key) for key in ("tests", "failures", "errors", "skipped")] == ["6", "2", "1", "1"]
    assert [(case.get("classname"), case.get("name"), *(result.tag for result in case)) for case in suite] == [
        ("w1", "Down: kubelet", "failure"),
        ("w1", "Down: kubelet (2)", "failure"),
        ("cluster", "Down: kubelet", "error"),
        ("w1", "Down: kubelet (3)", "system-out"),
        ("w1", "Old: kubelet", "skipped"),
        ("cp1", "Old: kubelet"),
    ]
    assert suite[4][0].get("message") == "It goes soon."


def series(given: dict[str, Any]) -> list[str]:
    return re.findall(r"(?m)^kubeadm_ha_health_(.*)", formats.files(given)["health.prom"])


def test_metrics_count_findings_and_repeat_no_series() -> None:
    lines = series(MIXED)
    assert len({line.split()[0] for line in lines}) == len(lines)
    assert set(lines) >= {
        'last_run_timestamp_seconds{cluster="lab"} 1893553445',
        'status{cluster="lab",status="fail"} 1',
        'status{cluster="lab",status="pass"} 0',
        'hosts{cluster="lab",group="etcd",status="pass"} 1',
        'hosts{cluster="lab",group="etcd",status="fail"} 0',
        'findings{cluster="lab",status="fail"} 2',
        'problems{cluster="lab",code="Down",status="fail"} 2',
        'problems{cluster="lab",code="Old",status="waived"} 1',
    }


def test_metrics_do_not_grow_with_the_cluster() -> None:
    many = report(*(finding(host=f"w{n}", subject=f"pod {n}") for n in range(300)), workers=300)
    assert len(series(many)) == len(series(report(finding())))


def test_html_draws_the_worst_hosts_first_and_links_them_to_their_findings() -> None:
    page = formats.files(MIXED)["health.html"]
    tiles = re.findall(r'href="#([\w-]+)"><b>(\w+)</b> <small>. (\w+)', page)
    assert [tile[1:] for tile in tiles] == [("cp1", "pass"), ("cp1", "pass"), ("w1", "fail"), ("w0", "pass")]
    assert "Load balancers" not in page
    own = page.partition(f'id="{tiles[2][0]}"')[2].partition("</section>")[0]
    assert re.findall(r'<article class="(\w+)"', own) == ["fail", "fail", "warn", "waived"]
    assert "It goes soon." in own


def test_html_folds_passes_and_long_lists_of_hosts_away() -> None:
    given = report(*(finding(host=f"w{n}") for n in range(300)), finding("pass", found="all is well"), workers=300)
    page = formats.files(given)["health.html"].partition("</main>")[0]
    unfolded = re.sub(r"(?s)</summary>.*?</details>", "", page)
    assert unfolded.count("<article") == 1
    assert "and 288 more: 288 pass" in unfolded
    for folded in ("all is well", "w299"):
        assert folded in page
        assert folded not in unfolded


def test_junit_fails_with_the_job():
    def failures(**options):
        return int(ElementTree.fromstring(formats.files(MIXED, **options)["health.xml"]).get("failures"))

    warnings = [one for one in MIXED["findings"] if one["status"] == "warn" and not one["waived"]]
    assert failures(warnings_fail=True) - failures() == len(warnings) > 0
