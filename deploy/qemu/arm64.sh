#!/usr/bin/env bash
# The arm64 packages on Debian's arm64 kernel, emulated on an x86-64 machine. Without an argument both parts run:
#   runtime [TEST...]   tests of tests/Runtime.Tests, by the start of Class.Method
#   cluster             an arm64 agent joins a server that runs natively, builds an image, and serves it through the ingress
# ORCH_VM_KERNEL names the .deb of another kernel, such as one with 16 KiB pages. ORCH_VM_BUILD=no takes the programs as they are.
set -euo pipefail
cd "$(dirname "$0")/../.."
part=${1:-all}
case $part in all | runtime | cluster) ;; *) echo "usage: $0 [runtime [TEST...] | cluster]" >&2 && exit 2 ;; esac
tests=("${@:2}")
[ ${#tests[@]} -gt 0 ] || tests=({Attack,Seccomp,Race,Shim,UserNamespace,Engine}Tests.)
source eng/install.sh
source eng/sources.sh
source eng/architecture.sh
source deploy/qemu/tuning.sh
source deploy/qemu/arm64-machine.sh
need qemu-system-arm mmdebstrap kmod cpio e2fsprogs iproute2 nftables curl
use_architecture arm64

work=$(mktemp -d)
space=orcharm$$
directories=(--data-dir "$work/data" --run-dir "$work/run" --cgroup-root "/$space")
inside=(nsenter "--net=/run/netns/$space")

clean_up() {
  local failed=$? pid
  [ $failed = 0 ] || [ ! -e "$work/server.log" ] || tail -n 40 "$work"/*.log >&2
  for pid in $(jobs -pr); do kill "$pid" || true; done
  wait
  [ ! -d "$work/data" ] || "${inside[@]}" artifacts/bin/orchd reset --yes "${directories[@]}" >/dev/null || failed=1
  ip netns delete "$space"
  rm -rf --one-file-system "$work"
  exit $failed
}

build() { [ "${ORCH_VM_BUILD:-}" = no ] || ./build.sh "$@"; }
orch() { "${inside[@]}" env ORCH_SERVER=10.79.0.1 ORCH_CONFIG="$work/data/admin.json" artifacts/bin/orch "$@"; }
prints() { "${@:2}" | tee -a /dev/stderr | grep -E -- "$1" >/dev/null; }
new_token() { (umask 077 && orch token create --role agent -q >"$work/root/token"); }

expect() { # SECONDS WHAT COMMAND...: retries the command until it succeeds
  local deadline=$((SECONDS + $1)) what=$2
  until "${@:3}" >"$work/last-try.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "FAILED $what" && return 1; }
    sleep 3
  done
  echo "ok  $what"
}

runtime_part() {
  local runner
  build --arch arm64 orun
  runner=$(published "runtime-tests-$(project_sources tests/Runtime.Tests)" tests/Runtime.Tests --self-contained -p:IsPublishable=true -p:RestoreLockedMode=true)
  new_root
  cp -R "$runner" "$work/root/tests"
  install "$bin/orun" "$work/root/usr/bin/"
  new_disk <<<"ORUN_PROGRAM=/usr/bin/orun ORUN_RACES=${ORUN_RACES:-20} /tests/Runtime.Tests ${tests[*]}"
  boot -nic none | tee "$work/runtime.log"
  grep -q '^[1-9][0-9]* passed, 0 failed' "$work/runtime.log"
}

cluster_part() {
  local package
  build
  build --arch arm64 package
  new_root
  for package in artifacts/packages/*_arm64.deb; do dpkg -x "$package" "$work/root"; done
  "${inside[@]}" ip -batch - <<'NETWORK'
link set lo up
tuntap add vm mode tap
address add 10.79.0.1/24 dev vm
link set vm up
NETWORK
  # An emulated processor misses heartbeats while it unpacks an image.
  "${inside[@]}" artifacts/bin/orchd server --name x64 --advertise 10.79.0.1 --agent --ingress --node-lease 30 \
    "${directories[@]}" --pod-log-dir none >"$work/server.log" 2>&1 &
  expect 180 "the x86-64 server is up" new_token
  cp "$work/data/admin.json" "$work/root/"
  cp -R manifests/hello "$work/root/"
  new_disk <<'GUEST'
ip address add 10.79.0.2/24 dev eth0
ip link set eth0 up
orchd agent --name arm --advertise 10.79.0.2 --join 10.79.0.1 --token-file /token &
export ORCH_SERVER=10.79.0.1 ORCH_CONFIG=/admin.json
until orch get node arm 2>/dev/null | grep ' Ready '; do sleep 20; done
cp /bin/busybox /hello
orch image build --node arm -t hello:1 /hello && echo "built; the agent is $(readlink /proc/$!/exe)"
wait
GUEST
  boot -netdev tap,id=n,ifname=vm,script=no,downscript=no -device virtio-net-pci,netdev=n,romfile= >"$work/agent.log" 2>&1 &
  expect 900 "the agent is ready, and labelled arm64" prints '^arm .*\bReady ' orch get nodes -l kubernetes.io/arch=arm64
  expect 600 "the arm64 orch has built an image on it" grep 'built; the agent is .*/orchd-node' "$work/agent.log"
  sed 's|replicas: 3|replicas: 1|; s|^      containers:|      nodeSelector: {kubernetes.io/arch: arm64}\n&|' manifests/hello.yaml | orch apply -f -
  expect 600 "its page comes through the server's ingress" prints 'Hello from pod' \
    "${inside[@]}" curl -sf --noproxy '*' --max-time 10 -H 'Host: hello.example' http://10.79.0.1/
  expect 60 "the pod runs on aarch64" prints aarch64 orch exec deployment/hello -- uname -m
  expect 60 "it has a seccomp filter" prints 'Seccomp:.2' orch exec deployment/hello -- cat /proc/1/status
  expect 120 "it reaches its Service by name" prints 'Hello from pod' orch exec deployment/hello -- wget -qO- http://hello/
  expect 60 "its log is served" prints 'serving on port' orch logs deployment/hello
  orch get nodes -o wide
}

ip netns add "$space" # without a route out
trap clean_up EXIT
trap 'exit 130' INT TERM
[ "$part" = cluster ] || runtime_part
[ "$part" = runtime ] || cluster_part
echo "passed in $((SECONDS / 60)) minutes"
