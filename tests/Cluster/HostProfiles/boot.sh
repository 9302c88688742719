#!/bin/bash
# Process 1 of a test machine, in new mount, PID and UTS namespaces. It gets its own /etc, /run, /var and /sys.
# usage: boot.sh SHARED_DIRECTORY NUMBER CGROUP ORCHD [NETWORK_NAMESPACE_1 NETWORK_NAMESPACE_2]
set -euo pipefail
[ $$ = 1 ]
shared=$1 number=$2 cgroup=$3 orchd=$4 disk=$1/machine$2
checkout=$(realpath "$(dirname "$0")/../../..")
read -r outer_pid _ </proc/self/stat
mount -t proc proc /proc
[ $# = 4 ] || exec 11<"$5" 12<"$6" # for the router's add_link

# Copies of other tests' mounts would keep their disks and namespaces alive.
awk '$5 ~ "^/(tmp|run|var)/" { print $5 }' /proc/self/mountinfo | while read -r mount; do
  case " $checkout/ $orchd $HOME/" in *" $mount"/*) ;; *) echo "$mount" ;; esac
done | sort -r | xargs -r umount -l -q || true # some vanish meanwhile

mkdir -p "$disk"/{memory,var/{lib/misc,log/services,tmp,cache,root}}
ln -s /run /run/lock "$disk/var/"
for kept in "$checkout" "${orchd%/*}"; do
  case $kept in /var/*) mkdir -p "$disk$kept" && mount --rbind "$kept" "$disk$kept" ;; esac
done
mount -t tmpfs -o mode=700 tmpfs "$disk/memory"
cp -a /etc "$disk/memory/"
rm -rf "$disk"/memory/etc/{resolv.conf,hosts,hostname,machine-id,orchd,docker,NetworkManager,firewalld,nftables.conf}
mount --bind "$disk/memory/etc" /etc
mount --rbind "$disk/var" /var
mount -t tmpfs -o mode=755 tmpfs /run
mount --rbind -o ro /usr /usr
# sysfs shows the interfaces of the namespace that mounted it.
mkdir /run/{sys,lock,dbus,services,www}
mount -t sysfs sysfs /run/sys
mount --rbind /sys/fs/cgroup /run/sys/fs/cgroup
umount -l /sys
mount --move /run/sys /sys
mount --make-rshared /

hostname "s$number"
echo "127.0.0.1 localhost s$number" >/etc/hosts
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
declare -p shared number cgroup orchd >/run/test-machine
echo "booted as $outer_pid."
sleep infinity &
wait
