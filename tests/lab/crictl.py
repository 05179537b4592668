# SPDX-License-Identifier: GPL-3.0-or-later
"""A small client of the container runtime interface, for hosts of the lab. Debian and conda-forge have no crictl.

It has the commands that kubeadm and the collection call, and some that help to examine a node. curl speaks HTTP/2.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import unquote

VERSION = "1.20.0"
UNIMPLEMENTED = "12"

# The field numbers of k8s.io/cri-api: name, and the type or the fields of a message. A list marks a repeated field.
Fields = dict[int, tuple[str, Any]]
Message = dict[str, Any]
POD_STATES = ("SANDBOX_READY", "SANDBOX_NOTREADY")
STATES = ("CONTAINER_CREATED", "CONTAINER_RUNNING", "CONTAINER_EXITED", "CONTAINER_UNKNOWN")
NAME: Fields = {1: ("name", str), 2: ("attempt", int)}
POD_NAME: Fields = {1: ("name", str), 2: ("uid", str), 3: ("namespace", str), 4: ("attempt", int)}
POD: Fields = {1: ("id", str), 2: ("metadata", POD_NAME), 3: ("state", POD_STATES)}
CONTAINER: Fields = {1: ("id", str), 2: ("podSandboxId", str), 3: ("metadata", NAME), 6: ("state", STATES)}
STATUS: Fields = {1: ("id", str), 2: ("metadata", NAME), 3: ("state", STATES), 7: ("exitCode", int)}
IMAGE: Fields = {
    1: ("id", str),
    2: ("repoTags", [str]),
    3: ("repoDigests", [str]),
    4: ("size", int),
    8: ("pinned", bool),
}
CONDITION: Fields = {1: ("type", str), 2: ("status", bool), 3: ("reason", str), 4: ("message", str)}
INFO = ("info", [{1: ("key", str), 2: ("value", str)}])
ANSWERS: dict[str, Fields] = {
    "Version": {1: ("Version", str), 2: ("RuntimeName", str), 3: ("RuntimeVersion", str)},
    "Status": {1: ("status", {1: ("conditions", [CONDITION])}), 2: INFO},
    "ListPodSandbox": {1: ("items", [POD])},
    "PodSandboxStatus": {1: ("status", {**POD, 5: ("network", {1: ("ip", str)})}), 2: INFO},
    "ListContainers": {1: ("containers", [CONTAINER])},
    "ContainerStatus": {1: ("status", {**STATUS, 10: ("reason", str), 15: ("logPath", str)}), 2: INFO},
    "ExecSync": {1: ("stdout", bytes), 2: ("stderr", bytes), 3: ("exitCode", int)},
    "ListImages": {1: ("images", [IMAGE])},
    "ImageStatus": {1: ("status", IMAGE), 2: INFO},
}


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: int | str | bytes) -> bytes:
    """One field of a protobuf message."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    content = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(content)) + content


def read_varint(stream: Iterator[int]) -> int:
    byte = next(stream, 0)
    return byte if byte < 128 else byte & 127 | read_varint(stream) << 7


def decode(data: Any, kind: Any) -> Any:
    """The value of a field or a message. Without data, its default. These messages have no fields of fixed width."""
    if isinstance(kind, tuple):
        return kind[data or 0]
    if not isinstance(kind, dict):
        return data.decode(errors="replace") if isinstance(data, bytes) and kind is str else kind(data or kind())
    stream = iter(data or b"")
    found: dict[int, list[Any]] = {}
    while key := read_varint(stream):
        value = read_varint(stream)
        found.setdefault(key >> 3, []).append(bytes(next(stream) for _byte in range(value)) if key & 7 == 2 else value)
    return {
        name: [decode(one, inner[0]) for one in found.get(number, [])]
        if isinstance(inner, list)
        else decode(found.get(number, [None])[-1], inner)
        for number, (name, inner) in kind.items()
    }


