#!/usr/bin/env bash
# Fetches Debian's cloud kernel into artifacts/vm, for tests in a virtual machine. Nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
compgen -G 'artifacts/vm/vmlinuz*' >/dev/null && exit 0
source eng/install.sh
package=$(LC_ALL=C private_apt apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image-[^ ]*\).*/\1/p' | sed -n 1p) || package=""
[ -n "$package" ] || { echo "cannot fetch Debian's linux-image-cloud-amd64; put its vmlinuz into artifacts/vm" >&2 && exit 1; }
echo "fetching the kernel of the Debian package $package"
mkdir -p artifacts/vm
fetched=$(mktemp -d)
trap 'rm -rf "$fetched"' EXIT
(cd "$fetched" && private_apt apt-get download -qq "$package" 2>/dev/null && dpkg -x ./*.deb .)
cp "$fetched"/boot/vmlinuz* artifacts/vm/
