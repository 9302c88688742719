#!/usr/bin/env bash
# Writes the scenarios' image as a docker archive: all of busybox, and Debian's nginx. It sleeps by default.
set -euo pipefail
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
mkdir "$root"/{bin,etc,sbin}
mkdir -m 1777 "$root/tmp"
cp /bin/busybox "$root/bin"
for tool in $(busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$tool"; done
mapfile -t libraries < <(ldd /usr/sbin/nginx | grep -o '/[^ ]*')
cp -L --parents /usr/sbin/nginx "${libraries[@]}" "$root"
mkdir -p "$root"/var/{lib,log}/nginx
printf 'root:x:0:0::/:/bin/sh\napp:x:1000:1000::/tmp:/bin/sh\n' >"$root/etc/passwd"
printf 'root:x:0:\napp:x:1000:\n' >"$root/etc/group"
printf '#!/bin/sh\ntrap "exit 0" TERM\nsleep 3600 &\nwait\n' >"$root/idle"
chmod 755 "$root/idle"
"$(dirname "$0")/../../../eng/image-archive.sh" "$root" "$1" "$2" /idle
