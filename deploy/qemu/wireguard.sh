#!/usr/bin/env bash
# An agent in a virtual machine, on the kernel's WireGuard, joins a server on this machine, which uses wireguard-go
# unless its kernel has WireGuard too. ORCH_PROGRAMS names another build.
set -euo pipefail
cd "$(dirname "$0")/../.."
source eng/install.sh
need qemu-system-x86 iproute2 nftables openssh-client busybox-static curl tcpdump wireguard-go wireguard-tools
need_dotnet
[ -n "${ORCH_PROGRAMS:-}" ] || ./build.sh
bin=$(realpath "${ORCH_PROGRAMS:-artifacts/bin}")
deploy/qemu/image.sh
source deploy/qemu/tuning.sh
vm=artifacts/vm space=orchwg$$ work=$(mktemp -d)
inside=(nsenter "--net=/run/netns/$space")
places=(--data-dir "$work/data" --run-dir "$work/run" --cgroup-root "/$space" --pod-log-dir none)
children=()

guest() {
  "${inside[@]}" ssh -q -F none -i "$vm/key" -o IdentityAgent=none -o "UserKnownHostsFile=$work/hosts" -o StrictHostKeyChecking=accept-new \
    -o KexAlgorithms=curve25519-sha256 -o ConnectTimeout=20 root@10.79.0.2 "$@"
}
orch() { ORCH_CONFIG=$work/data/admin.json "${inside[@]}" "$bin/orch" "$@"; }
page() { "${inside[@]}" curl -sf -m 5 -H 'Host: hello.example' http://10.79.0.1/ | grep 'Hello from pod'; }
public_key() { guest /mnt/wg show all public-key; }
rotated() { page && now=$(public_key) && [ "$now" != "$first" ]; }
start_agent() {
  guest systemd-run -q --collect -u "agent$SECONDS" -p KillMode=process -p Delegate=yes -E PATH=/usr/sbin:/usr/bin:/mnt \
    /mnt/bin/orchd agent --advertise 10.79.0.2 --join 10.79.0.1 --token "$token" "$@"
}
see() { # WHAT COMMAND...
  local until=$((SECONDS + 900))
  until "${@:2}" >"$work/last" 2>&1; do
    [ $SECONDS -lt $until ] || { echo "NOT SEEN: $1" && cat "$work/last" && exit 1; }
    sleep 3
  done
  echo "ok $((SECONDS / 60))m$((SECONDS % 60))s  $1"
}
clean_up() {
  local status=$?
  set +e
  [ $status = 0 ] || { tail -n 30 "$work/server.log"; guest journalctl -q -n 40 -u 'agent*'; } >&2
  kill "${children[@]}"
  wait
  "${inside[@]}" "$bin/orchd" reset --yes "${places[@]}" 2>/dev/null && rm -rf "$work"
  ip netns delete "$space"
}

ip netns add "$space"
trap clean_up EXIT
"${inside[@]}" sh -ec 'ip link set lo up; ip tuntap add lan mode tap; ip address add 10.79.0.1/24 dev lan; ip link set lan up'
mkdir -p "$work/disk"
cp -R "$bin" "$work/disk/bin"
cp "$(command -v wg)" "$work/disk"
mkfs.ext4 -q -d "$work/disk" "$work/programs.img" 2G >/dev/null
"${inside[@]}" qemu-system-x86_64 -accel tcg -cpu Westmere -m 1024 -display none -serial "file:$work/console" \
  -kernel "$vm"/vmlinuz-*-amd64 -initrd "$vm/initrd" -append "root=/dev/vda rw console=ttyS0 quiet $tuning vm.number=2" \
  -drive "file=$vm/root.img,format=raw,if=virtio,snapshot=on" -drive "file=$work/programs.img,format=raw,if=virtio" \
  -netdev tap,id=c,ifname=lan,script=no,downscript=no -device virtio-net-pci,netdev=c,mac=52:54:00:bb:00:02 </dev/null &
children+=($!)
"${inside[@]}" tcpdump -i lan -U -Z root -w "$work/capture" not port 22 2>/dev/null &
children+=($!)
"${inside[@]}" "$bin/orchd" server --name host --advertise 10.79.0.1 --agent --ingress --taint pods=none:NoSchedule \
  --pod-encryption wireguard --node-lease 60 "${places[@]}" >"$work/server.log" 2>&1 &
children+=($!)

see "the machine has booted" guest 'mount -r /dev/vdb /mnt'
eng/hello-image.sh "$work/hello.tar"
see "the server has the image" orch image import "$work/hello.tar"
token=$(orch token create --role agent -q)
orch apply -f manifests/hello.yaml
orch scale deployment/hello --replicas 1
start_agent --wireguard-key-hours 0.01
see "the ingress serves a page of the machine's pod" page
see "its interface is the kernel's" guest 'ip -o link show type wireguard | grep orchwg'
first=$(public_key)
see "its key rotates" rotated
see "the page is served with the new key" page
guest "systemctl stop 'agent*'"
see "and while its orchd is stopped" page
see "orchd reset removes the interface" guest '/mnt/bin/orchd reset --yes && ! ip link | grep orchwg'
packets=$(tcpdump -nr "$work/capture" udp port 6444 2>/dev/null | wc -l)
if [ "$packets" = 0 ] || grep -q 'Hello from pod' "$work/capture"; then echo "NOT SEEN: only encrypted pages" && exit 1; fi
echo "ok  the capture has $packets WireGuard packets, and no page"
