# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""HAProxy on the loopback address of a node: its files, and their removal."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterator, Sequence
from functools import partial

from .._common.changes import Change
from .._common.files import WRITTEN, read_text
from .._common.https_json import split_endpoint
from .._common.ports import listens
from .._system import systemd
from . import local_proxy_servers as servers

PROXY, FOLLOWER = "local-proxy", "local-proxy-servers"
UNITS = {name: f"/etc/systemd/system/{name}.service" for name in (FOLLOWER, PROXY)}
CONFIGURATION = "/etc/haproxy/local-proxy.cfg"
SCRIPT = "/opt/kubeadm-ha/local_proxy_servers.py"
# A link to haproxy. With its own name, the process is not taken for that of a load balancer on the same host.
PROGRAM = f"/opt/kubeadm-ha/{PROXY}"
READINESS_SOCKET = f"/var/lib/haproxy/{PROXY}-readiness.sock"


def configuration(endpoints: Sequence[str]) -> str:
    """Return HAProxy's configuration. It has only empty slots for servers, so no control plane changes it."""
    binds = "".join(f"    bind {endpoint}\n" for endpoint in endpoints)
    return f"""{WRITTEN}
global
    user haproxy
    group haproxy
    stats socket {servers.SOCKET} mode 600 level admin
    nbthread 1
    # The checks need connections, too, also while the clients have used up theirs.
    maxconn 2100

defaults
    mode tcp
    option redispatch 1
    # Watches, kubectl exec and kubectl logs -f can be idle for a long time.
    option clitcpka
    option srvtcpka
    timeout connect 1s
    timeout client 24h
    timeout server 24h
    timeout check 4s

frontend {servers.BACKEND}
{binds}    maxconn 2000
    default_backend {servers.BACKEND}

backend {servers.BACKEND}
    balance roundrobin
    use-server {servers.OWN} unless {{ str({servers.OWN}),table_gpt0(readiness) gt 0 }}
    option allbackups
    # With anonymous requests disabled, an API server answers 401, and counts as ready.
    # It has two checks of etcd, and both together can take too long.
    option httpchk
    http-check connect addr {READINESS_SOCKET}
    http-check send meth GET uri /readyz?exclude=etcd-readiness
    http-check expect rstatus ^(200|401|404)$
    http-check send-state
    http-check disable-on-404
    # A dead or frozen server loses its connections after at most 4 s: one interval, and two checks of 1 s with a pause.
    default-server check inter 1500ms fastinter 500ms fall 2 rise 2
    default-server on-marked-down shutdown-sessions on-marked-up shutdown-backup-sessions
    # {FOLLOWER}.service fills these slots from {servers.STATE}.
    server {servers.OWN} 127.0.0.1:{servers.API_PORT} disabled
    server-template other {len(servers.OTHERS)} 127.0.0.1:{servers.API_PORT} disabled
    # An overloaded server also fails its checks. If all fail, these slots reach the same servers without checks.
    server-template spare {len(servers.SPARES)} 127.0.0.1:{servers.API_PORT} disabled backup no-check

# The checks pass through here. After a server has announced its shutdown (gpt0), a failure becomes the status 404.
# Then it gets no new connections, but may finish its requests. That ends when it is back, lacks etcd, or after 30 s.
listen readiness
    mode http
    bind {READINESS_SOCKET} mode 600 user haproxy
    retries 0
    timeout server 3s
    stick-table type string len 300 size 100 expire 30s store gpt0
    http-request set-dst req.fhdr(x-haproxy-server-state),field(2,;),field(2,=)
    http-request set-dst-port req.fhdr(x-haproxy-server-state),field(3,;),field(2,=)
    http-request set-var(txn.server) req.fhdr(x-haproxy-server-state),field(4,;),field(2,/)
    http-response wait-for-body time 1s
    http-response track-sc0 var(txn.server)
    http-response sc-set-gpt0(0) 1 if {{ res.body -m sub [-]shutdown }}
    http-response sc-set-gpt0(0) 0 if {{ status lt 500 }} || {{ res.body -m sub [-]etcd }}
    http-after-response set-status 404 if {{ status ge 500 }} {{ var(txn.server),table_gpt0 gt 0 }}
    server checked 0.0.0.0 ssl verify none
"""


def serves(endpoints: Sequence[str]) -> bool:
    """Whether HAProxy runs, and has these endpoints and no others."""
    configured = re.findall(r"(?m)^    bind (\S+)$", read_text(CONFIGURATION) or "")
    return {*configured} == {*endpoints} and all(listens(*split_endpoint(endpoint)) for endpoint in endpoints)


def proxy_unit() -> str:
    return f"""{WRITTEN}
[Unit]
Description=Proxy from this node to the Kubernetes API servers
Wants=network-online.target
After=network-online.target
Before=kubelet.service
StartLimitIntervalSec=0

[Service]
ExecStart={PROGRAM} -db -f {CONFIGURATION}
ExecStartPost=/usr/bin/python3 {SCRIPT}
SuccessExitStatus=143
Restart=always
RestartSec=1
OOMScoreAdjust=-999

[Install]
WantedBy=multi-user.target
"""


def follower_unit(endpoint: str) -> str:
    host, port = split_endpoint(endpoint)
    return f"""{WRITTEN}
[Unit]
Description=Servers of the proxy to the Kubernetes API
After={PROXY}.service

[Service]
ExecStart=/usr/bin/python3 {SCRIPT} {host} {port}
Restart=always
RestartSec=5

[Install]
WantedBy=multi-user.target
"""


def installed() -> list[str]:
    """Return the names of those services whose units this host has."""
    return [name for name, path in UNITS.items() if os.path.exists(path)]


def removal(run: systemd.Runner) -> Iterator[Change]:
    """Yield the changes that remove the proxy. The package stays."""

    def remove_service(name: str) -> None:
        systemd.control(run, "disable", "--now", f"{name}.service")
        os.unlink(UNITS[name])
        systemd.control(run, "daemon-reload")

    for name in installed():
        yield Change(f"{name}.service", "there", "removed", partial(remove_service, name))
    for path in (CONFIGURATION, SCRIPT, PROGRAM, servers.STATE, servers.SOCKET, READINESS_SOCKET):
        if os.path.lexists(path):
            yield Change(path, "there", "removed", partial(_unlink, path))


def _unlink(path: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
