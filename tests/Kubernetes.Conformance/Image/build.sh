#!/usr/bin/env bash
# Writes the tests' two images as docker archives: busybox and netcheck. They differ in the variable VERSION.
set -euo pipefail
target=${1:?usage: tests/Kubernetes.Conformance/Image/build.sh DIRECTORY}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

root=$work/root
install -d -m 755 "$root" "$root/bin" "$root/etc"
install -d -m 1777 "$root/tmp"
cp /bin/busybox "$root/bin/"
for tool in $(/bin/busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$tool"; done
musl-gcc -static -s -Wall -Werror -o "$root/bin/netcheck" "$(dirname "$0")/netcheck.c"
install -m 4755 "$root/bin/netcheck" "$root/bin/setuid-netcheck"
echo 'root:x:0:0:root:/:/bin/sh' >"$root/etc/passwd"

umoci init --layout "$work/oci"
umoci new --image "$work/oci:base"
umoci insert --image "$work/oci:base" "$root" /
for version in 1 2; do
  umoci config --image "$work/oci:base" --tag $version --config.env PATH=/bin --config.env VERSION=$version \
    --config.entrypoint echo --config.entrypoint image-entrypoint --config.cmd image-argument
  skopeo copy --quiet "oci:$work/oci:$version" "docker-archive:$target/conformance-$version.tar:conformance:$version"
done