def call(options: argparse.Namespace, method: str, request: bytes = b"", api: str = "v1") -> Message:
    """Call a method of the runtime with gRPC."""
    service = "ImageService" if "Image" in method else "RuntimeService"
    socket = ((service == "ImageService" and options.image_endpoint) or options.endpoint).removeprefix("unix://")
    command = ["curl", "--disable", "--silent", "--show-error", "--http2-prior-knowledge", "--noproxy", "*"]
    command += ["--unix-socket", socket, "--header", "Content-Type: application/grpc", "--header", "TE: trailers"]
    command += [] if method in ("PullImage", "ExecSync") else ["--max-time", "120"]
    command += ["--dump-header", "/dev/stderr", "--data-binary", "@-", f"http://cri/runtime.{api}.{service}/{method}"]
    done = subprocess.run(command, input=len(request).to_bytes(5, "big") + request, capture_output=True, check=False)
    errors = done.stderr.decode(errors="replace")
    trailers = dict(re.findall(r"^grpc-(status|message): ?(.*?)\r?$", errors, re.MULTILINE))
    if trailers.get("status") == UNIMPLEMENTED and api == "v1":
        return call(options, method, request, "v1alpha2")  # the kubelet's own adapter for Docker
    if trailers.get("status") != "0":
        raise SystemExit(f"crictl: {method} at {socket}: {unquote(trailers.get('message') or errors.strip())}")
    return dict(decode(done.stdout[5:], ANSWERS.get(method, {})))


def details(answer: Message) -> None:
    """Print a status, and beside it the values that the runtime adds. Most of these are JSON."""
    shown = {"status": answer["status"]}
    for entry in answer["info"]:
        shown[entry["key"]] = entry["value"]
        with contextlib.suppress(ValueError):
            shown[entry["key"]] = json.loads(entry["value"])
    print(json.dumps(shown, indent=2))


def show(options: argparse.Namespace, key: str, items: list[Message], rows: list[Sequence[object]]) -> None:
    """Print a list as IDs, as JSON or as a table. The first row is the heading."""
    if options.quiet:
        sys.stdout.writelines(f"{item['id']}\n" for item in items)
    elif options.output == "json":
        print(json.dumps({key: items}, indent=2))
    else:
        widths = [max(len(str(cell)) for cell in column) for column in zip(*rows)]
        for row in rows:
            print("   ".join(str(cell).ljust(width) for cell, width in zip(row, widths)).rstrip())


def state(item: Message) -> str:
    return str(item["state"].partition("_")[2].lower())


def listing(options: argparse.Namespace) -> None:
    if options.command == "images":
        items = call(options, "ListImages")["images"]
        tags = [(tag, one) for one in items for tag in one["repoTags"] or ["<none>:<none>"]]
        rows: list[Sequence[object]] = [(*tag.rsplit(":", 1), one["id"][7:20], one["size"]) for tag, one in tags]
        show(options, "images", items, [("IMAGE", "TAG", "IMAGE ID", "SIZE"), *rows])
        return
    pods = options.command == "pods"
    key, method = ("items", "ListPodSandbox") if pods else ("containers", "ListContainers")
    wanted = options.state.lower() or ("" if pods or options.all else "running")
    items = [
        one
        for one in call(options, method)[key]
        if re.search(options.name, one["metadata"]["name"])
        and wanted in ("", state(one))
        and options.namespace in ("", one["metadata"].get("namespace"))
        and one.get("podSandboxId", "").startswith(options.pod)
    ]
    heading = ("POD ID", "STATE", "NAME", "ATTEMPT", "NAMESPACE")
    rows = [heading if pods else ("CONTAINER", *heading[1:4], "POD ID")]
    for one in items:
        names = one["metadata"]
        last = names["namespace"] if pods else one["podSandboxId"][:13]
        rows.append((one["id"][:13], state(one), names["name"], names["attempt"], last))
    show(options, key, items, rows)


def logs(options: argparse.Namespace, container: bytes) -> None:
    """A line of the log has a time, the stream, P for a partial line or F for a full one, and the text."""
    path = Path(call(options, "ContainerStatus", container)["status"]["logPath"])
    lines = path.read_text(errors="replace").splitlines()
    for line in lines if options.tail < 0 else lines[::-1][: options.tail][::-1]:
        _time, stream, flag, text = [*line.split(" ", 3), ""][:4]
        print(text, end="" if flag == "P" else "\n", file=sys.stderr if stream == "stderr" else sys.stdout)


