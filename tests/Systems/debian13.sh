#!/usr/bin/env bash
# Installs, uses and removes the archive and then the packages, on a root filesystem of Debian 13 without systemd.
set -euo pipefail
source tests/Systems/common.sh
root=$1/root
mkdir "$root"
mount --bind "$root" "$root"
tar -C "$root" -xf artifacts/debian13.tar
mkdir "$root/archive" "$root/old"
tar -C "$root/archive" --strip-components=1 -xf artifacts/packages/orchestrator-*-linux-x64.tar.xz
cp -R artifacts/packages/*_amd64.deb manifests/hello manifests/hello.yaml "$root/"
cp "$root/bin/busybox" "$root/hello/"
for directory in dev proc sys; do mount --rbind /$directory "$root/$directory"; done
# Containers can't pivot their root inside a chroot.
cd "$root"
pivot_root . old
export PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root DEBIAN_FRONTEND=noninteractive
unset TMPDIR ORCH_CONFIG KUBECONFIG
busybox umount -l /old

serves() {
  check "$1: orchd check" "0 failed" orchd check --advertise $address
  start_cluster
  check "$1: builds" "hello:1 built" orch image build -t hello:1 /hello
  check "$1: applies" "deployment/hello" orch apply -f /hello.yaml
  check "$1: serves a page through the ingress" "hello-" eventually busybox wget -Y off -qO- --header 'Host: hello.example' http://$address:8080/
  check "$1: pods have shims" "" busybox pidof orun
  stop_cluster
}

check "the system" "trixie" cat /etc/os-release
check "archive: rejects another architecture" "is for x86_64*nothing was installed" fails setarch i686 /archive/install.sh
check "archive: names what is missing" "apt-get install nftables" /archive/install.sh
mv /usr/bin/apt-get /usr/bin/dnf
check "archive: the same if the package manager is called dnf" "dnf install nftables" /archive/install.sh
mv /usr/bin/dnf /usr/bin/apt-get
mv /usr/local/bin /usr/local/bin.archive
rm -r /etc/orchd

check "packages: install" "Setting up orchd" apt-get install -y --no-install-recommends /*.deb
serves packages
check "packages: purge" "Purging" apt-get purge -y orch orchd orun
check "packages: no pod is left" "" fails busybox pidof orun

mv /usr/local/bin.archive /usr/local/bin
hash -r
check "archive: installs over itself" "installed below /usr/local" /archive/install.sh
serves archive
check "archive: uninstalls" "removed" /archive/install.sh --uninstall
check "archive: no pod is left" "" fails busybox pidof orun
summarize
