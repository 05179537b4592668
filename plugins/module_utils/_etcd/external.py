# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""External etcd: whether a cluster can use it, judged by the answers that ``probe`` has collected. Pure.

Ids are decimal strings, as in etcd's JSON gateway.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from .._common import versions
from .._common.problems import CLUSTER, Problem
from .._kubeadm.values import arguments, find
from .._pki import files as pki
from .client import PREFIX, Member, alarm_problem, hexadecimal, quorum

# The variables for the client files, with their defaults. The defaults are the paths for etcd hosts of this inventory.
FILE_VARIABLES = dict(
    zip(("cluster_etcd_ca_file", "cluster_etcd_certificate_file", "cluster_etcd_key_file"), pki.ETCD_CLIENT_FILES)
)
FILES = ("ca_file", "cert_file", "key_file")

_OWNED_ARGUMENTS = frozenset({"etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile"})

# The oldest etcd that kubeadm's preflight check ExternalEtcdVersion accepts, by the first Kubernetes release with this
# limit. Sources: MinExternalEtcdVersion in kubeadm's constants of 1.20, 1.22, 1.32 to 1.37; kubernetes#118733
# (milestone 1.28) and #124465 (1.31). They name images, such as 3.4.13-4, which is before 3.4.13.
# kubernetes#134861 raised the limit within 1.34. The keys are minor and patch.
MINIMA = {(34, 2): (3, 5, 24), (34, 0): (3, 5, 21), (31, 0): (3, 5, 11), (28, 0): (3, 4, 13), (20, 0): (3, 2, 18)}

# Kinds of failures before etcd answers.
NO_CONNECTION = "no connection"
NO_TLS = "no TLS"
OTHER_CA = "other CA"
OTHER_NAME = "other name"
SERVER_CERTIFICATE = "server certificate"
CLIENT_REFUSED = "client refused"
NO_ETCD = "no etcd"

_ENDPOINT = re.compile(r"https://(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):([0-9]{1,5})")


@dataclass(frozen=True)
class Answer:
    """The answer of one endpoint to one host.

    Attributes:
        failure: one of the kinds above, or empty.
        error: the error message, if there was one.
        asked: False if the host has no client files and has only opened a connection.
        gateway: etcd serves its JSON gateway. Without it, only the version is known.
        version: etcd's version.
        cluster: id of the cluster.
        member: id of this member.
        leader: id of its leader, or empty or 0.
        learner: the member is a learner.
        members: id, name and client URLs of each member.
        alarms: kind and member id of each alarm.
        keys: the number of keys below Kubernetes' prefix. None if this read, which needs a quorum, has failed.
        auth: etcd requires user authentication.
    """

    failure: str = ""
    error: str = ""
    asked: bool = True
    gateway: bool = True
    version: str = ""
    cluster: str = ""
    member: str = ""
    leader: str = ""
    learner: bool = False
    members: tuple[tuple[str, str, tuple[str, ...]], ...] = ()
    alarms: tuple[tuple[str, str], ...] = ()
    keys: int | None = None
    auth: bool = False

    @classmethod
    def from_dict(cls, values: Mapping[str, Any]) -> Answer:
        """From ``as_dict``, after it was part of a module's result."""
        members = tuple((one[0], one[1], tuple(one[2])) for one in values["members"])
        return cls(**{**values, "members": members, "alarms": tuple((one[0], one[1]) for one in values["alarms"])})

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)

    @property
    def answered(self) -> bool:
        """Whether etcd has answered with the ID of its cluster."""
        return not self.failure and bool(self.cluster)

    @property
    def led(self) -> bool:
        """It has a leader, or is the leader."""
        return self.leader not in ("", "0")

    @property
    def able(self) -> bool:
        """It reads with a quorum, as far as this can be checked."""
        hidden = self.auth or not self.gateway
        return self.asked and not self.failure and (hidden or (self.led and self.keys is not None))


