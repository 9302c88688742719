#!/bin/sh
# Runs dockerd in the caller's network namespace, with its own socket, state and cgroups.
# Usage: dockerd.sh DIRECTORY CGROUP
set -eu
mkdir -p "$1/etc"
echo "{\"deprecated-key-path\": \"$1/etc/key.json\"}" >"$1/etc/daemon.json"
# A private /run hides the machine's own containerd. The copies of other tests' mounts are dropped, or they would keep
# loop devices and namespaces alive.
prepare='findmnt -rno TARGET | grep -E "^(/var)?/(tmp|run)/" | sort -r | xargs -r umount -nl; mount -t tmpfs tmpfs /run'
exec unshare --mount --propagation private sh -c "$prepare"' && exec "$@"' sh \
  dockerd --config-file "$1/etc/daemon.json" --data-root "$1/data" --exec-root /run/docker \
  --host "unix://$1/socket" --pidfile "$1/pid" --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "$2"
