#!/usr/bin/env bash
# Writes the web server of manifests/hello as a docker archive, for `orch image import`. It needs no cluster.
set -euo pipefail
target=${1:?usage: eng/hello-image.sh FILE.tar [NAME]}
name=${2:-hello:1}
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

mkdir -p "$root/bin" "$root/www" "$root/tmp" "$root/etc"
chmod 755 "$root"
cp /bin/busybox "$root/bin/busybox"
for tool in sh httpd hostname echo sleep cat ls ps wget id; do ln -s busybox "$root/bin/$tool"; done
echo 'root:x:0:0:root:/:/bin/sh' >"$root/etc/passwd"
install -m 755 "$(dirname "$0")/../manifests/hello/start" "$root/start"
"$(dirname "$0")/image-archive.sh" "$root" "$target" "$name" /start
