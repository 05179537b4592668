# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubernetes from Debian's source package: the tree with its compiler, and the programs."""

from __future__ import annotations

import shutil
from pathlib import Path

from .. import chroot, packages, shell
from ..cache import Artifact, Cache

DEBIAN_VERSION = "1.20.2"
"""The only version of Kubernetes whose source is in Debian."""

COMPILER = ("golang-go", "golang-github-modern-go-reflect2-dev", "make", "rsync", "jq", "dpkg-dev", "ca-certificates")
SOURCE_PACKAGE = "kubernetes"
BINARY_PACKAGE = "kubernetes-client"
"""Debian builds this package from the same source, so the versions match. apt finds it without deb-src lists."""

PROGRAMS = (
    "kubeadm",
    "kubelet",
    "kubectl",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kube-proxy",
)

TREE = "/build/go/src/k8s.io/kubernetes"
"""The path of the source in the chroot. The Kubernetes makefile requires a path in a GOPATH."""

_FETCH = f"""
sed 's/^deb /deb-src /' /etc/apt/sources.list > /etc/apt/sources.list.d/source.list
apt-get update
mkdir -p /build/package {Path(TREE).parent}
cd /build/package
apt-get source --only-source {SOURCE_PACKAGE}
mv */ {TREE}
rm -rf /build/package
cd {TREE}
# The vendored reflect2 reads the Go runtime's own maps, whose layout changed with Go 1.18: it would panic.
rm vendor/github.com/modern-go/reflect2/*.go vendor/github.com/modern-go/reflect2/*.s
cp /usr/share/gocode/src/github.com/modern-go/reflect2/*.go /usr/share/gocode/src/github.com/modern-go/reflect2/*.s \\
   vendor/github.com/modern-go/reflect2/
apt-get clean
"""

_COMPILE = f"""
cd {TREE}
export HOME=/tmp GOPATH=/build/go GOCACHE=/tmp/go-build CGO_ENABLED=0 GO111MODULE=off
# The one generated file that the source package lacks: descriptions of the API's types.
folders=$(ls -d vendor/k8s.io/*/ | grep -v 'kube-openapi\\|code-generator\\|sample-apiserver')
types=$(grep -Rl --include='*.go' '+k8s:openapi-gen=' pkg $folders | xargs -n1 dirname | sort -u)
types=$(echo "$types" | sed 's,^,k8s.io/kubernetes/,' | paste -sd,)
go run ./vendor/k8s.io/kube-openapi/cmd/openapi-gen --logtostderr --input-dirs "$types" \\
  --output-package k8s.io/kubernetes/pkg/generated/openapi --output-file-base zz_generated.openapi \\
  --go-header-file vendor/k8s.io/code-generator/hack/boilerplate.go.txt --report-filename /tmp/report
settings="gitVersion=v$VERSION gitMajor=1 gitMinor=$(echo $VERSION | cut -d. -f2) gitTreeState=clean"
flags="-s -w"
for setting in $settings; do
  for package in client-go/pkg component-base; do
    flags="$flags -X k8s.io/kubernetes/vendor/k8s.io/$package/version.$setting"
  done
done
go build -ldflags "$flags" -o /mnt/ {" ".join(f"./cmd/{program}" for program in PROGRAMS)}
"""


def list_images(programs: Path, version: str, etcd_tag: str = "") -> list[str]:
    """The images that kubeadm of this version pulls, such as ``registry.k8s.io/pause:3.10.2``.

    etcd_tag: ``etcd.local.imageTag``, if the configuration has it.
    """
    listed = shell.output([programs / "kubeadm", "config", "images", "list", f"--kubernetes-version=v{version}"])
    images = [line for line in listed.splitlines() if "/" in line]
    return [f"{one.rpartition(':')[0]}:{etcd_tag}" if etcd_tag and "/etcd:" in one else one for one in images]


def source(log: Path) -> Artifact:
    """A chroot in root/ with Go and the patched Kubernetes tree."""

    def build(target: Path, log: Path) -> None:
        root = target / "root"
        chroot.make(root, log, "minbase", COMPILER)
        chroot.run(root, _FETCH, log, readable={"/etc/ssl/certs": Path("/etc/ssl/certs")})

    versions = packages.candidates([*COMPILER, BINARY_PACKAGE], log)
    return Artifact("kubernetes-source", "Kubernetes's source and a Go compiler", build, {**versions, "script": _FETCH})


def binaries(cache: Cache, log: Path) -> Artifact:
    """The statically linked Kubernetes programs, in bin/."""
    tree = source(log)

    def build(target: Path, log: Path) -> None:
        results, scratch = target / "bin", target / "scratch"
        results.mkdir()
        (scratch / "tmp").mkdir(parents=True)
        chroot.run(
            cache.get(tree) / "root",
            _COMPILE,
            log,
            read_only=True,
            writable={"/mnt": results, "/tmp": scratch / "tmp"},
            overlaid={TREE: scratch / "tree"},
            variables={"VERSION": DEBIAN_VERSION},
        )
        shutil.rmtree(scratch)

    title = f"compile Kubernetes {DEBIAN_VERSION}, about 5 minutes on two cores"
    return Artifact("kubernetes", title, build, {"source": tree.key, "script": _COMPILE, "version": DEBIAN_VERSION})
