# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The health report for a terminal, a browser, a CI server and Prometheus. Pure."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import jinja2

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some, without_secrets

from .finding import NOT_CHECKED, documentation

Record = Mapping[str, Any]

# Worst first.
_STATES = {"fail": "Error", "unknown": "Unknown", "warn": "Warning", "waived": "Waived", "pass": "Passed"}
_STATUSES = [state for state in _STATES if state != "waived"]
_GROUPS = {"load_balancers": "Load balancers", "control_plane": "Control planes", "etcd": "etcd", "workers": "Workers"}
# JUnit has no warnings. They pass, and their text is the output of the test.
_JUNIT = {"fail": "failure", "unknown": "error", "warn": "system-out", "waived": "skipped"}
_PAGE = Path(__file__).with_name("health.html.j2")


def text(report: Record) -> str:
    """Return the content of health.json as text: a heading, a line for each problem, and the anchors of the codes."""
    report = _printable(report)
    findings = _findings(report)
    heading = f"Health of cluster {report['cluster']['name']}: {report['status']}. Checks: {_counts(findings)}."
    shown = [finding for finding in findings if finding["status"] != "pass" and not _is_folded_away(finding)]
    anchors = dict.fromkeys(documentation(finding["code"]) for finding in shown)
    ending = [f"Documentation: {' '.join(anchors)}"] if anchors else []
    return "\n".join([heading, *lines(report["findings"]), *ending])


def lines(records: Iterable[Record]) -> list[str]:
    """Return a line for each finding that has not passed. Findings that differ only in their host share a line."""
    findings = [finding for finding in _findings(_printable({"findings": [*records]})) if finding["status"] != "pass"]
    printed = []
    for finding in _worst_first(map(_as_bad_as_its_effects, _with_shared_reasons(_folded(findings)))):
        printed.append(f"{_STATES[finding['status']]}: {_line(finding, some(finding['hosts']))}")
        printed += _effect_lines(finding["effects"])
    return printed


def _as_bad_as_its_effects(finding: Record) -> Record:
    """A host that does not answer is only unknown. If its node is not Ready, too, its line is an error."""
    return {**finding, "status": _worst_first([finding, *finding["effects"]])[0]["status"]}


def _is_folded_away(finding: Record) -> bool:
    """Return whether this is a check that could not run because of another finding. The text only counts those."""
    return finding["action"] == NOT_CHECKED and "cause_code" in finding


def _with_shared_reasons(findings: Sequence[Record]) -> Iterator[Record]:
    """Yield the findings. Of the checks that could not run for the same reason, the first one counts the others."""
    alike: dict[tuple[str, str], list[Record]] = {}
    for finding in findings:
        if finding["action"] == NOT_CHECKED:
            alike.setdefault((finding["status"], finding["found"]), []).append(finding)
    for finding in findings:
        if finding["action"] != NOT_CHECKED:
            yield finding
            continue
        first, *others = alike[finding["status"], finding["found"]]
        if finding is first:
            yield {**first, "effects": others}


def _folded(findings: Iterable[Record]) -> list[Record]:
    """Return merged findings, each with its ``effects``. An effect whose cause is not among them stands alone."""
    findings = list(findings)
    present = {(finding["code"], finding["host"]) for finding in findings}
    effects: dict[tuple[str, str], list[Record]] = {}
    independent = []
    for finding in findings:
        cause = (finding.get("cause_code", ""), finding.get("cause_host", ""))
        if cause in present:
            effects.setdefault(cause, []).append(finding)
        else:
            independent.append(finding)
    folded: list[Record] = []
    for merged in _merged(independent):
        its_effects: list[Record] = []
        for host in merged["hosts"]:
            its_effects += effects.pop((merged["code"], host), ())
        folded.append({**merged, "effects": its_effects})
    return folded


def _effect_lines(effects: Sequence[Record]) -> Iterator[str]:
    """Yield one line for each code, with the first of its findings, and one for all checks that could not run."""
    not_checked = [effect for effect in effects if effect["action"] == NOT_CHECKED]
    effects = [effect for effect in effects if effect["action"] != NOT_CHECKED]
    for code in dict.fromkeys(effect["code"] for effect in effects):
        first, *others = (effect for effect in effects if effect["code"] == code)
        line = f"  Effect: {first['host']}: {first['subject']}: {first['found']} [{code}]."
        if others:
            line += f" {len(others)} more on {some(sorted({effect['host'] for effect in others}))}."
        yield without_secrets(line)
    if not_checked:
        yield f"  Checks that could not run for this reason: {len(not_checked)}."


def files(report: Record, *, warnings_fail: bool = False) -> dict[str, str]:
    """Return the content of each file, by its name. Write them as UTF-8."""
    # People pass these files on, and a quoted log can have a URL with a login.
    redacted = [{key: without_secrets(value) for key, value in finding.items()} for finding in report["findings"]]
    report = {**report, "findings": redacted}
    printable = _printable(report)
    findings = _findings(printable)
    tests = [
        {**finding, "status": "fail"} if warnings_fail and finding["status"] == "warn" else finding
        for finding in findings
    ]
    return {
        "health.json": json.dumps(report, indent=2) + "\n",
        "health.html": _page(printable, findings),
        "health.xml": _junit(printable, tests),
        "health.prom": _metrics(printable, findings),
    }


