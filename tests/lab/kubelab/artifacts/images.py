# SPDX-License-Identifier: GPL-3.0-or-later
"""Container images with the names that kubeadm uses, and a containerd store with the unpacked images."""

from __future__ import annotations

import hashlib
import io
import json
import re
import tarfile
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from .. import chroot, shell, stack
from ..cache import Artifact, Cache
from ..releases import OTHER_ETCD, Release, etcd_tag, order
from ..settings import GO_ENVIRONMENT
from .kubernetes import list_images
from .parts import parts

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
LIBRARIES = "usr/lib/x86_64-linux-gnu"
IPTABLES = [f"{family}{verb}" for family in ("iptables", "ip6tables") for verb in ("", "-save", "-restore")]
APPLETS = ("cat", "date", "echo", "env", "hostname", "httpd", "ip", "ls", "nc", "nslookup", "sh", "sleep", "wget")
"""The BusyBox commands that have their own links in the pause image. Test workloads also use this image."""

PAUSE = '[ "$1" = -v ] || { trap exit TERM; sleep infinity & wait; }'
"""``kubeadm upgrade apply`` runs the image with ``-v`` to see whether a Job ends.

Without the trap, a process with ID 1 ignores SIGTERM, and a reboot waits 90 s for it.
"""

OLD_COREDNS = """
filter() { sed '/^ *disable \\(success\\|denial\\)/d' "$1" >/dev/shm/new && mv /dev/shm/new /dev/shm/Corefile; }
filter "$2"
while sleep 10; do filter "$2"; done &
exec /coredns -conf /dev/shm/Corefile
"""
"""CoreDNS before 1.10 refuses two lines in the block ``cache`` of kubeadm's Corefile. It reads a copy without them."""


@dataclass
class Image:
    """An image with one layer and a default command."""

    reference: str
    """The image name, such as ``registry.k8s.io/pause:3.10.2``."""
    files: dict[str, Path] = field(default_factory=dict)
    """Maps each path in the image to a file on this machine."""
    links: dict[str, str] = field(default_factory=dict)
    """Maps the path of each link in the image to its target."""
    entrypoint: Sequence[str] = ()

    def write(self, archive: Path, names: Sequence[str] = ()) -> None:
        """Write the image as a docker-archive, with ``names`` if it has several."""
        layer = archive.with_suffix(".layer")
        with tarfile.open(layer, "w") as tar:
            for folder in ("tmp", "run", *_parents([*self.files, *self.links])):
                tar.addfile(_entry(folder, tarfile.DIRTYPE, 0o1777 if folder == "tmp" else 0o755))
            for place, source in sorted(self.files.items()):
                entry = _entry(place, tarfile.REGTYPE, source.stat().st_mode & 0o755)
                entry.size = source.stat().st_size
                with source.open("rb") as content:
                    tar.addfile(entry, content)
            for place, target in sorted(self.links.items()):
                entry = _entry(place, tarfile.SYMTYPE, 0o777)
                entry.linkname = target
                tar.addfile(entry)
        with layer.open("rb") as content:
            digest = hashlib.file_digest(content, "sha256").hexdigest()
        config = json.dumps(
            {
                "architecture": "amd64",
                "os": "linux",
                "config": {"Env": [f"PATH={PATH}", *GO_ENVIRONMENT], "Entrypoint": list(self.entrypoint)},
                "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
            }
        ).encode()
        config_name = f"{hashlib.sha256(config).hexdigest()}.json"
        manifest = [{"Config": config_name, "RepoTags": names or [self.reference], "Layers": ["layer.tar"]}]
        with tarfile.open(archive, "w") as tar:
            tar.add(layer, "layer.tar")
            for name, content in ((config_name, config), ("manifest.json", json.dumps(manifest).encode())):
                entry = _entry(name, tarfile.REGTYPE, 0o644)
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))
        layer.unlink()


def _entry(name: str, kind: bytes, mode: int) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(name)
    entry.type, entry.mode = kind, mode
    return entry


def _parents(places: Sequence[str]) -> list[str]:
    """All parent folders of the paths, with the outer folders first."""
    return sorted({str(parent) for place in places for parent in Path(place).parents} - {"."})


def _with_libraries(root: Path, programs: dict[str, str]) -> dict[str, Path]:
    """The files of programs and plugins, and the libraries that they load.

    ``programs`` maps each path in the image to a path in ``root``.
    """
    loader = "/lib64/ld-linux-x86-64.so.2"
    files = {place: root / source for place, source in programs.items()}
    for source in programs.values():
        listing = shell.output(["chroot", root, loader, "--list", f"/{source}"])
        for library in re.findall(r"(/\S+) \(0x", listing):
            files[library.lstrip("/")] = root / library.lstrip("/")
    return {place: source.resolve() for place, source in files.items()}


