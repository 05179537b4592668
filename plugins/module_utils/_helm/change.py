# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install, upgrade or uninstall one release with Helm, on a control plane."""

from __future__ import annotations

import base64
import json
import socket
import subprocess
import time
from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common import constants, wait
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal, some
from .._common.proxy import without_proxy
from .._kubernetes import apply
from .._kubernetes.client import KubeApi
from . import redaction, releases, rendered
from .watchdog import Watchdog

LOCK = "/run/kubeadm-ha-helm.lock"
_LABEL = "kubeadm-ha-run"
# Releases with this label apply definitions with a field manager of their own. Older ones share one.
_OWN_MANAGER = "kubeadm-ha-manager"
# The pods of a webhook are Ready some seconds before the API server reaches them and trusts their certificate.
_WEBHOOK_SECONDS = 90
_ADVICE = {
    "request did not complete within": "The API server was too slow for one request. See health.yml.",
    "invalid ownership metadata": "To let the release take over existing objects, set adopt: true in its entry.",
    "conflict occurred while applying": "Another program has changed these fields. To overwrite them, set adopt: true.",
    "deadline exceeded": "See the pods in its namespace. If they need more time, set timeout_seconds in its entry. "
    "If they wait for a hook of the chart, set wait: false.",
}
_FAILED_WAIT = ("deadline exceeded", "timed out waiting", "not ready", "BackoffLimitExceeded")


class WaitFailed(Refusal):
    """Helm has waited for the pods of a release without success."""