@dataclass(frozen=True)
class Look:
    """What one host has found.

    Attributes:
        missing: client files that do not exist.
        unfit: path and reason if etcd would reject the files, or empty.
        answers: by endpoint.
        examined: the result of ``probe.examined``; empty if it was not asked for.
    """

    missing: tuple[str, ...] = ()
    unfit: tuple[str, ...] = ()
    answers: Mapping[str, Answer] = field(default_factory=dict)
    examined: tuple[Member, ...] = ()

    @classmethod
    def from_result(cls, result: Mapping[str, Any] | None) -> Look | None:
        """From the result of ``probe.look``, or None."""
        if not result:
            return None
        answers = {endpoint: Answer.from_dict(answer) for endpoint, answer in result["answers"].items()}
        examined = tuple(map(Member.from_dict, result.get("examined", ())))
        return cls(tuple(result["missing"]), tuple(result["unfit"] or ()), answers, examined)

    @property
    def members(self) -> list[Member]:
        """The members of etcd. Those that do not answer this host are not healthy."""
        answers = {answer.member: answer for answer in self.answers.values() if answer.answered}
        examined = {member.id: member for member in self.examined}
        found = []
        for member_id, name, urls in max((answer.members for answer in answers.values()), key=len, default=()):
            answer = answers.get(member_id)
            member = examined.get(member_id) or Member(member_id, name, (), (), bool(answer and answer.learner))
            healthy = answer is not None and answer.able and not answer.alarms
            found.append(replace(member, client_urls=urls, healthy=healthy))
        return found

    def of(self, endpoints: Collection[str]) -> Look:
        """The same with these endpoints only."""
        return replace(self, answers={url: answer for url, answer in self.answers.items() if url in endpoints})

    def without(self, member_id: str) -> Look:
        """The same after the removal of this member."""
        answers = {
            url: replace(answer, members=tuple(member for member in answer.members if member[0] != member_id))
            for url, answer in self.answers.items()
            if answer.member != member_id
        }
        return replace(self, answers=answers)

    @property
    def holds(self) -> bool:
        """The host has valid client files."""
        return not self.missing and not self.unfit


def described(variables: Mapping[str, Any]) -> dict[str, Any]:
    """kubeadm's ``etcd.external`` for the endpoints that the user has set, or empty."""
    if not variables.get("cluster_etcd_endpoints"):
        return {}
    asked = question(variables)
    files = zip(pki.ETCD_CLIENT_FIELDS, (asked[kind] for kind in FILES))
    return {"endpoints": asked["endpoints"], **dict(files)}


def question(variables: Mapping[str, Any]) -> dict[str, Any]:
    """The option of ``node_info`` for external etcd; empty with stacked etcd."""
    if (variables.get("cluster_etcd_topology") or "stacked") == "stacked":
        return {}
    files = {kind: variables.get(name) or FILE_VARIABLES[name] for kind, name in zip(FILES, FILE_VARIABLES)}
    endpoints = list(variables.get("cluster_etcd_endpoints") or [])
    return {"endpoints": endpoints, **files, "prefix": prefix(variables.get("cluster_configuration") or {})}


def prefix(configuration: Mapping[str, Any]) -> str:
    """The prefix of API servers' keys in a ClusterConfiguration."""
    return dict(arguments(find(configuration, "apiServer.extraArgs"))).get("etcd-prefix") or PREFIX


