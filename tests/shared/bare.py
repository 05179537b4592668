# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of site.yml as plain commands, on all hosts in parallel. The benchmark compares site.yml with them.

They include every change by site.yml, from the installation of HAProxy to Ready nodes. They include no plan and no
checks. The argument is the topology: stacked or external_etcd. Or it is ``replace`` and the name of a dead and
reinstalled control plane, or ``upgrade`` and a version.
"""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import sys
from collections.abc import Callable, Collection, Iterable
from concurrent.futures import ThreadPoolExecutor

from kubelab.settings import HOSTS, STATE
from release import RELEASE, variables

FOUND = variables()
# By topology: the address of the first load balancer, or the virtual IP of both.
ENDPOINTS = {"stacked": "10.210.0.11", "external_etcd": "10.210.0.10"}
VERSION = RELEASE.tag
KUBEADM_API = f"kubeadm.k8s.io/{RELEASE.kubeadm_api}"
PROGRAMS = f"{FOUND['cluster_release_url']}/$VERSION/bin/linux/amd64"
PLUGINS = "{0}/{1}/cni-plugins-linux-amd64-{1}.tgz".format(
    FOUND["cluster_cni_plugins_url"], FOUND["cluster_cni_plugins_version"]
)
CRICTL = "{0}/{1}/crictl-{1}-linux-amd64.tar.gz".format(FOUND["cluster_crictl_url"], FOUND["cluster_crictl_version"])
SOCKET = "/run/containerd/containerd.sock"
_FIELDS = {"cgroupDriver": "systemd", **FOUND["cluster_kubelet_configuration"]}
KUBELET = "\n".join(f"{name}: {json.dumps(value)}" for name, value in _FIELDS.items())
RUNTIME = (
    "--container-runtime=remote " if RELEASE.has_dockershim else ""
) + f"--container-runtime-endpoint=unix://{SOCKET}"
SKIPPED = "".join(f" --skip-phases {phase}" for phase in FOUND["cluster_kubeadm_skip_phases"])
IGNORED = "".join(f" --ignore-preflight-errors {name}" for name in FOUND["cluster_kubeadm_ignore_preflight_errors"])
CONTROL_PLANES = {"cp1": "10.210.0.21", "cp2": "10.210.0.22", "cp3": "10.210.0.23"}
WORKERS = {"w1": "10.210.0.31", "w2": "10.210.0.32"}
NODES = {**CONTROL_PLANES, **WORKERS}
LOAD_BALANCERS = ("lb1", "lb2")
ETCD = {"etcd1": "10.210.0.41", "etcd2": "10.210.0.42", "etcd3": "10.210.0.43"}

# Shell function: install programs of $VERSION. A running program cannot be overwritten, but replaced.
INSTALL = f"""
set -e
install_programs() {{
  for name; do
    curl -sSfo /tmp/$name {PROGRAMS}/$name
    echo "$(curl -sSf {PROGRAMS}/$name.sha256)  /tmp/$name" | sha256sum --check --quiet
    install /tmp/$name /usr/local/bin/.$name
    mv /usr/local/bin/.$name /usr/local/bin/$name
    rm /tmp/$name
  done
}}
"""

CONTAINERD = f"""cat > /etc/containerd/config.toml <<'CONF'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{RELEASE.image("pause")}"
  restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
  SystemdCgroup = true
CONF
systemctl restart containerd"""

PREPARE = f"""{INSTALL}
apt-get install -qq -y conntrack ebtables ethtool iptables kmod socat containerd >/dev/null
swapoff -a
printf 'net.bridge.bridge-nf-call-iptables = 1\nnet.bridge.bridge-nf-call-ip6tables = 1\nnet.ipv4.ip_forward = 1\n' \
  > /etc/sysctl.d/90-bare.conf
sysctl --quiet --load /etc/sysctl.d/90-bare.conf
for tool in iptables ip6tables arptables ebtables; do update-alternatives --set $tool /usr/sbin/$tool-legacy; done
mkdir -p /etc/containerd /opt/cni/bin /etc/cni/net.d /etc/systemd/system/kubelet.service.d
{CONTAINERD}
install_programs kubeadm kubelet kubectl
cd /tmp
for archive in {CRICTL} {PLUGINS}; do
  curl -sSfo archive $archive
  echo "$(curl -sSf $archive.sha256 | cut -c1-64)  archive" | sha256sum --check --quiet
  case $archive in */crictl*) tar -xzf archive -C /usr/local/bin ;; *) tar -xzf archive -C /opt/cni/bin ;; esac
done
cat > /etc/systemd/system/kubelet.service <<'UNIT'
[Service]
ExecStart=/usr/local/bin/kubelet
Restart=always
RestartSec=2
[Install]
WantedBy=multi-user.target
UNIT
cat > /etc/systemd/system/kubelet.service.d/10-kubeadm.conf <<'UNIT'
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=/etc/default/kubelet
ExecStart=
ExecStart=/usr/local/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
  --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS \
  $KUBELET_EXTRA_ARGS
