#!/usr/bin/env bash
# Three virtual machines with their own kernels and systemd become a cluster of the last release, which is upgraded and rebooted under load;
# the argument "lifecycle" ends there. Then: limits by cgroup v2, a power cut, a new CA, a drain on stop, a purge, and NFS and iSCSI volumes.
# With the argument "storage" only those volumes are tried. Either argument uses two machines.
# Over an hour on two idle cores. Says each thing when it is seen; the first that is not ends it.
set -euo pipefail
cd "$(dirname "$0")/../.."
case ${1:-} in '' | lifecycle | storage) ;; *) echo "usage: $0 [lifecycle | storage]" >&2 && exit 2 ;; esac
source eng/install.sh
source eng/sources.sh
need qemu-system-x86 iproute2 openssh-client busybox-static dpkg-dev faketime
./build.sh package
packages=artifacts/packages
if [ "${1:-}" != storage ]; then
  release=$(tree_of "$(tail -n 1 tests/Compatibility/Releases/order.txt)")
  packages=$release/artifacts/packages
  [ -e "$packages/SHA256SUMS" ] || "$release/build.sh" package
fi
deploy/qemu/image.sh
eng/hello-image.sh artifacts/vm/hello.tar
source deploy/qemu/vms.sh
source deploy/qemu/storage.sh
source deploy/qemu/lifecycle.sh
machines=(1 2 3)
[ $# = 0 ] || machines=(1 2)
trap everything_down EXIT
SECONDS=0

orch() { on 1 orch "$@"; }
says() { orch "${@:2}" | grep -q -- "$1"; }
ready() { [ "$(orch get pods -l app=hello --no-headers | grep -c '1/1 *Running')" = "$1" ]; }
nodes_ready() { [ "$(orch get nodes --no-headers | grep -c ' Ready ')" = "$1" ]; }
only_on_two() { [ "$(orch get pods -l app=hello --no-headers -o wide | grep '1/1 *Running' | grep -c -v vm3)" = 3 ]; }
page() { on "$1" "curl -sf --max-time 3 -H 'Host: hello.example' http://10.79.0.$2/" | grep -q 'Hello from pod'; }

echo "${#machines[@]} machines: kernel $(basename "$vm"/vmlinuz-* | sed s/vmlinuz-//), Debian $(. /etc/os-release && echo "$VERSION_ID"), without KVM, on $(nproc) cores"
network_up
for n in "${machines[@]}"; do boot $n; done
for n in "${machines[@]}"; do hold 600 "vm$n has booted" on $n true; done
on 1 'stat -f -c "cgroups: %T" /sys/fs/cgroup'

cluster_up "$packages"
if [ "${1:-}" = storage ]; then
  nfs_steps
  iscsi_steps
  exit 0
fi
deploy_steps
upgrade_steps
reboot_steps
[ "${1:-}" != lifecycle ] || exit 0
orch get pods -o wide

on 1 'cat >/root/limits.yaml' <deploy/qemu/limits.yaml
orch apply -f /root/limits.yaml
hold 120 "a pod with limits runs" says Running get pod limited
where=$(orch get pod limited --no-headers -o wide | grep -o 'vm[123]' | head -n 1)
limits=$(on "${where#vm}" sh -s <deploy/qemu/limits.sh 2>&1) || { echo "NOT SEEN: limits in the kernel of $where: $limits"; exit 1; }
echo "cgroup v2 on $where: $limits"
shows() { case $limits in *"$2"*) echo "ok  $1" ;; *) echo "NOT SEEN: $1" && exit 1 ;; esac; }
shows "its limits of memory and cpu are the kernel's" "memory.max 62914560, cpu.max 20000 100000"
shows "a limit of the disk, set while it runs, is the kernel's and holds" "rbps=1048576 wbps=1048576"
shows "the runtime tells what it uses" '"type":"stats"'
hold 60 "and so does the cluster" says limited top pods
orch top pods
hold 120 "a pod that takes too much memory is named OOMKilled" says OOMKilled describe pod greedy
orch delete -f /root/limits.yaml

echo "vm3 loses its power"
cut_power 3
hold 400 "three pods are ready on the other two machines" only_on_two
hold 60 "the page comes" page 1 1
boot 3
hold 240 "vm3 is back: three nodes are ready" nodes_ready 3

orch scale deployment/hello --replicas 6
hold 240 "six pods are ready" ready 6

echo "another CA for all three"
orch ca rotate
hold 60 "three nodes are ready" nodes_ready 3

echo "vm2 stops, with drain-on-stop"
on 2 "printf 'drain-on-stop: true\n' >>/etc/orchd/config.yaml && systemctl restart orchd-agent"
hold 400 "three nodes are ready" nodes_ready 3
on 2 systemctl stop orchd-agent
none_on_two() { [ "$(orch get pods -l app=hello --no-headers -o wide | grep -c vm2)" = 0 ]; }
none_on_two || { echo "NOT SEEN: vm2 without pods when its agent has stopped"; exit 1; }
echo "ok  its pods had moved when it had stopped: $(on 2 "systemctl show -p Result --value orchd-agent")"
hold 60 "six pods are ready" ready 6
on 2 systemctl start orchd-agent
hold 400 "vm2 takes pods again: three nodes are ready" nodes_ready 3

echo "vm3 leaves"
orch drain vm3 || true
orch delete node vm3 </dev/null
on 3 dpkg --purge orchd orun orch | tail -n 3
left=$(on 3 'ls -d /var/lib/orchd /run/orchd /etc/orchd /sys/fs/cgroup/orch /usr/lib/orchd 2>/dev/null; ip -br link | grep orch; nft list tables | grep orch; pgrep -af ^orun; grep -E "orchd|orun" /proc/mounts' || true)
[ -z "$left" ] || { echo "NOT SEEN: nothing left on vm3: $left"; exit 1; }
echo "ok  the purge has left nothing on vm3"
hold 120 "three pods and more are ready on the other two" ready 6
nfs_steps
iscsi_steps
echo "all of it was seen, in $((SECONDS / 60)) minutes"
