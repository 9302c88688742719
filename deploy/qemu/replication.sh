#!/usr/bin/env bash
# Replicated volumes on Debian's kernel and btrfs-progs. Two virtual machines run the agent from its package, and join a
# server on this machine, which saves emulating one. PostgreSQL is drained from the first, and promoted back after the
# second was killed. ORCH_PROGRAMS names another build.
set -euo pipefail
cd "$(dirname "$0")/../.."
source eng/install.sh
need qemu-system-x86 iproute2 openssh-client busybox-static postgresql tzdata jq
need_dotnet
[ -n "${ORCH_PROGRAMS:-}" ] || ./build.sh
bin=$(realpath "${ORCH_PROGRAMS:-artifacts/bin}")
deploy/qemu/image.sh
source deploy/qemu/tuning.sh
vm=artifacts/vm space=orchrepl$$ work=$(mktemp -d) claim=data-postgres-0
inside=(nsenter "--net=/run/netns/$space")
declare -A pids=()

guest() { # NUMBER COMMAND...
  "${inside[@]}" ssh -q -F none -i "$vm/key" -o IdentityAgent=none -o "UserKnownHostsFile=$work/hosts" -o StrictHostKeyChecking=accept-new \
    -o KexAlgorithms=curve25519-sha256 -o ConnectTimeout=20 "root@10.79.0.$1" "${@:2}"
}
orch() { ORCH_CONFIG=$work/data/admin.json "${inside[@]}" "$bin/orch" "$@"; }
sql() { # NUMBER STATEMENT
  PGPASSWORD=change-me "${inside[@]}" psql -XqAt -c "$2" \
    "host=10.79.0.$1 user=postgres connect_timeout=30 keepalives_idle=5 keepalives_interval=1 tcp_user_timeout=15000"
}
see() { # WHAT COMMAND...
  local until=$((SECONDS + 600))
  until "${@:2}" >"$work/last" 2>&1; do
    [ $SECONDS -lt $until ] || { echo "NOT SEEN: $1" && cat "$work/last" && exit 1; }
    sleep 2
  done
  echo "ok $((SECONDS / 60))m$((SECONDS % 60))s  $1"
}
check() { # WHAT COMMAND...
  "${@:2}" || { echo "NOT SEEN: $1" && exit 1; }
  see "$1" true
}
stop() { # NAME SIGNAL
  kill "-$2" "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true # its status is the signal's
  unset "pids[$1]"
}
clean_up() {
  local status=$? name
  set +e
  if [ $status != 0 ]; then
    orch volume list
    orch describe pod postgres-0
    tail -n 30 "$work/server.log"
    for name in 1 2; do guest $name 'journalctl -q -n 30 -u orchd-agent; dmesg | grep -i btrfs | tail'; done
  fi >&2
  for name in "${!pids[@]}"; do stop "$name" TERM; done
  rm -rf --one-file-system "$work"
  ip netns delete "$space"
}

# Killing QEMU loses what the guest has not written to its disk.
boot() { # NUMBER
  [ -e "$work/$1.img" ] || cp --sparse=always "$vm/root.img" "$work/$1.img"
  "${inside[@]}" qemu-system-x86_64 -accel tcg -cpu Westmere -m 1280 -display none -serial "file:$work/$1.console" \
    -kernel "$vm"/vmlinuz-*-amd64 -initrd "$vm/initrd" -append "root=/dev/vda rw console=ttyS0 quiet $tuning vm.number=$1" \
    -drive "file=$work/$1.img,format=raw,if=virtio,cache=unsafe" -drive "file=$work/packages.img,format=raw,if=virtio,readonly=on" \
    -netdev "tap,id=c,ifname=tap$1,script=no,downscript=no" -device "virtio-net-pci,netdev=c,mac=52:54:00:bb:00:0$1" </dev/null &
  pids[vm$1]=$!
}

