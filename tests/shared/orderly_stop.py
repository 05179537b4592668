# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops an API server while slow requests and new connections pass through a proxy."""

from support import eventually, host

# Each body takes 9 s, so its request outlasts the server's listener, and two checks of the proxy after that.
CLIENTS = """
cd /etc/kubernetes/pki
ask="curl -sk --http1.1 -o /dev/null -w %{{http_code}}\\n --cert apiserver-kubelet-client.crt"
ask="$ask --key apiserver-kubelet-client.key"
for request in 1 2 3; do
  (printf '{{"metadata":'; sleep 9; printf '{{"name":"slow"}}}}') |
    $ask -X POST -T - -H content-type:application/json '{url}/api/v1/namespaces/default/configmaps?dryRun=All' &
done
sleep 1
pkill -x kube-apiserver
for request in $(seq 40); do $ask {url}/version; sleep 0.2; done
wait
"""


def expect_no_request_is_cut_off(control_plane, endpoint):
    machine = host(control_plane)
    former = machine.check_output("pgrep -x kube-apiserver")
    statuses = machine.run("bash -c %s", CLIENTS.format(url=f"https://{endpoint}")).stdout.split()
    assert sorted(statuses) == ["200"] * 40 + ["201"] * 3
    machine.check_output(f"timeout 10 tail --pid={former} --follow /dev/null")
    eventually(lambda: machine.run("curl -skf https://127.0.0.1:6443/readyz").succeeded, "the API server is back")