def check_input(variables: Mapping[str, Any]) -> list[Problem]:
    """Check the variables for external etcd."""
    endpoints = variables.get("cluster_etcd_endpoints") or []
    problems = []
    for endpoint in endpoints:
        match = _ENDPOINT.fullmatch(endpoint) if isinstance(endpoint, str) else None
        if match is None or not 0 < int(match[2]) < 65536:
            wanted, action = "https://host:port without a path", "Correct the URL. IPv6 addresses need brackets."
            problems.append(
                Problem(CLUSTER, "cluster_etcd_endpoints", repr(endpoint), wanted, action, "InvalidVariable")
            )
    for endpoint in sorted({one for one in endpoints if isinstance(one, str) and endpoints.count(one) > 1}):
        found, action = f"{endpoint} twice", "Remove one of them."
        problems.append(Problem(CLUSTER, "cluster_etcd_endpoints", found, "each URL once", action, "InvalidVariable"))
    given = {name: variables[name] for name in FILE_VARIABLES if variables.get(name)}
    if not endpoints:
        expected, action = "no value without cluster_etcd_endpoints", "Remove it, or set cluster_etcd_endpoints."
        problems += [Problem(CLUSTER, name, path, expected, action, "UnusedVariable") for name, path in given.items()]
    if (variables.get("cluster_etcd_topology") or "stacked") != "stacked":
        given_arguments = arguments(find(variables, "cluster_configuration.apiServer.extraArgs"))
        action = "Remove it. Use the variables that begin with cluster_etcd_ instead."
        problems += [
            Problem(
                host=CLUSTER,
                subject=f"cluster_configuration.apiServer.extraArgs.{name}",
                found="a value",
                expected="no value",
                action=action,
                code="ConflictingVariables",
            )
            for name in sorted({name for name, _value in given_arguments} & _OWNED_ARGUMENTS)
        ]
    paths = [given.get(name, default) for name, default in FILE_VARIABLES.items()]
    if len({*paths}) < len(paths):
        found, names = ", ".join(paths), ", ".join(FILE_VARIABLES)
        problems.append(
            Problem(CLUSTER, names, found, "three files", "Set a different path for each.", "InvalidVariable")
        )
    return problems


def minimum(kubernetes: versions.Version) -> tuple[int, ...]:
    """The oldest etcd that this kubeadm accepts."""
    return next(oldest for first, oldest in MINIMA.items() if kubernetes >= first)


def accepts(kubernetes: versions.Version, etcd: str) -> bool:
    """Whether this kubeadm accepts this etcd. A pre-release is older than its release."""
    match = re.fullmatch(r"v?(\d+)\.(\d+)\.(\d+)(-\S+)?(\+\S+)?", etcd)
    if match is None:
        return False
    release = tuple(int(part) for part in match.group(1, 2, 3))
    return (release, match[4] is None) >= (minimum(kubernetes), True)


def holders(looks: Mapping[str, Look]) -> list[str]:
    """The hosts with valid client files."""
    return sorted(host for host, look in looks.items() if look.holds)


def check_record(external: Mapping[str, Any], record: Mapping[str, Any]) -> list[Problem]:
    """Changed paths of the client files, which are fixed after the installation.

    Args:
        external: the result of ``described``.
        record: see ``cluster_facts.cluster_etcd``.
    """
    names = dict(zip(FILE_VARIABLES, pki.ETCD_CLIENT_FIELDS))
    recorded = record.get("files", {})
    return [
        Problem(CLUSTER, name, external[field], recorded[field], "Set the path of the running cluster.", "FixedSetting")
        for name, field in names.items()
        if field in recorded and recorded[field] != external[field]
    ]


