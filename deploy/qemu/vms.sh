# shellcheck shell=bash
# Sourced by run.sh and debian13.sh: virtual machines without KVM, in a network namespace that has no way out. They see each other on 10.79.0.0/24 and are commanded over ssh.
vm=artifacts/vm memory=1280 forwards=""
space=orchvm$$
started=$(mktemp -d)
source deploy/qemu/tuning.sh
# Time dilation: emulation is about 50 times slower than hardware, so heartbeats and probes alone would saturate a server.
# The guests' clocks run slower by this factor, from a common origin.
dilation=${VM_DILATION:-8} origin=$EPOCHSECONDS

network_up() {
  {
    printf 'HostName 127.0.0.1\nUser root\nIdentityFile "%s"\nIdentityAgent none\nLogLevel ERROR\n' "$(realpath "$vm/key")"
    printf 'UserKnownHostsFile %s\nStrictHostKeyChecking accept-new\n' "$started/known_hosts"
    echo 'KexAlgorithms curve25519-sha256' # the default takes seconds on an emulated processor
    printf 'ControlMaster auto\nControlPath %s/%%n.ssh\nControlPersist 300\n' "$started"
    for n in 1 2 3; do printf 'Host vm%s\nPort %s\n' $n $((2200 + n)); done
  } >"$started/ssh_config"
  ip netns add "$space"
  ip netns exec "$space" ip link set lo up
  ip netns exec "$space" ip route add 230.79.0.0/16 dev lo # what they say to each other goes by multicast on loopback
}

everything_down() { # and, where something was not seen, what the machines themselves say of it
  local failed=$?
  if [ $failed -ne 0 ]; then
    for file in "$started"/*.pid; do
      local n=${file##*/}
      n=${n%.pid}
      echo "--- vm$n" >&2
      on "$n" 'journalctl -q --no-pager -n 40 -u orchd-server -u orchd-agent' >&2 || true
    done
  fi
  for file in "$started"/*.pid; do [ ! -e "$file" ] || cut_power "$(basename "$file" .pid)"; done
  ip netns delete "$space" 2>/dev/null
  rm -rf "$started"
  return $failed
}

boot() { # NUMBER: with the disk it has, or a new one
  local n=$1 clock
  clock=$(awk -v elapsed=$((EPOCHSECONDS - origin)) -v by="$dilation" 'BEGIN { printf "-%d x%f", elapsed - elapsed / by, 1 / by }')
  [ -e "$started/$n.img" ] || cp --sparse=always "$vm/root.img" "$started/$n.img"
  ip netns exec "$space" env LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME="$clock" FAKETIME_DONT_FAKE_MONOTONIC=0 \
    qemu-system-x86_64 -accel tcg -cpu Westmere -smp 1 -m "$memory" -display none -serial "file:$started/$n.log" \
    -kernel "$vm"/vmlinuz-* -initrd "$vm/initrd" -append "root=/dev/vda rw console=ttyS0 quiet $tuning vm.number=$n" \
    -drive "file=$started/$n.img,format=raw,if=virtio,cache=unsafe" \
    -netdev "user,id=u,restrict=on,hostfwd=tcp:127.0.0.1:$((2200 + n))-:22$forwards" -device "virtio-net-pci,netdev=u,mac=52:54:00:aa:00:0$n" \
    -netdev "socket,id=c,mcast=230.79.0.1:7900,localaddr=127.0.0.1" -device "virtio-net-pci,netdev=c,mac=52:54:00:bb:00:0$n" \
    </dev/null >"$started/$n.qemu" 2>&1 &
  echo $! >"$started/$n.pid"
  disown
}

cut_power() { # NUMBER
  local pid
  pid=$(cat "$started/$1.pid")
  [ ! -e "/proc/$pid" ] || kill -9 "$pid"
  rm -f "$started/$1.pid" /dev/shm/{faketime_shm,sem.faketime_sem}_"$pid"
}

on() { # NUMBER COMMAND...
  local n=$1
  shift
  ip netns exec "$space" ssh -q -F "$started/ssh_config" -o ConnectTimeout=$((20 * dilation)) -o ServerAliveInterval=$((10 * dilation)) "vm$n" "$@"
}

hold() { # SECONDS WHAT COMMAND...: waits, in the guests' time, until the command succeeds
  local until=$((SECONDS + $1 * dilation)) what=$2
  shift 2
  while ! "$@" >"$started/last" 2>&1; do
    if grep -H -m 1 'Kernel panic' "$started"/*.log || [ $SECONDS -ge $until ]; then
      echo "NOT SEEN: $what"
      cat "$started/last"
      return 1
    fi
    sleep 5 # each try is a TLS handshake, which takes an emulated server seconds
  done
  echo "ok $((SECONDS / 60))m$((SECONDS % 60))s  $what"
}
