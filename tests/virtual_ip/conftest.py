# SPDX-License-Identifier: GPL-3.0-or-later
"""Two load balancers with a virtual IP, and two simulated API servers."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from pair import API_SERVERS, API_UNITS, BALANCERS, GUARDED, SERVER, build
from support import STATE, Run, host, succeed


@pytest.fixture(scope="module")
def hosts(boot: Callable[..., None], tmp_path_factory: pytest.TempPathFactory) -> None:
    """The hosts. Both simulated API servers run on the same one."""
    boot(*BALANCERS, "cp1")
    certificate = tmp_path_factory.mktemp("certificate") / "both.pem"
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    command += ["-subj", "/CN=stand-in", "-days", "2", "-keyout", certificate, "-out", f"{certificate}.crt"]
    subprocess.run(command, check=True, capture_output=True)
    certificate.write_text(certificate.read_text() + Path(f"{certificate}.crt").read_text())
    # In /root, the search for secrets would report this key as one that a run has left there.
    copy = ["scp", "-q", "-F", STATE / "ssh_config", certificate, SERVER, "cp1:/opt/"]
    subprocess.run(copy, check=True)
    host("cp1").run(f"ip address add {API_SERVERS['cp2']}/24 dev host0")
    # A test starts it as a router that does not belong to the cluster.
    host("cp1").run("systemctl mask keepalived")
    host("cp1").run("systemd-run --unit=install sh -c 'apt-get -qq update && apt-get -qq install keepalived'")
    unit = f"[Service]\nExecStart=/usr/bin/python3 /opt/{SERVER.name} %i 7443 /opt/{certificate.name}\n"
    host("cp1").run("printf %s %s > /etc/systemd/system/api@.service", "%s", unit)
    host("cp1").check_output(f"systemctl daemon-reload; systemctl start {API_UNITS}")


@pytest.fixture(scope="module")
def checked_build(hosts: None, keeps_lab: bool) -> Run:
    """The build in check mode, on bare hosts."""
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    return succeed(build("--check", "--diff"))


@pytest.fixture(scope="module")
def pair(hosts: None) -> Run:
    """The run that configures both load balancers."""
    return succeed(build("--diff"))


@pytest.fixture(scope="module")
def guarded(pair: Run) -> Iterator[Run]:
    """The run that adds a password and binds HAProxy only to the virtual IP."""
    yield succeed(build(*GUARDED, "-vvvv", "--diff"))
    for name in BALANCERS:  # the final search for secrets does not know that the password belongs there
        host(name).check_output("rm -f /etc/keepalived/authentication.conf")