def judge(
    looks: Mapping[str, Look],
    kubernetes: versions.Version,
    *,
    endpoints: Collection[str] | None = None,
    new: Collection[str] = (),
    begins: bool = False,
) -> tuple[list[Problem], list[Problem]]:
    """The problems with this etcd.

    Endpoints of two clusters are always an error. Other problems are errors only if the run adds control planes.

    Args:
        looks: by host.
        kubernetes: the Kubernetes version of the cluster.
        endpoints: the endpoints for the API servers; by default all in ``looks``. The others must only belong to the
            same cluster, because some API servers may still use them.
        new: hosts that become control planes in this run.
        begins: one of them starts the cluster, so etcd must not contain one.

    Returns:
        Errors and warnings.
    """
    errors: list[Problem] = []
    warnings: list[Problem] = []

    def found(problems: Iterable[Problem], hosts: Collection[str] | None = None) -> None:
        """Add problems of these hosts, or by default of etcd as a whole."""
        stops = bool(new) if hosts is None else bool({*new} & {*hosts})
        (errors if stops else warnings).extend(problems)

    for host, look in sorted(looks.items()):
        found(_files(host, look), [host])
    if begins and not holders({host: look for host, look in looks.items() if host in new}):
        paths = sorted({path for look in looks.values() for path in look.missing})
        if paths:
            errors.append(
                Problem(
                    host=CLUSTER,
                    subject="etcd client files",
                    found="no control plane with all of them",
                    expected=f"{', '.join(paths)} on one of {', '.join(sorted(new))}",
                    action="Copy them to one of these hosts. The run copies them to the others.",
                    code="EtcdClientFiles",
                )
            )
    errors += _one_cluster(looks)
    if endpoints is not None:
        looks = {host: look.of(endpoints) for host, look in looks.items()}
    listed = {endpoint for look in looks.values() for endpoint in look.answers}
    for endpoint in sorted(listed):
        answers = {host: look.answers[endpoint] for host, look in looks.items() if endpoint in look.answers}
        if begins or any(answer.failure != NO_CONNECTION for answer in answers.values()):
            for hosts, problem in _failures(endpoint, answers):
                found([problem], hosts)
        else:
            # No host reaches this endpoint, so its member is down. The others can be enough.
            warnings.extend(problem for _hosts, problem in _failures(endpoint, answers))
    by_endpoint = _merged(looks)
    answering = {endpoint: answer for endpoint, answer in by_endpoint.items() if answer.answered}
    found(_versions(by_endpoint, kubernetes))
    found(_quorum({endpoint: answer for endpoint, answer in by_endpoint.items() if answer.gateway}))
    found(_alarms(answering))
    if begins:
        errors += _holds_another(answering)
    warnings += _unlike_members(answering, listed) + _unchecked(by_endpoint)
    return errors, warnings


def _files(host: str, look: Look) -> list[Problem]:
    if look.unfit:
        path, reason = look.unfit
        action = "Use the CA, a client certificate that it has signed, and the key of this certificate."
        return [Problem(host, path, reason, "files that etcd accepts", action, "EtcdClientFiles")]
    # A joining control plane gets all three files from another one, so only one or two missing files are a problem.
    if look.missing and len(look.missing) < 3:
        action = "Copy the missing files, or remove the others: a joining control plane gets all three."
        return [Problem(host, path, "no file", "a file", action, "EtcdClientFiles") for path in look.missing]
    return []


class _Failure(NamedTuple):
    """The message about one kind of failure.

    Attributes:
        expected: what the endpoint should have; ``{host}`` is its host.
        action: what the user can do.
        code: see ``Problem``.
        found: what it has; ``{error}`` is the error message.
    """

    expected: str
    action: str
    code: str
    found: str = "{error}"


_FAILURES = {
    NO_CONNECTION: _Failure(
        "a connection", "Check that etcd runs there, and check routes and firewalls.", "EtcdUnreachable"
    ),
    NO_TLS: _Failure("TLS", "Check the server at this URL, or correct cluster_etcd_endpoints.", "EtcdUnreachable"),
    OTHER_CA: _Failure(
        "a server certificate signed by cluster_etcd_ca_file",
        "Set cluster_etcd_ca_file to the CA of etcd's server certificates, or correct cluster_etcd_endpoints.",
        "EtcdServerCertificate",
        "a server certificate of another CA ({error})",
    ),
    OTHER_NAME: _Failure(
        "a server certificate for {host}",
        "Use a name or address in the certificate, or issue a certificate with this one.",
        "EtcdServerCertificate",
        "a server certificate for {error}",
    ),
    SERVER_CERTIFICATE: _Failure(
        "a valid server certificate",
        "Renew etcd's server certificate, or correct the clock of this host.",
        "EtcdServerCertificate",
    ),
    CLIENT_REFUSED: _Failure(
        "etcd to accept the client certificate",
        "Use a client certificate signed by the CA in etcd's --trusted-ca-file.",
        "EtcdClientFiles",
        "a rejected connection ({error})",
    ),
    NO_ETCD: _Failure("etcd", "Set cluster_etcd_endpoints to client URLs of etcd.", "EtcdUnreachable"),
}