UNIT
echo "KUBELET_EXTRA_ARGS=--node-ip=$ADDRESS" > /etc/default/kubelet
systemctl daemon-reload
systemctl enable --quiet kubelet
"""

BALANCE = """
set -e
apt-get install -qq -y haproxy >/dev/null
cat > /etc/haproxy/haproxy.cfg <<'CONF'
defaults
    mode tcp
    timeout connect 5s
    timeout client 24h
    timeout server 24h
frontend api
    bind *:6443
    default_backend api
backend api
    option httpchk GET /readyz
    default-server check check-ssl verify none inter 1s fall 2 rise 2
    server cp1 10.210.0.21:6443
    server cp2 10.210.0.22:6443
    server cp3 10.210.0.23:6443
CONF
systemctl restart haproxy
"""

SHARE_ADDRESS = f"""
set -e
apt-get install -qq -y keepalived >/dev/null
cat > /etc/keepalived/keepalived.conf <<CONF
vrrp_script haproxy {{
    script "/usr/bin/systemctl is-active --quiet haproxy"
    interval 1
}}
vrrp_instance api {{
    interface host0
    state BACKUP
    virtual_router_id 51
    priority 100
    unicast_peer {{
        $PEER
    }}
    virtual_ipaddress {{
        {ENDPOINTS["external_etcd"]}/24
    }}
    track_script {{
        haproxy
    }}
}}
CONF
systemctl restart keepalived
"""

_ETCD_ARGUMENTS = {
    "initial-cluster": "$INITIAL_CLUSTER",
    "initial-cluster-state": "new",
    "name": "$name",
    "listen-peer-urls": "https://$address:2380",
    "listen-client-urls": "https://$address:2379",
    "advertise-client-urls": "https://$address:2379",
    "initial-advertise-peer-urls": "https://$address:2380",
}
ETCD_ARGUMENTS = json.dumps(RELEASE.arguments(_ETCD_ARGUMENTS))

# As in kubeadm's guide: one host creates all keys and certificates, and the others get copies of their own.
ISSUE = f"""
set -e
cat > /root/ca.yaml <<CONF
apiVersion: {KUBEADM_API}
kind: ClusterConfiguration
kubernetesVersion: {VERSION}
CONF
kubeadm init phase certs etcd-ca --config /root/ca.yaml >/dev/null
for member in $MEMBERS; do
  name=${{member%=*}} address=${{member#*=}}
  cat > /root/$name.yaml <<CONF
apiVersion: {KUBEADM_API}
kind: InitConfiguration
nodeRegistration: {{name: $name}}
localAPIEndpoint: {{advertiseAddress: $address}}
---
apiVersion: {KUBEADM_API}
kind: ClusterConfiguration
kubernetesVersion: {VERSION}
etcd:
  local:
    imageTag: "{RELEASE.etcd.get("imageTag", "")}"
    serverCertSANs: [$address]
    peerCertSANs: [$address]
    extraArgs: {ETCD_ARGUMENTS}
CONF
  for certificate in etcd-server etcd-peer etcd-healthcheck-client apiserver-etcd-client; do
    kubeadm init phase certs $certificate --config /root/$name.yaml >/dev/null
  done
  cp -r /etc/kubernetes/pki /root/pki-$name
  find /root/pki-$name -name ca.key -delete
  find /etc/kubernetes/pki -not -name ca.crt -not -name ca.key -type f -delete
  echo "$name $(tar -cz -C /root $name.yaml pki-$name | base64 -w0)"
done
"""

START = f"""
set -e
base64 -d <<<"$FILES" | tar -xz -C /root
mkdir -p /etc/kubernetes/pki /etc/systemd/system/kubelet.service.d
cp -r /root/pki-$NAME/. /etc/kubernetes/pki
cat > /root/kubelet.yaml <<'CONF'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1
authentication: {{anonymous: {{enabled: false}}, webhook: {{enabled: false}}}}
authorization: {{mode: AlwaysAllow}}
staticPodPath: /etc/kubernetes/manifests
{KUBELET}
CONF
cat > /etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf <<'UNIT'
[Service]
ExecStart=
ExecStart=/usr/local/bin/kubelet --config=/root/kubelet.yaml {RUNTIME}
UNIT
systemctl daemon-reload
kubeadm init phase etcd local --config /root/$NAME.yaml >/dev/null
systemctl restart kubelet
cd /etc/kubernetes/pki/etcd
until curl -sf --cacert ca.crt --cert healthcheck-client.crt --key healthcheck-client.key https://$ADDRESS:2379/health
do sleep 0.5; done
"""

TAKE_CLIENT_FILES = """
set -e
base64 -d <<<"$FILES" | tar -xz -C /tmp
mkdir -p /etc/kubernetes/pki/etcd
cp /tmp/pki-*/etcd/ca.crt /etc/kubernetes/pki/etcd
cp /tmp/pki-*/apiserver-etcd-client.* /etc/kubernetes/pki
"""

STACKED = f"\netcd: {json.dumps({'local': RELEASE.etcd})}" if RELEASE.etcd else ""

EXTERNAL = f"""
etcd:
  external:
    endpoints: [{", ".join(f"https://{address}:2379" for address in ETCD.values())}]
    caFile: /etc/kubernetes/pki/etcd/ca.crt
    certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt
    keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key"""

INITIALISE = f"""
set -e
cat > /root/kubeadm.yaml <<CONF
apiVersion: {KUBEADM_API}
kind: InitConfiguration
nodeRegistration: {{name: cp1, criSocket: "{RELEASE.socket("containerd")}"}}
localAPIEndpoint: {{advertiseAddress: 10.210.0.21}}
---
apiVersion: {KUBEADM_API}
kind: ClusterConfiguration
kubernetesVersion: {VERSION}
controlPlaneEndpoint: $ENDPOINT:6443
networking: {{podSubnet: 10.244.0.0/16}}$ETCD
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
{KUBELET}
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {{maxPerCore: 0}}
CONF
kubeadm init --config /root/kubeadm.yaml --upload-certs{SKIPPED}{IGNORED}
"""

FORGET = """
set -e
cd /etc/kubernetes/pki/etcd
call() {
  curl -sSf --cacert ca.crt --cert healthcheck-client.crt --key healthcheck-client.key \\
    -d "$2" https://127.0.0.1:2379/v3/cluster/member/$1
}
id=$(call list '{}' | python3 -c "import json, sys
print(next(member['ID'] for member in json.load(sys.stdin)['members'] if member['name'] == '$NAME'))")
call remove "{\\"ID\\": \\"$id\\"}" >/dev/null
kubectl --kubeconfig /etc/kubernetes/admin.conf delete node $NAME >/dev/null
"""

KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"

# A load balancer needs two seconds to find out that an API server restarts. Until then, commands can fail.
AGAIN = """
again() {
  for _ in {1..30}; do "$@" && return; sleep 1; done
  return 1
}
"""

UPGRADE_PODS = f"""{INSTALL}
install_programs kubeadm
kubeadm upgrade $COMMAND{IGNORED}
"""

UPGRADE_KUBELET = f"""{INSTALL}
install_programs kubelet kubectl
[ $ROLE = control_plane ] || {{ install_programs kubeadm; kubeadm upgrade node{IGNORED}; }}
systemctl restart kubelet
"""


def ssh(host: str, script: str, **variables: str) -> str:
    """Run a script on a host and return its output. A failed script ends the program."""
    command = ["ssh", "-F", STATE / "ssh_config", host, "bash -s"]
    setting = "".join(f"{name}={shlex.quote(value)}\n" for name, value in variables.items())
    done = subprocess.run(command, input=setting + script, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{host}: {done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def in_parallel(work: Callable[[str], object], hosts: Iterable[str]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(work, hosts))


def join(host: str, line: str, certificate_key: str) -> None:
    if host in CONTROL_PLANES:
        line += f" --control-plane --certificate-key {certificate_key} --apiserver-advertise-address {NODES[host]}"
    ssh(host, f"{line} --cri-socket {RELEASE.socket('containerd')}{IGNORED}")


def connect(host: str, found: dict[str, str]) -> None:
    """Configure the bridge network of one node."""
    routes = "\n".join(
        f"ip route add {network} via {NODES[other]}" for other, network in found.items() if other != host
    )
    ssh(host, f"{routes}\necho '{conflist(found[host])}' > /etc/cni/net.d/10-bridge.conflist")


def conflist(subnet: str) -> str:
    """The configuration of CNI for a bridge with this subnet."""
    routing = {"type": "host-local", "ranges": [[{"subnet": subnet}]], "routes": [{"dst": "0.0.0.0/0"}]}
    bridge = {"type": "bridge", "bridge": "cni0", "isGateway": True, "hairpinMode": True, "ipam": routing}
    portmap = {"type": "portmap", "capabilities": {"portMappings": True}}
    return json.dumps({"cniVersion": "0.4.0", "name": "bridge", "plugins": [bridge, portmap]})


def start_etcd() -> None:
    """Start three members on their own hosts, and copy the client's files to the first control plane."""
    members = [f"{name}={address}" for name, address in ETCD.items()]
    initial = ",".join(f"{name}=https://{address}:2380" for name, address in ETCD.items())
    issued = ssh("etcd1", ISSUE, MEMBERS=" ".join(members), INITIAL_CLUSTER=initial)
    files = dict(line.split() for line in issued.splitlines())
    in_parallel(lambda name: ssh(name, START, NAME=name, ADDRESS=ETCD[name], FILES=files[name]), ETCD)
    ssh("cp1", TAKE_CLIENT_FILES, FILES=files["etcd1"])


def prepare(host: str, topology: str) -> None:
    if host not in LOAD_BALANCERS:
        ssh(host, PREPARE, ADDRESS={**NODES, **ETCD}[host], VERSION=VERSION)
        return
    ssh(host, BALANCE)
    if topology == "external_etcd":
        peer = "10.210.0.12" if host == "lb1" else "10.210.0.11"
        ssh(host, SHARE_ADDRESS, PEER=peer)


def networks() -> dict[str, str]:
    """The pod network of each node, by name."""
    template = r"{range .items[*]}{.metadata.name} {.spec.podCIDR}{'\n'}{end}".replace("'", '"')
    listed = ssh("cp1", f"{KUBECTL} get nodes -o jsonpath='{template}'")
    return dict(entry.split() for entry in listed.splitlines())


def replace(name: str) -> None:
    """Replace a dead control plane with a new host."""
    with ThreadPoolExecutor() as pool:
        prepared = pool.submit(prepare, name, "stacked")
        ssh("cp1", FORGET, NAME=name)
        printed = ssh("cp1", "kubeadm init phase upload-certs --upload-certs --config /root/kubeadm.yaml")
        line = ssh("cp1", "kubeadm token create --print-join-command").strip()
        prepared.result()
    join(name, line, re.findall(r"\b[0-9a-f]{64}\b", printed)[-1])
    connect_later(name)


def add_worker(name: str) -> None:
    NODES[name] = str(HOSTS[name].address)
    prepare(name, "stacked")
    join(name, ssh("cp1", "kubeadm token create --print-join-command").strip(), "")
    connect_later(name)


def connect_later(name: str) -> None:
    """Add a node to the network of a running cluster, and wait until it is Ready."""
    found = networks()
    connect(name, found)
    route = f"ip route replace {found[name]} via {NODES[name]}"
    in_parallel(lambda host: ssh(host, route), [host for host in NODES if host != name])
    ssh("cp1", f"{KUBECTL} wait --for condition=Ready --timeout 300s node/{name}")


def upgrade(version: str) -> None:
    """Upgrade a cluster as in kubeadm's guide, one host at a time."""
    for number, name in enumerate(CONTROL_PLANES):
        ssh(name, UPGRADE_PODS, VERSION=f"v{version}", COMMAND="node" if number else f"apply v{version} --yes")
    for name in NODES:
        upgrade_kubelet(name, version)


def upgrade_kubelet(name: str, version: str) -> None:
    """Drain a node, and upgrade its kubelet. On workers, kubeadm updates the kubelet's configuration first."""

    def kubectl(arguments: str) -> None:
        ssh("cp1", f"{AGAIN}again {KUBECTL} {arguments}")

    kubectl(f"drain {name} --ignore-daemonsets --delete-emptydir-data")
    ssh(name, UPGRADE_KUBELET, VERSION=f"v{version}", ROLE="control_plane" if name in CONTROL_PLANES else "worker")
    kubectl(f"wait --for jsonpath='{{.status.nodeInfo.kubeletVersion}}'=v{version} --timeout 300s node/{name}")
    kubectl(f"wait --for condition=Ready --timeout 300s node/{name}")
    kubectl(f"uncordon {name}")


def build(topology: str) -> None:
    """Build a cluster on bare hosts."""
    external = topology == "external_etcd"
    in_parallel(lambda host: prepare(host, topology), [*NODES, *LOAD_BALANCERS, *(ETCD if external else ())])
    if external:
        start_etcd()
    start_nodes(NODES, ENDPOINTS[topology], EXTERNAL if external else STACKED)


def start_nodes(names: Collection[str], endpoint: str, etcd: str) -> None:
    """Initialise cp1, and join the other prepared hosts. ``etcd`` is a part of the ClusterConfiguration, or empty."""
    printed = ssh("cp1", INITIALISE, ENDPOINT=endpoint, ETCD=etcd)
    key = re.findall(r"--certificate-key ([0-9a-f]{64})", printed)[0]
    line = ssh("cp1", "kubeadm token create --print-join-command").strip()
    in_parallel(lambda host: join(host, line, key), [host for host in names if host != "cp1"])
    found = networks()
    in_parallel(lambda host: connect(host, found), names)
    ssh("cp1", f"{KUBECTL} wait --for condition=Ready --timeout 300s nodes --all")


if __name__ == "__main__":
    work = {"replace": replace, "upgrade": upgrade}.get("".join(sys.argv[1:2]))
    if work:
        work(*sys.argv[2:])
    else:
        build(*sys.argv[1:] or ["stacked"])
