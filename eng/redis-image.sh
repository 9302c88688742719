#!/usr/bin/env bash
# Makes the image redis:7 out of Debian's package redis-server. Writes it as a docker archive.
set -euo pipefail
target=${1:?usage: eng/redis-image.sh FILE.tar [NAME]}
name=${2:-redis:7}
server=$(type -P redis-server) || { echo "please install Redis (redis-server on Debian)" >&2 && exit 1; }
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

chmod 755 "$root"
mkdir -p "$root"/{bin,data,opt}
cp /bin/busybox "$root/bin/busybox"
ln -s busybox "$root/bin/sh"
cp -L "$server" "$root/opt/redis-server"
mapfile -t libraries < <(ldd "$server" | grep -o '/[^ :]*\.so[^ :]* (' | cut -d' ' -f1 | sort -u)
cp -L --parents "${libraries[@]}" "$root"
# The defaults of Docker's image.
printf '#!/bin/sh\nexec /opt/redis-server --dir /data --protected-mode no "$@"\n' >"$root/bin/redis-server"
chmod +x "$root/bin/redis-server"
"$(dirname "$0")/image-archive.sh" "$root" "$target" "$name" /bin/redis-server
