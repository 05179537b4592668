# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a node: clients that, like a kubelet, keep their connection to the proxy and wait for its answers.

When its input ends, it prints the longest time without an answer, and the number of lost connections.
"""

import http.client
import json
import socket
import ssl
import sys
import threading
import time

CLIENTS = 6  # so that each API server has one
context = ssl.create_default_context(cafile="/etc/kubernetes/pki/ca.crt")
context.load_cert_chain("/var/lib/kubelet/pki/kubelet-client-current.pem")
answered, gaps, lost = {}, [0.0], []


def ask(number):
    while True:
        connection = http.client.HTTPSConnection("127.0.0.1:7445", context=context)
        try:
            while True:
                connection.request("GET", f"/api/v1/nodes/{socket.gethostname()}?resourceVersion=0")
                response = connection.getresponse()
                if response.read() and response.status == 200:
                    now = time.monotonic()
                    gaps.append(now - answered.get(number, now))
                    answered[number] = now
                time.sleep(0.2)
        except (OSError, http.client.HTTPException):
            lost.append(number)
            time.sleep(0.1)


for number in range(CLIENTS):
    threading.Thread(target=ask, args=(number,), daemon=True).start()
    while number not in answered:
        time.sleep(0.05)
print("ready", flush=True)
sys.stdin.read()
print(json.dumps({"gap": max(*gaps, time.monotonic() - min(answered.values())), "lost": len(lost)}))
