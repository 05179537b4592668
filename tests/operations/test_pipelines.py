# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of docs/pipelines.md and of its workflows run on a cluster. Each job gets a new checkout."""

from __future__ import annotations

import importlib.metadata
import json
import os
import re
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from kubelab import conda, settings
from kubelab.settings import cache_directory
from release import upgrade_target
from support import CANARY, INVENTORY, ROOT, STATE, api, host, lab, node_is_ready, variables

pytestmark = pytest.mark.state("stacked", older=True)

EXAMPLES = ROOT / "extensions/pipelines"
CLUSTER = "production"
PASSWORD = "password of the vault"
GROUPS = {
    group: [*of["hosts"]]
    for group, of in yaml.safe_load((ROOT / "inventories/lab/hosts.yml").read_text())["all"]["children"].items()
}


@dataclass(frozen=True)
class Job:
    """A finished job. ``page`` is the Markdown that the platform shows."""

    code: int
    output: str
    result: dict[str, Any]
    page: str

    def expect(self, outcome: str, *, passes: bool) -> Job:
        assert (self.result.get("outcome"), self.code == 0) == (outcome, passes), self.output[-6000:]
        return self


def shell(command: str, folder: Path, **more: str) -> subprocess.CompletedProcess[str]:
    """Run a command without the clone's settings for Ansible. pip finds its packages installed, and asks no server."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    done = subprocess.run(
        ["bash", "-e", "-c", command],
        cwd=folder,
        env={**environment, "PIP_NO_INDEX": "1", **more},
        input="yes\n",  # tofu apply asks
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    CANARY.keep("pipeline", (), done.returncode, done.stdout)
    return done


def gitlab(name: str, given: dict[str, str]) -> tuple[list[str], dict[str, str]]:
    """Return the commands of a job and its variables."""
    text = (EXAMPLES / "gitlab.yml.example").read_text()
    _inputs, jobs = yaml.safe_load_all(re.sub(r"\$\[\[ (\S+) ]]", lambda found: json.dumps(given[found[1]]), text))
    secrets = {key.removeprefix("secrets."): value for key, value in given.items() if key.startswith("secrets.")}
    own = jobs[name].get("variables") or {"CLUSTER": given["matrix.cluster"]}
    return [*jobs["default"]["before_script"], *jobs[name]["script"]], {**own, **secrets}


def github(name: str, given: dict[str, str]) -> tuple[list[str], dict[str, str]]:
    job = yaml.safe_load((EXAMPLES / "github.yml").read_text())["jobs"][name]
    steps = [step for step in job["steps"] if "run" in step]
    expressions = {key: value for part in (job, *steps) for key, value in part.get("env", {}).items()}
    return [step["run"] for step in steps], {key: given[value.strip("${ }")] for key, value in expressions.items()}


def run_job(platform: Any, name: str, repository: Path, playbook: str = "site", digest: str = "") -> Job:
    commands, environment = platform(
        name,
        {
            "matrix.cluster": CLUSTER,
            "inputs.cluster": CLUSTER,
            "inputs.playbook": playbook,
            "inputs.digest": digest,
            "secrets.SSH_KEY": (STATE / "id_ed25519").read_text().strip(),
            "secrets.VAULT_PASSWORD": PASSWORD,
        },
    )
    with tempfile.TemporaryDirectory() as runner:
        checkout = shutil.copytree(repository, Path(runner, "checkout"))
        checkout.chmod(0o777)  # as in GitLab's containers
        temporary, summary = Path(runner, "tmp"), Path(runner, "summary")
        temporary.mkdir()
        environment |= {"TMPDIR": str(temporary), "GITHUB_STEP_SUMMARY": str(summary)}
        steps = [shell(command, checkout, **environment) for command in commands]
        new_files = files(checkout) - files(repository)
        assert new_files <= {f"results/{CLUSTER}.json", f"results/{CLUSTER}.md"}
        assert files(temporary) == set()
        result, page = checkout / f"results/{CLUSTER}.json", checkout / f"results/{CLUSTER}.md"
        return Job(
            code=next((step.returncode for step in steps if step.returncode), 0),
            output="".join(step.stdout for step in steps),
            result=json.loads(result.read_text()) if new_files else {},
            page=(summary if platform is github else page).read_text() if new_files else "",
        )


def files(folder: Path) -> set[str]:
    return {str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file()}


def lab_settings() -> dict[str, Any]:
    return {name: value for name, value in variables(INVENTORY).items() if name != "cluster_kubeconfig_path"}


@pytest.fixture(scope="module")
def release_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("release")
    subprocess.run(["ansible-galaxy", "collection", "build", "--output-path", folder], cwd=ROOT, check=True)
    return next(folder.iterdir())


@pytest.fixture(scope="module")
def repository(tmp_path_factory: pytest.TempPathFactory, release_file: Path) -> Path:
    """The files that the page lists. Only the script's key and known_hosts lead to the hosts."""
    folder = tmp_path_factory.mktemp("repository")
    for source in (release_file, ROOT / "ansible.cfg", EXAMPLES / "cluster-job", STATE / "known_hosts"):
        shutil.copy(source, folder)
    (folder / "requirements.txt").write_text(f"ansible-core=={importlib.metadata.version('ansible-core')}\n")
    cluster = folder / "clusters" / CLUSTER
    (cluster / "group_vars/all").mkdir(parents=True)
    hosts = {
        group: {"hosts": {name: {"ansible_host": str(settings.HOSTS[name].address)} for name in names}}
        for group, names in GROUPS.items()
    }
    (cluster / "hosts.yml").write_text(yaml.safe_dump(hosts))
    (cluster / "group_vars/all/lab.yml").write_text(yaml.safe_dump(lab_settings()))
    vault = VaultLib([("default", VaultSecret(PASSWORD.encode()))])
    (cluster / "group_vars/all/vault.yml").write_bytes(vault.encrypt("ansible_user: root\n"))
    return folder