def act(options: argparse.Namespace, subject: str) -> None:
    """Run a command for one pod, container or image."""
    command, named, image = options.command, field(1, subject), field(1, field(1, subject))
    if command == "logs":
        logs(options, named)
    elif command in ("inspect", "inspectp"):
        details(call(options, "ContainerStatus" if command == "inspect" else "PodSandboxStatus", named + field(2, 1)))
    elif command == "inspecti":
        answer = call(options, "ImageStatus", image + field(2, 1))
        if not answer["status"]["id"]:
            raise SystemExit(f"crictl: image {subject}: not present")
        details(answer)
    elif command in ("pull", "rmi"):
        call(options, "PullImage" if command == "pull" else "RemoveImage", image)
        print(subject)
    else:
        kind = "PodSandbox" if command in ("stopp", "rmp") else "Container"
        if command.startswith("stop") or options.force:
            call(options, f"Stop{kind}", named + field(2, options.seconds))
        if command.startswith("rm"):
            call(options, f"Remove{kind}", named)
        print(subject)


def configured_endpoint() -> str:
    file = Path("/etc/crictl.yaml")
    found = re.search(r"^runtime-endpoint: *['\"]?([^'\"\n]+)", file.read_text() if file.exists() else "", re.MULTILINE)
    return os.environ.get("CONTAINER_RUNTIME_ENDPOINT") or (found[1] if found else "/run/containerd/containerd.sock")


def parser() -> argparse.ArgumentParser:
    top = argparse.ArgumentParser(prog="crictl", description="A small client of the container runtime interface.")
    top.add_argument("-v", "--version", action="version", version=f"crictl version v{VERSION}")
    top.add_argument("-r", "--runtime-endpoint", dest="endpoint", default=configured_endpoint())
    top.add_argument("-i", "--image-endpoint")
    top.add_argument("-t", "--timeout", help="ignored")
    commands = top.add_subparsers(dest="command", required=True)
    for name in ("info", "version"):
        commands.add_parser(name)
    for name in ("pods", "ps", "images"):
        added = commands.add_parser(name)
        added.add_argument("-a", "--all", action="store_true")
        added.add_argument("-q", "--quiet", action="store_true")
        added.add_argument("-o", "--output", choices=("table", "json"))
        for flags in (["--name"], ["--namespace"], ["-p", "--pod"], ["-s", "--state"]):
            added.add_argument(*flags, default="")
    for name in ("inspect", "inspectp", "inspecti", "logs", "stop", "stopp", "rm", "rmp", "pull", "rmi"):
        added = commands.add_parser(name)
        added.add_argument("subjects", nargs="+", metavar="ID")
        added.add_argument("-f", "--force", action="store_true", help="for rm and rmp: stop it first")
        added.add_argument("-t", "--timeout", dest="seconds", type=int, default=0, help="for stop: seconds")
        added.add_argument("--tail", type=int, default=-1, help="for logs: number of lines")
    added = commands.add_parser("exec")
    added.add_argument("container")
    added.add_argument("words", nargs=argparse.REMAINDER)
    return top


def main() -> None:
    options = parser().parse_args([word for word in sys.argv[1:] if word != "-D=false"])  # kubeadm passes this
    if options.command == "info":
        details(call(options, "Status", field(1, 1)))
    elif options.command == "version":
        sys.stdout.writelines(f"{name}:  {value}\n" for name, value in call(options, "Version").items())
    elif options.command in ("pods", "ps", "images"):
        listing(options)
    elif options.command == "exec":
        answer = call(options, "ExecSync", field(1, options.container) + b"".join(field(2, w) for w in options.words))
        sys.stdout.buffer.write(answer["stdout"])
        sys.stderr.buffer.write(answer["stderr"])
        raise SystemExit(answer["exitCode"])
    else:
        for subject in options.subjects:
            act(options, subject)


if __name__ == "__main__":
    main()