def _printable(value: Any) -> Any:
    """Return a copy with each text on one line, and without what controls a terminal or XML and UTF-8 forbid."""
    if isinstance(value, Mapping):
        return {key: _printable(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_printable(item) for item in value]
    if isinstance(value, str) and not value.isprintable():
        return "".join(char if char.isprintable() else "\ufffd" for char in " ".join(value.split()))
    return value


def _findings(report: Record) -> list[Record]:
    """Return the findings, with "waived" as a status of its own. A pass has nothing to waive."""
    return _worst_first(
        {**finding, "status": "waived"} if finding["waived"] and finding["status"] != "pass" else finding
        for finding in report["findings"]
    )


def _worst_first(records: Iterable[Record]) -> list[Record]:
    return sorted(records, key=lambda record: list(_STATES).index(record["status"]))


def _merged(findings: Iterable[Record]) -> list[Record]:
    """Return one finding, with ``hosts``, for all that differ only in their host."""
    hosts: dict[frozenset[tuple[str, str]], list[str]] = {}
    for finding in findings:
        hosts.setdefault(frozenset({**finding, "host": ""}.items()), []).append(finding["host"])
    return [{**dict(rest), "hosts": list(dict.fromkeys(names))} for rest, names in hosts.items()]


def _counts(records: Iterable[Record]) -> str:
    counts = Counter(record["status"] for record in records)
    return ", ".join(f"{counts[state]} {state}" for state in _STATES if counts[state]) or "none"


def _line(finding: Record, host: str) -> str:
    line = str(Problem(host, *(finding[key] for key in ("subject", "found", "expected", "action", "code")))).rstrip()
    return f"{line} (waived: {without_secrets(finding['waived'])})" if finding["waived"] else line


def _page(report: Record, findings: list[Record]) -> str:
    by_host: dict[str, list[Record]] = {host["name"]: [] for host in report["hosts"]}
    for finding in findings:
        by_host.get(finding["host"], []).append(finding)
    hosts = _worst_first(report["hosts"])
    jinja = jinja2.Environment(autoescape=True, undefined=jinja2.StrictUndefined, trim_blocks=True, lstrip_blocks=True)
    return jinja.from_string(_PAGE.read_text(encoding="utf-8")).render(
        report=report,
        findings=findings,
        by_host=by_host,
        anchors={name: f"host-{number}" for number, name in enumerate(by_host)},
        groups={title: [host for host in hosts if group in host["groups"]] for group, title in _GROUPS.items()},
        merged=_merged,
        folded=_folded,
        counts=_counts,
        documentation=documentation,
    )


def _junit(report: Record, findings: list[Record]) -> str:
    counts = Counter(finding["status"] for finding in findings)
    totals = {
        "tests": str(len(findings)),
        "failures": str(counts["fail"]),
        "errors": str(counts["unknown"]),
        "skipped": str(counts["waived"]),
    }
    root = ElementTree.Element("testsuites", totals)
    suite = ElementTree.SubElement(root, "testsuite", totals, name=report["cluster"]["name"], timestamp=report["time"])
    occurrences: Counter[tuple[str, str]] = Counter()
    for finding in findings:
        host, name = finding["host"], f"{finding['code']}: {finding['subject']}"
        # Some CI servers show only one of the tests that have the same name.
        occurrences[host, name] += 1
        if occurrences[host, name] > 1:
            name += f" ({occurrences[host, name]})"
        case = ElementTree.SubElement(suite, "testcase", classname=host, name=name)
        if finding["status"] != "pass":
            result = ElementTree.SubElement(case, _JUNIT[finding["status"]])
            result.text = f"{_line(finding, host)}\nDocumentation: {documentation(finding['code'])}"
            if finding["status"] != "warn":
                result.set("message", finding["waived"] or finding["found"])
    ElementTree.indent(root)
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{ElementTree.tostring(root, encoding="unicode")}\n'


def _metrics(report: Record, findings: list[Record]) -> str:
    """No label has a host or a subject, so that the number of series does not grow with the cluster."""
    lines: list[str] = []

    def gauge(name: str, meaning: str, keys: list[str], values: Mapping[tuple[str, ...], int]) -> None:
        name = f"kubeadm_ha_health_{name}"
        lines.extend([f"# HELP {name} {meaning}", f"# TYPE {name} gauge"])
        for labels, value in values.items():
            pairs = [("cluster", report["cluster"]["name"]), *zip(keys, labels)]
            # For printable text, JSON has the same escapes as Prometheus.
            quoted = ",".join(f"{key}={json.dumps(label, ensure_ascii=False)}" for key, label in pairs)
            lines.append(f"{name}{{{quoted}}} {value}")

    time = datetime.strptime(report["time"], "%Y-%m-%dT%H:%M:%S%z")
    hosts = Counter((group, host["status"]) for host in report["hosts"] for group in host["groups"])
    counts = Counter(finding["status"] for finding in findings)
    gauge("last_run_timestamp_seconds", "When the cluster was checked.", [], {(): int(time.timestamp())})
    gauge(
        "status",
        "1 for the status of the cluster, 0 for the others.",
        ["status"],
        {(status,): int(status == report["status"]) for status in _STATUSES},
    )
    gauge(
        "hosts",
        "Hosts by group and status. A host can be in several groups.",
        ["group", "status"],
        {(group, status): hosts[group, status] for group in _GROUPS for status in _STATUSES},
    )
    gauge("findings", "Findings by status.", ["status"], {(state,): counts[state] for state in _STATES})
    gauge(
        "problems",
        "Findings that are no pass, by code and status.",
        ["code", "status"],
        Counter((finding["code"], finding["status"]) for finding in findings if finding["status"] != "pass"),
    )
    return "\n".join(lines) + "\n"