class Change:
    """One release. The options are those of the module ``helm_release``.

    Args:
        module: has the options, and runs commands.
        api: the API server of this host.
        values: for the chart.
        lock: the descriptor of ``LOCK``. Helm inherits it, and so keeps it after the run was killed.
        is_blocked: whether a pod of the release can never start. It is asked repeatedly while Helm waits.
    """

    def __init__(
        self,
        module: AnsibleModule,
        api: KubeApi,
        values: Document,
        lock: int | None,
        is_blocked: Callable[[], bool] = lambda: False,
    ) -> None:
        self._module, self._api, self._values, self._lock = module, api, values, lock
        self._is_blocked = is_blocked
        self._options = module.params
        self._name, self._namespace = self._options["name"], self._options["namespace"]
        self._has_own_manager = True
        self.diffs: list[dict[str, str]] = []

    def make(self) -> str:
        """Bring the release to the wanted state. Return what was done, or nothing.

        Raises:
            Refusal: Helm has failed, or another one works on the release.
            RequestFailed: the API server does not answer.
        """
        last_secret = self._last() if self._module.check_mode else self._settled()
        content = releases.stored(self._api, last_secret) if last_secret else {}
        revision = releases.revision(last_secret, content) if last_secret else None
        exists = revision is not None and revision.status != releases.UNINSTALLED
        if self._options["state"] == "absent":
            return self._uninstall(content) if exists else ""
        is_same = revision and (revision.status, revision.digest) == (releases.DEPLOYED, self._options["digest"])
        if is_same and not self._options.get("force"):
            return ""
        self._has_own_manager = last_secret is None or _OWN_MANAGER in last_secret["labels"]
        self._apply_first()
        if self._module._diff or self._module.check_mode:
            self._compare(content if exists else {}, self._render())
        if not self._module.check_mode:
            if last_secret and revision and revision.status in releases.UNFINISHED:
                releases.mark_failed(self._api, last_secret)
            self._upgrade(revision.number + 1 if revision else 1)
        return "upgraded" if exists else "installed"

    def without_values(self, message: str) -> str:
        return redaction.without_chart_values(message, self._values, (self._name, self._namespace))

    def _last(self) -> Document | None:
        return releases.last_secrets(self._api, self._namespace).get(f"{self._namespace}/{self._name}")

    def _settled(self) -> Document | None:
        """Return the last revision, after a Helm elsewhere has had time to finish it. One on this host had the lock."""
        timeout_seconds = self._options["timeout_seconds"]

        def is_free() -> bool:
            last = self._last()
            if last is None or (revision := releases.revision(last, {})).status not in releases.UNFINISHED:
                return True
            return bool(last["labels"].get(_LABEL) == _run_label(revision.number) or revision.seconds > timeout_seconds)

        if not wait.until(is_free, timeout_seconds + 10, pause=2):
            found, action = "another Helm that changes it again and again", "Let only one program manage it."
            raise Refusal([Problem(CLUSTER, self._subject(), found, "none", action, "AnotherRun")])
        return self._last()

    def _uninstall(self, content: Document) -> str:
        if rendered.is_pod_network(content.get("manifest", "")) and not self._options.get("force"):
            found, action = "state: absent for a pod network", "If you are sure, uninstall it with Helm yourself."
            raise Refusal([Problem(CLUSTER, self._subject(), found, "that it stays", action, "FixedSetting")])
        if self._module._diff:
            self._compare(content, "")
        if not self._module.check_mode:
            self._helm("uninstall", self._name, "--wait", f"--timeout={self._options['timeout_seconds']}s")
        return "uninstalled"

    def _apply_first(self) -> None:
        """Apply the namespace, and the folder crds of the chart. Helm would create these, but never change them."""
        namespace = self._api.find(f"/api/v1/namespaces/{self._namespace}")
        labels = namespace["metadata"].get("labels", {}) if namespace else {}  # also those of other releases stay
        metadata = {"name": self._namespace, "labels": {**labels, **self._options["namespace_labels"]}}
        is_right = namespace and metadata["labels"] == labels
        wanted = [] if is_right else [{"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}]
        definitions = (
            [] if self._options["skip_crds"] else self._objects(self._helm("show", "crds", self._options["chart"]))
        )
        if definitions:
            # They include those of subcharts that the values turn off.
            code, text, _error = self._run(*self._template(), "--include-crds")
            used = {apply.title(definition) for definition in (definitions if code else self._objects(text))}
            wanted += [definition for definition in definitions if apply.title(definition) in used]
        prerequisites = apply.Objects(self._api, wanted, check_mode=self._module.check_mode, query=self._query)
        prerequisites.keep()
        self.diffs += prerequisites.diffs
        if prerequisites.refused:
            raise self._failed("; ".join(prerequisites.refused))
        if prerequisites.foreign:
            description = f"{some(prerequisites.foreign)} with another owner and content"
            action = "They stay as they are. Set skip_crds: true to accept this, or adopt: true to overwrite them."
            self._module.warn(
                str(Problem(CLUSTER, self._subject(), description, "those of its chart", action, "ForeignDefinition"))
            )

    def _query(self, present: Document | None) -> str:
        if present and present["kind"] == "Namespace":
            return apply.APPLY
        manager, force = f"{apply.MANAGER}/{self._namespace}/{self._name}", self._options["adopt"]
        if not self._has_own_manager:
            fields = present["metadata"].get("managedFields", ()) if present else ()
            owners = {entry.get("manager") for entry in fields if "f:spec" in entry.get("fieldsV1", {})}
            manager, force = apply.MANAGER, force or owners <= {apply.MANAGER, "helm"}
        return f"fieldManager={manager}&force={str(force).lower()}"

    def _template(self) -> list[str]:
        version = self._api.get("/version")["gitVersion"]
        return ["template", self._name, self._options["chart"], "--values=-", f"--kube-version={version}", "--no-hooks"]

    def _install(self) -> list[str]:
        adopt = ["--take-ownership", "--force-conflicts", "--server-side=true"] if self._options["adopt"] else []
        chart = self._options["chart"]
        return ["upgrade", "--install", self._name, chart, "--values=-", "--reset-values", "--skip-crds", *adopt]

    def _render(self) -> str:
        code, output, error = self._run(*self._install(), "--dry-run=server", "--output=json")
        if code == 0:
            return str(json.loads(output).get("manifest", ""))
        # An earlier chart of this run defines the kind, or the real run repairs the release first.
        if "no matches for kind" in error or "another operation" in error or "no deployed releases" in error:
            return self._helm(*self._template())
        raise self._failed(error)

    def _compare(self, content: Document, manifest: str) -> None:
        before, after = self._objects(content.get("manifest", "")), self._objects(manifest)
        self.diffs += redaction.of_release(
            before, after, [self._values, content.get("config")], (self._name, self._namespace)
        )

    def _upgrade(self, number: int) -> None:
        deadline = time.monotonic() + _WEBHOOK_SECONDS
        wait_flags = ["--wait"] if self._options["wait"] else []
        manager_label = f",{_OWN_MANAGER}=own" if self._has_own_manager else ""
        while True:
            watchdog = Watchdog(self._is_blocked)
            code, _output, error = self._run(
                *self._install(),
                *wait_flags,
                f"--timeout={self._options['timeout_seconds']}s",
                f"--description={releases.OURS}{self._options['digest']}",
                f"--labels={_LABEL}={_run_label(number)}{manager_label}",
                watchdog=watchdog if self._options["wait"] else None,
            )
            if code == 0:
                return
            if watchdog.has_ended_it:
                found, action = "a pod that can never start", "Correct its cause. Then run the same command again."
                raise WaitFailed([Problem(CLUSTER, self._subject(), found, "Ready pods", action, "ReleaseFailed")])
            if "failed calling webhook" not in error or time.monotonic() > deadline:
                raise self._failed(error)
            time.sleep(5)
            number += 1

    def _objects(self, manifest: str) -> list[Document]:
        """Return the objects in a manifest. kubectl converts it without a server, and is faster than PyYAML."""
        if "kind" not in manifest:
            return []
        kubectl = self._module.get_bin_path("kubectl", required=True, opt_dirs=["/usr/local/bin", "/opt/bin"])
        argv = [kubectl, "patch", "--local", "--filename=-", "--type=merge", "--patch={}", "--output=json"]
        # run_command writes all input before it reads. kubectl answers meanwhile, so both would wait at full pipes.
        # pylint: disable-next=ansible-bad-function
        process = subprocess.run(
            argv, input=manifest.encode(errors="surrogateescape"), capture_output=True, check=False
        )
        if process.returncode != 0:  # its message can quote a Secret
            raise self._failed("objects that kubectl cannot read")
        documents, end, decoder, text = [], 0, json.JSONDecoder(), process.stdout.decode().strip()
        while end < len(text):
            document, end = decoder.raw_decode(text, text.index("{", end))
            documents.append(document)
        return [*rendered.objects(documents)]

    def _helm(self, *argv: str) -> str:
        code, output, error = self._run(*argv)
        if code != 0:
            raise self._failed(error)
        return output

    def _run(self, *argv: str, watchdog: Watchdog | None = None) -> tuple[int, str, str]:
        folders = {f"HELM_{name}_HOME": self._module.tmpdir for name in ("CACHE", "CONFIG", "DATA")}
        packed = self._options.get("packed_text")
        text = base64.b64decode(packed).decode() if packed else json.dumps(self._values, ensure_ascii=False)
        stdin_option: dict[str, Any] = {"data": text} if "--values=-" in argv else {}
        # Helm repeats no request, and the endpoint is away for a moment when a build restarts kube-vip.
        access = [f"--kubeconfig={constants.ADMIN_CONF}", f"--kube-apiserver={self._api.server}"]
        code, output, error = self._module.run_command(
            [self._options["helm"], *argv, f"--namespace={self._namespace}", *access],
            environ_update={**folders, "HELM_DRIVER": "secret", "KUBECACHEDIR": self._module.tmpdir, **without_proxy()},
            pass_fds=() if self._lock is None else (self._lock,),
            expand_user_and_vars=False,
            before_communicate_callback=watchdog.start if watchdog else None,
            **stdin_option,
        )
        return code, output, error

    def _subject(self) -> str:
        return f"release {self._namespace}/{self._name}"

    def _failed(self, error: str) -> Refusal:
        text = " ".join(self.without_values(error.rpartition("Error: ")[2]).split())[:1500] or "Helm has ended"
        action = next(
            (advice for words, advice in _ADVICE.items() if words in error), "Correct its entry or the cause."
        )
        found, action = f"an error ({text})", f"{action} Then run the same command again."
        failure = WaitFailed if any(words in error for words in _FAILED_WAIT) else Refusal
        return failure([Problem(CLUSTER, self._subject(), found, "a deployed release", action, "ReleaseFailed")])


def _run_label(number: int) -> str:
    """Return the label of a revision from this host. It has the revision's number, as later ones inherit labels."""
    return f"{number}.{socket.gethostname()}"[:63].rstrip(".-_")