install_agent() { # NUMBER
  guest "$1" sh -e <<SCRIPT
mount -r /dev/vdb /mnt
dpkg --install /mnt/*.deb >/dev/null
(umask 077 && echo '$token' >/etc/orchd/token)
printf 'advertise: 10.79.0.$1\njoin: 10.79.0.254\ntoken-file: /etc/orchd/token\n' >/etc/orchd/config.yaml
systemctl -q enable --now --no-block orchd-agent # an emulated first start can time out, and is retried
sync
SCRIPT
}

# Inserts numbered rows into whichever machine serves, and logs "ROW MACHINE MILLISECONDS" for each acknowledged one.
write_rows() {
  local row n
  for ((row = 1; row <= 5000; row++)); do
    for n in 1 2; do
      [ ! -e "$work/stop" ] || return 0
      if sql $n "insert into rows values ($row) on conflict do nothing" 2>>"$work/refused"; then echo "$row $n $(date +%s%3N)"; fi
    done
    sleep 0.3
  done
}
wrote_since() { awk -v n="$1" -v time="$2" '$2 == n && $3 > time { count++ } END { exit count < 10 }' "$work/acknowledged"; } # NUMBER MILLISECONDS
has_rows_until() { # NUMBER MILLISECONDS
  awk -v time="$2" '$3 < time { print $1 }' "$work/acknowledged" | sort >"$work/required" && [ -s "$work/required" ] &&
    sql "$1" 'select * from rows' | sort >"$work/stored" &&
    echo "$(wc -l <"$work/required") rows are required" && ! comm -23 "$work/required" "$work/stored" | sed 's/^/missing: row /' | grep .
}
volume() { orch volume list -o json | jq -er --arg state "$1" --arg node "vm$2" ".[] | select(.state == \$state and .node == \$node) | .$3"; } # STATE NUMBER FIELD
data_time() { local time && time=$(volume Standby "$1" dataTime) && date -d "$time" +%s%3N; } # NUMBER
has_data_of() { [ "$(data_time "$1")" -gt "$2" ]; } # NUMBER MILLISECONDS
node_is() { [[ $(orch get node "vm$1" --no-headers) = *" $2 "* ]]; } # NUMBER STATUS
now() { date +%s%3N; }

ip netns add "$space"
trap clean_up EXIT
SECONDS=0
# shellcheck disable=SC2016
"${inside[@]}" sh -ec 'ip link set lo up; ip link add lan up type bridge; ip address add 10.79.0.254/24 dev lan
  for n in 1 2; do ip tuntap add tap$n mode tap; ip link set tap$n master lan up; done'
deploy/qemu/packages.sh "$bin" "$work/packages"
mkfs.ext4 -q -d "$work/packages" "$work/packages.img" 1G >/dev/null
for n in 1 2; do boot $n; done
"${inside[@]}" "$bin/orchd" server --name host --advertise 10.79.0.254 --node-lease 45 \
  --data-dir "$work/data" --run-dir "$work/run" >"$work/server.log" 2>&1 &
pids[server]=$!
eng/postgres-image.sh "$work/postgres.tar"

for n in 1 2; do see "vm$n has booted" guest $n true; done
# shellcheck disable=SC2016 # the guest expands it
guest 1 'echo "Debian $(cat /etc/debian_version), Linux $(uname -r), $(btrfs --version)"'
token=$(orch token create --role agent -q)
install_agent 1 &
install_agent 2
wait $!
for n in 1 2; do see "vm$n is ready" node_is $n Ready; done
see "the image is imported" orch image import "$work/postgres.tar"
orch apply -f deploy/qemu/replicated.yaml
see "PostgreSQL runs on vm1" sql 1 'create table if not exists rows (n int primary key)'
write_rows >"$work/acknowledged" &
pids[writer]=$!
see "it commits" wrote_since 1 0
see "the standby on vm2 has those commits" has_data_of 2 "$(now)"

orch drain vm1 --timeout 10m
see "after a drain, vm2 commits" wrote_since 2 0
check "no row is lost" has_rows_until 2 "$(now)"
orch uncordon vm1
see "vm1 is the standby" has_data_of 1 "$(now)"

former=$(volume Bound 2 name)
stop vm2 KILL
killed=$(now)
see "vm2 was killed, and is missed" node_is 2 NotReady
reported=$(data_time 1)
echo "the standby's data is from $((killed - reported)) ms before the kill"
orch volume promote "$claim" --yes --machine-is-off
see "after a promotion, vm1 commits" wrote_since 1 "$killed"
check "it has every row from before the reported time" has_rows_until 1 "$reported"

boot 2
see "vm2 is back" node_is 2 Ready
see "it is the standby" has_data_of 2 "$(now)"
check "its former volume is kept" test "$(volume Released 2 name)" = "$former"
touch "$work/stop"
wait "${pids[writer]}"
unset 'pids[writer]'
check "the machines served only in turn" test "$(cut -d' ' -f2 "$work/acknowledged" | uniq | xargs)" = "1 2 1"
orch volume list
echo "passed in $((SECONDS / 60)) minutes"