def _failures(endpoint: str, answers: Mapping[str, Answer]) -> list[tuple[list[str], Problem]]:
    """The failures at one endpoint, each with its hosts. Hosts with the same failure share one problem."""
    same: dict[tuple[str, str], list[str]] = {}
    for host, answer in sorted(answers.items()):
        if answer.failure:
            same.setdefault((answer.failure, answer.error), []).append(host)
    problems = []
    for (failure, error), hosts in same.items():
        message = _FAILURES[failure]
        where = "" if len(hosts) == 1 else f", seen from {', '.join(hosts)}"
        problem = Problem(
            host=hosts[0] if len(hosts) == 1 else CLUSTER,
            subject=f"etcd endpoint {endpoint}",
            found=message.found.format(error=error) + where,
            expected=message.expected.format(host=urlsplit(endpoint).hostname),
            action=message.action,
            code=message.code,
        )
        problems.append((hosts, problem))
    return problems


def _merged(looks: Mapping[str, Look]) -> dict[str, Answer]:
    """By endpoint, the most complete answer of all hosts."""
    merged: dict[str, Answer] = {}
    for _host, look in sorted(looks.items()):
        for endpoint, answer in look.answers.items():
            known = merged.get(endpoint)
            if answer.asked and not answer.failure and (known is None or _completeness(answer) > _completeness(known)):
                merged[endpoint] = answer
    return merged


def _completeness(answer: Answer) -> tuple[bool, bool]:
    return bool(answer.cluster), answer.keys is not None


def _one_cluster(looks: Mapping[str, Look]) -> list[Problem]:
    """Endpoints of two clusters. API servers would write to one and read from the other."""
    clusters: dict[str, set[str]] = {}
    for look in looks.values():
        for endpoint, answer in look.answers.items():
            if answer.answered:
                clusters.setdefault(answer.cluster, set()).add(endpoint)
    if len(clusters) < 2:
        return []
    found = "; ".join(
        f"cluster {hexadecimal(cluster)} at {', '.join(sorted(urls))}" for cluster, urls in sorted(clusters.items())
    )
    action = "Remove the endpoints of other clusters from cluster_etcd_endpoints."
    return [Problem(CLUSTER, "etcd endpoints", found, "endpoints of one cluster", action, "EtcdClusterMismatch")]


def _versions(answers: Mapping[str, Answer], kubernetes: versions.Version) -> list[Problem]:
    oldest = ".".join(map(str, minimum(kubernetes)))
    wanted = f"{oldest} or later for kubeadm 1.{kubernetes.minor}"
    return [
        Problem(CLUSTER, f"etcd at {endpoint}", answer.version, wanted, "Upgrade etcd first.", "ExternalEtcdVersion")
        for endpoint, answer in sorted(answers.items())
        if not accepts(kubernetes, answer.version)
    ]


def _quorum(answers: Mapping[str, Answer]) -> list[Problem]:
    """etcd without a quorum, and endpoints that cannot serve an API server."""
    if not answers:
        return []
    if not any(one.able for one in answers.values()):
        voters = max(len(answer.members) for answer in answers.values())
        error = next((answer.error for answer in answers.values() if answer.error), "")
        found = "a leader, but failed reads" if any(one.led for one in answers.values()) else "no leader"
        wanted = f"at least {quorum(voters)} of {voters} members" if voters else "a leader"
        action = "Start the other members of etcd. See their logs."
        return [Problem(CLUSTER, "etcd quorum", found + (f" ({error})" if error else ""), wanted, action, "EtcdQuorum")]
    problems = []
    for endpoint, answer in sorted(answers.items()):
        subject = f"etcd endpoint {endpoint}"
        if answer.learner:
            action = "Promote the learner, or remove the endpoint."
            problems.append(Problem(CLUSTER, subject, "a learner", "a voter", action, "EtcdLearner"))
        elif not answer.led and not answer.auth:
            action = "See etcd's log on this member, and check its network to the others."
            found, wanted = "a member without a leader", "a member with a leader"
            problems.append(Problem(CLUSTER, subject, found, wanted, action, "EtcdMemberUnhealthy"))
    return problems