def _image(reference: str, programs: Path, root: Path) -> Image:
    """The image with this name. That of CoreDNS is a stand-in if its program is missing, so that kubeadm pulls none.

    Args:
        reference: the image name, as kubeadm lists it.
        programs: folder of the release's programs.
        root: folder of the unpacked Debian packages.
    """
    name = reference.rpartition("/")[2].partition(":")[0]
    # Position-independent builds need the loader, even without libraries.
    loader = {"lib64/ld-linux-x86-64.so.2": root / "lib/x86_64-linux-gnu/ld-linux-x86-64.so.2"}
    if name == "pause":
        files, links = {"bin/busybox": root / "usr/bin/busybox"}, {f"bin/{applet}": "busybox" for applet in APPLETS}
        return Image(reference, files, links, ("/bin/busybox", "sh", "-c", PAUSE, "pause"))
    if name == "etcd":
        tools = ("etcd", "etcdctl", "etcdutl")
        files = {f"usr/local/bin/{tool}": programs / tool for tool in tools if (programs / tool).exists()}
        debian = {f"usr/local/bin/{tool}": f"usr/bin/{tool}" for tool in tools[:2]}
        library = {"lib/x86_64-linux-gnu/libc.so.6": root / "lib/x86_64-linux-gnu/libc.so.6"}  # for Debian's builds
        return Image(reference, {**files, **loader, **library} if files else _with_libraries(root, debian))
    if name == "kube-proxy":
        filters = ["usr/sbin/xtables-legacy-multi", "usr/sbin/conntrack", "usr/sbin/nft", "usr/sbin/ipset", "bin/kmod"]
        filters += [str(extension.relative_to(root)) for extension in (root / LIBRARIES / "xtables").glob("lib*.so")]
        files = {**_with_libraries(root, {place: place for place in filters}), f"usr/local/bin/{name}": programs / name}
        links = {f"usr/sbin/{tool}": "xtables-legacy-multi" for tool in IPTABLES}
        files["etc/protocols"] = root / "etc/protocols"  # for ipset
        return Image(reference, files, {**links, "usr/sbin/modprobe": "/bin/kmod"})
    if name == "coredns":
        program = programs / name
        if not program.exists():
            return Image(reference, loader)
        if order(shell.output([program, "-version"])) >= (1, 10):
            return Image(reference, {name: program}, entrypoint=(f"/{name}",))
        files = {name: program, "bin/busybox": root / "usr/bin/busybox"}
        links = {f"bin/{applet}": "busybox" for applet in ("mv", "sed", "sleep")}
        return Image(reference, files, links, ("/bin/busybox", "sh", "-c", OLD_COREDNS, "start"))
    return Image(reference, {**loader, f"usr/local/bin/{name}": programs / name})


def archives(cache: Cache, log: Path, releases: Sequence[Release]) -> Artifact:
    """One docker-archive for each image, named NAME:TAG.tar."""
    debian = parts(log)

    def build(target: Path, log: Path) -> None:
        root = cache.get(debian) / "root"
        tag = etcd_tag(cache, releases)
        names: dict[str, set[str]] = {}  # old releases use the same image from another registry
        for release in sorted(releases, key=lambda one: order(one.version)):  # a shared tag gets the newest etcd
            programs = cache.get(release.programs) / "bin"
            for reference in list_images(programs, release.version, tag):
                name = reference.rpartition("/")[2]
                names.setdefault(name, set()).add(reference)
                _image(reference, programs, root).write(target / f"{name}.tar", sorted(names[name]))
            for program in programs.glob(OTHER_ETCD):
                name = program.name.replace("-", ":", 1)
                Image(f"quay.io/coreos/{name}", {"usr/local/bin/etcd": program}).write(target / f"{name}.tar")

    ingredients = {"programs": " ".join(sorted(release.programs.key for release in releases)), "parts": debian.key}
    return Artifact("images", "container images", build, {**ingredients, "go": str(GO_ENVIRONMENT)}, (Path(__file__),))


_IMPORT = """
cat > /run/config.toml <<END
version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
END
containerd --config /run/config.toml &
until ctr version; do sleep 0.1; done
for archive in /srv/*.tar; do ctr --namespace k8s.io images import "$archive"; done
ctr --namespace k8s.io images check
kill $!
wait $!
"""


def store(cache: Cache, log: Path, base: Artifact, releases: Sequence[Release]) -> Artifact:
    """A containerd data directory with the imported and unpacked images of these releases and of STACK."""
    images = archives(cache, log, releases)
    more = sorted({path.parent for path in stack.archives(stack.chosen())})

    def build(target: Path, log: Path) -> None:
        folder = target / "containerd"
        folder.mkdir()
        for source in (cache.get(images), *more):
            chroot.run(
                cache.get(base) / "root",
                _IMPORT,
                log,
                read_only=True,
                writable={"/var/lib/containerd": folder},
                readable={"/srv": source},
            )

    ingredients = {"images": images.key, "base": base.key, "script": _IMPORT}
    ingredients |= {str(path): str(path.stat().st_mtime_ns) for path in stack.archives(stack.chosen())}
    return Artifact("image-store", "containerd's store with all images unpacked", build, ingredients)