def commit(repository: Path, group: str, **values: Any) -> None:
    (repository / "clusters" / CLUSTER / "group_vars" / f"{group}.yml").write_text(yaml.safe_dump(values))


def team(node: str) -> str | None:
    return api().get(f"/api/v1/nodes/{node}")["metadata"]["labels"].get("team")


def test_merge_request_changes_the_cluster_only_with_the_digest_of_its_plan(repository: Path) -> None:
    commit(repository, "workers", cluster_node_labels={"team": "shop"})
    plan = run_job(gitlab, "plan", repository).expect("pending", passes=True)
    digest = plan.result["digest"]
    assert digest in plan.page

    commit(repository, "workers", cluster_node_labels={"team": "other"})
    refused = run_job(github, "apply", repository, digest=digest).expect("refused", passes=False)
    assert [error["code"] for error in refused.result["errors"]] == ["PlanNotApproved"]
    assert refused.result["digest"] in refused.page
    assert team("w1") is None

    commit(repository, "workers", cluster_node_labels={"team": "shop"})
    run_job(gitlab, "apply", repository, digest=digest).expect("changed", passes=True)
    assert team("w1") == "shop"


def test_schedule_fails_on_drift_until_its_digest_is_applied(repository: Path) -> None:
    host("cp1").check_output("kubectl --kubeconfig /etc/kubernetes/admin.conf label node w1 team-")
    drift = run_job(github, "drift", repository).expect("pending", passes=False)
    assert "w1" in drift.page
    run_job(github, "apply", repository, digest=drift.result["digest"]).expect("changed", passes=True)
    run_job(gitlab, "drift", repository).expect("unchanged", passes=True)


@pytest.mark.parametrize("digest", ["", "5be0c1a7d4-93f20e6b18 cluster_name=other"])
def test_apply_without_a_proper_digest_starts_no_playbook(repository: Path, digest: str) -> None:
    job = run_job(github, "apply", repository, digest=digest)
    assert (job.code, job.result) == (1, {})
    assert "Give the digest" in job.output


@pytest.fixture(scope="module")
def tofu() -> Path:
    path = cache_directory() / "opentofu" / "tofu"
    if not path.exists():
        if not conda.usable():
            pytest.skip("OpenTofu comes from conda-forge, which needs micromamba")
        path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".download-", dir=path.parent) as scratch:
            (conda.create(Path(scratch), ["opentofu"], Path(scratch, "log")) / "bin/tofu").rename(path)
    return path


def test_machine_from_opentofu_joins_and_leaves(tofu: Path, release_file: Path, tmp_path: Path) -> None:
    lab("up", "w3")
    folder = shutil.copytree(ROOT / "inventories/opentofu", tmp_path / "cluster")
    machines = {
        name: {"group": group, "address": str(settings.HOSTS[name].address)}
        for group, names in {**GROUPS, "workers": [*GROUPS["workers"], "w3"]}.items()
        for name in names
    }
    (folder / "terraform.tfvars.json").write_text(json.dumps({"machines": machines}))
    example = yaml.safe_load((folder / "group_vars/all.yml").read_text())
    of_lab = {**lab_settings(), "ansible_ssh_common_args": f"-F {STATE / 'ssh_config'}"}
    (folder / "group_vars/all.yml").write_text(yaml.safe_dump(example | of_lab))
    shutil.copy(ROOT / "ansible.cfg", folder)

    install = f"ansible-galaxy collection install {release_file} -p collections"
    commands = re.findall(r"^\$ (.*)", (ROOT / "docs/pipelines.md").read_text(), re.MULTILINE)
    for command in (install, *commands):
        done = shell(command, folder, PATH=f"{tofu.parent}:{os.environ['PATH']}")
        assert done.returncode == 0, f"{command}: {done.stdout[-6000:]}"
    assert node_is_ready("w3")
    removal = shell("ansible-playbook kubeadm.ha.remove_node -i hosts.yml -e remove_node_name=w3", folder)
    assert removal.returncode == 0, removal.stdout[-6000:]


def test_merge_request_with_a_newer_version_gets_an_upgrade(repository: Path) -> None:
    commit(repository, "all/version", cluster_kubernetes_version=upgrade_target(), upgrade_max_nodes=1)
    plan = run_job(github, "plan", repository).expect("pending", passes=True)
    assert plan.result["operation"] == "upgrade"
    run_job(gitlab, "apply", repository, "upgrade", plan.result["digest"]).expect("changed", passes=True)
    found = [host(name).check_output("kubeadm version --output short") for name in GROUPS["control_plane"]]
    assert f"v{upgrade_target()}" in found
