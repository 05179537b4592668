# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's Prometheus and promtool. The package is only unpacked, because it would start a service."""

import contextlib
import json
import socket
import subprocess
import urllib.request

from support import eventually


def unpack(folder):
    """Return the folder of the programs."""
    subprocess.run(["apt-get", "download", "-qq", "prometheus"], cwd=folder, check=True)
    subprocess.run(["dpkg", "--extract", *folder.glob("prometheus_*.deb"), folder], check=True)
    return folder / "usr/bin"


def scrape(programs, folder, urls, token=""):
    """Return the error of one scrape by URL. It is empty for a target that is up."""
    folder.mkdir()
    configuration = {"global": {"scrape_interval": "5s"}, "scrape_configs": [_job(url, token) for url in urls]}
    (folder / "prometheus.yml").write_text(json.dumps(configuration))
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    errors = {}

    def has_tried_all():
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://{address}/api/v1/targets") as answer:
            for target in json.load(answer)["data"]["activeTargets"]:
                if target["health"] != "unknown":
                    errors.setdefault(target["labels"]["job"], target["lastError"])
        return len(errors) == len(urls)

    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
    with subprocess.Popen([programs / "prometheus", *options], cwd=folder) as server:
        try:
            eventually(has_tried_all, "Prometheus has tried each target")
        finally:
            server.kill()
    return errors


def _job(url, token):
    scheme, target = url.split("://")
    job = {"job_name": url, "scheme": scheme, "static_configs": [{"targets": [target]}]}
    return {**job, "tls_config": {"insecure_skip_verify": True}, "bearer_token": token}
