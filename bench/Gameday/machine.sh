#!/usr/bin/env bash
# The disk and the volatile state of a test host. It runs in that host's network namespace.
set -euo pipefail
verb=${1:?usage: machine.sh format|crash|boot DATA-DIR RUN-DIR CGROUP} data=${2:?} run=${3:?} cgroup=${4:?}

unmount() {
  local target
  while read -r target; do
    ! mountpoint -q "$target" || umount --lazy "$target"
  done < <(findmnt -rno TARGET,SOURCE | awk -v data="$data" -v run="$run" -v disk="$(findmnt -rno SOURCE "$data" | tail -n 1)[" \
    'index($1, data) == 1 || index($1, run) == 1 || (disk ~ /loop/ && index($2, disk) == 1) { print $1 }' | tac)
}

# On a new loop device, so that nothing of a crashed file system is reused.
mount_disk() {
  local device
  device=$(losetup --find --show "$data.img")
  mount "$device" "$data"
  losetup --detach "$device" # once it is unmounted
  mount -t tmpfs -o mode=0700 tmpfs "$run"
}

case $verb in
  format)
    truncate -s 12G "$data.img"
    mkfs.ext4 -q -m 0 -E lazy_journal_init "$data.img"
    unmount
    mount_disk
    rmdir "$data/lost+found"
    chmod 700 "$data"
    ;;
  crash) xfs_io -x -c shutdown "$data" ;; # drops all that was not flushed; ext4 has the same ioctl
  boot)
    # A crashed ext4 writes old metadata when its last user is gone, which may be after this boot: leave it the old file.
    cp --sparse=always "$data.img" "$data.new"
    mv "$data.new" "$data.img"
    unmount
    mount_disk
    nft flush ruleset
    for link in $(ip -br link | grep -o '^[^@ ]*' | grep -vx 'lo\|eth0'); do
      ip link delete "$link" 2>/dev/null || ! ip link show "$link" 2>/dev/null # it may have gone with its pod
    done
    for route in $(ip route | awk '/ via / { print $1 }'); do ip route delete "$route"; done
    conntrack -F 2>/dev/null
    for group in /sys/fs/cgroup{,/*}"$cgroup"; do [ ! -d "$group" ] || find "$group" -depth -type d -delete; done
    ;;
esac
