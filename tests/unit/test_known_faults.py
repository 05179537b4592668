# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of any playbook knows to be wrong with a cluster, the health report shows."""

import re
from pathlib import Path

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health import known_faults

ROOT = Path(__file__).parents[2]
CODES = {*re.findall(r"(?m)^\| `(\w+)", (ROOT / "docs/messages.md").read_text())}
# The report runs its own checks, and the whole plan of site.yml.
REPORT = """
plugin_utils/_health/*.py module_utils/_inspection/*.py plugin_utils/_state/*.py plugin_utils/_operations/site/*.py
plugin_utils/_frame/action.py plugin_utils/_subjects/hosts/*.py plugin_utils/_subjects/network/*.py
plugin_utils/_subjects/control_plane/etcd_hosts.py plugin_utils/_subjects/control_plane/changed_settings/*.py
plugin_utils/_subjects/control_plane/certificates.py module_utils/_etcd/external.py
module_utils/_snapshot/restore_tool.py plugin_utils/_subjects/pools.py
"""
PLANS = "plugin_utils/_[os]*/**/*.py action/**/*_plan.py module_utils/_workloads/forecast.py"
NO_FAULTS = {
    "the command line": "AmbiguousName DoubtfulValue MissingHosts MissingVariable TasksLeftOut UnknownVariable",
    "the run": "LeaseExpired NotRehearsed OperationRunning PlanNotApproved UnsupportedStrategy",
    "the end of a run": "NeedsAttention NotRepaired UnfinishedRun",
    "files on the controller": """
        Checksum DamagedArtifact FileExists ImagePull ImagePullPolicy ImagePush InvalidChart InvalidManifest
        MissingArtifact SnapshotAmbiguous SnapshotMissing SnapshotVersion UnreadableChart UnreadableFile
        UnreadableManifest WrongProgram KubeadmFailed KernelModule ManifestConflict ExportExists""",
    "what one operation would destroy": "EndpointOnHost LastControlPlane LastKey StillAlive StillInCluster",
    "what a drain would do": "EvictionRefused GracePeriod Interruption LocalData UnmanagedPods WorkloadUnavailable",
    "what the next version or the next CA needs": "ChoiceNeeded EtcdVersion FormerCA KubesprayCoreDNS",
    "what the next pod network needs": "SubnetSize",
}
OTHER_NAMES = {
    "ControlPlaneNodesReady": "NodeNotReady",
    "NoCluster": "NoAPIServer",
    "UnknownVersion": "VersionSkew",
    "NoEtcdMember": "EtcdQuorum",
}


def codes_in(patterns):
    paths = (path for pattern in patterns.split() for path in (ROOT / "plugins").glob(pattern))
    return {word for path in paths for word in re.findall(r'"(\w+)', path.read_text())} & CODES


def test_each_code_of_a_plan_is_in_the_report_or_is_no_fault_of_the_cluster():
    excused = {*" ".join([*NO_FAULTS.values(), known_faults.OF_A_RUN]).split()}
    assert {OTHER_NAMES.get(code, code) for code in codes_in(PLANS)} - codes_in(REPORT) - excused == set()
    assert excused <= CODES