def _alarms(answers: Mapping[str, Answer]) -> list[Problem]:
    raised = sorted({alarm for answer in answers.values() for alarm in answer.alarms})
    return [alarm_problem(kind, hexadecimal(member)) for kind, member in raised]


def _holds_another(answers: Mapping[str, Answer]) -> list[Problem]:
    counts = [answer.keys for answer in answers.values() if answer.keys]
    if not counts:
        return []
    action = (
        "Add the control planes of this cluster to the inventory. If you do not need the cluster, delete its keys "
        "(etcdctl del --prefix). To keep both, set another etcd-prefix in apiServer.extraArgs."
    )
    found = f"{max(counts)} keys of another Kubernetes cluster"
    return [Problem(CLUSTER, "etcd", found, "no keys before kubeadm init", action, "EtcdNotEmpty")]


def _unlike_members(answers: Mapping[str, Answer], listed: set[str]) -> list[Problem]:
    """Differences between the endpoints and the members' client URLs. They can be intended."""
    members = {one[0]: one for answer in answers.values() for one in answer.members}
    advertised = {url.rstrip("/") for _id, _name, urls in members.values() for url in urls}
    if not members:
        return []
    problems = []
    others = sorted(endpoint for endpoint in answers if endpoint not in advertised)
    if others:
        found, wanted = f"{', '.join(others)}, not advertised by a member", "client URLs of members"
        action = "If this is a load balancer or another name, check that it reaches all members."
        problems.append(Problem(CLUSTER, "etcd endpoints", found, wanted, action, "EtcdEndpoints"))
    elif left := {_id: one for _id, one in members.items() if not {url.rstrip("/") for url in one[2]} & listed}:
        names = ", ".join(sorted(name or hexadecimal(_id) for _id, name, _urls in left.values()))
        action = "API servers do not use these members. Add their client URLs to cluster_etcd_endpoints."
        problems.append(Problem(CLUSTER, "etcd endpoints", f"none of {names}", "all members", action, "EtcdEndpoints"))
    return problems


def _unchecked(answers: Mapping[str, Answer]) -> list[Problem]:
    """Endpoints whose health and content this host cannot check."""
    problems = []
    guarded = sorted(endpoint for endpoint, answer in answers.items() if answer.auth)
    if guarded:
        action = (
            "Check yourself that etcd is healthy and contains no other cluster. The user of the client certificate "
            "must be able to read and write all keys."
        )
        found, wanted = f"user authentication at {', '.join(guarded)}", "client certificates only"
        problems.append(Problem(CLUSTER, "etcd authentication", found, wanted, action, "EtcdUnchecked"))
    silent = sorted(endpoint for endpoint, answer in answers.items() if not answer.gateway)
    if silent:
        found, wanted = f"no JSON gateway at {', '.join(silent)}", "the JSON gateway, to check etcd"
        action = (
            "Check yourself that etcd is healthy and contains no other cluster, or enable the gateway "
            "(etcd's --enable-grpc-gateway)."
        )
        problems.append(Problem(CLUSTER, "etcd endpoints", found, wanted, action, "EtcdUnchecked"))
    return problems


def same_endpoints(one: Sequence[str], other: Sequence[str]) -> bool:
    """Whether two lists have the same endpoints in any order."""
    return {url.rstrip("/") for url in one} == {url.rstrip("/") for url in other}
