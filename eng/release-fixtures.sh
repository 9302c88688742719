#!/usr/bin/env bash
# Records the fixtures of tests/Compatibility from the programs of a release: see "Released versions" in docs/design/store.md.
# The cluster runs in a network namespace without a route out. All keys in the fixtures are throwaway test keys.
set -euo pipefail
[ $# = 2 ] || { echo "usage: eng/release-fixtures.sh RELEASE DIRECTORY_WITH_ITS_PROGRAMS" >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "recording runs containers: run it as root" >&2; exit 1; }
release=$1
bin=$(realpath "$2")
cd "$(dirname "$0")/.."

inputs=tests/Compatibility/Recording
target=tests/Compatibility/Releases/$release
[ ! -e "$target" ] || { echo "$target exists; a recorded release does not change" >&2; exit 1; }

name=orch-fixtures # of the network namespace, the parent cgroup and the directories
work=/var/lib/$name
out=$work/out         # becomes the release's folder
archive=$work/archive # becomes files.tar.gz in it
places=(--data-dir "$work/data" --run-dir "/run/$name" --cgroup-root "/$name/s1")
declare -A pid=()

isolated() { nsenter --net="/run/netns/$name" "$@"; }
orch() { isolated env -u ORCH_SERVER ORCH_CONFIG="$archive/client-config.json" "$bin/orch" "$@"; }
recorder() { dotnet tests/Compatibility/bin/Debug/net10.0/Compatibility.dll "$1" "$bin"; }

start() { # NAME COMMAND...
  nsenter --net="/run/netns/$name" "${@:2}" >>"$work/$1.log" 2>&1 &
  pid[$1]=$!
}

stop() { # NAME SIGNAL
  kill "-$2" "${pid[$1]}" || true # it may have failed by itself
  wait "${pid[$1]}" 2>/dev/null || true
  unset "pid[$1]"
}

wait_for() { # WHAT COMMAND...
  local deadline=$((SECONDS + 120))
  until "${@:2}" >"$work/last-try" 2>&1; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      echo "timed out waiting for $1" >&2
      tail -n 30 "$work/last-try" "$work"/*.log >&2
      exit 1
    fi
    sleep 0.5
  done
}

clean_up() {
  local each
  for each in "${!pid[@]}"; do stop "$each" KILL; done
  isolated "$bin/orchd" reset "${places[@]}" >/dev/null || echo "orchd reset failed" >&2
  ip netns delete "$name"
  for each in /sys/fs/cgroup/*/"$name" "/sys/fs/cgroup/$name"; do [ ! -d "$each" ] || rmdir "$each"; done
  rm -rf "$work" "/run/${name:?}"
}

# Prints a command, its flags and, recursively, its subcommands, each under all of its aliases.
# A flag is followed by VALUE if it takes one, or by each value if only some are allowed.
list_commands() { # PROGRAM WORDS...
  local kind words
  echo "$*"
  "$bin/$1" "${@:2}" --help | awk -F '  +' '
    /^[A-Z]/ { section = $1; next }
    $2 == "" || (section != "Options:" && section != "Commands:") { next }
    {
      names = $2; value = $2
      sub(/ [<(].*/, "", names)
      if (!sub(/^[^<]*</, "", value)) value = ""
      sub(/>.*/, "", value)
      values = split(value ~ /\|/ ? value : "VALUE", allowed, "|")
      count = split(names, aliases, ", ")
      for (i = 1; i <= count; i++) {
        if (section == "Commands:") print "command", aliases[i]
        else if (value == "") print "flag", aliases[i]
        else for (j = 1; j <= values; j++) print "flag", aliases[i], allowed[j]
      }
    }' | while read -r kind words; do
    if [ "$kind" = command ]; then list_commands "$@" "$words"; else echo "$* $words"; fi
  done
}

# The flags of orchd that it also accepts in its configuration file.
list_configuration_keys() {
  local key
  sed -n 's/^orchd.* --\([^ ]*\).*/\1/p' "$out/commands.txt" | sort -u | while read -r key; do
    echo "$key: []" >"$work/key.yaml"
    if "$bin/orchd" config check --config "$work/key.yaml" >/dev/null 2>&1; then echo "$key"; fi
  done
}

render() { # MANIFEST
  awk -v inputs="$inputs" '
    /^ *# include / {
      indent = $0; sub(/#.*/, "", indent); file = inputs "/" $3
      while ((getline line <file) > 0) if (line !~ /^ *#/) print indent line
      close(file); next
    }
    !/^#/' "$inputs/$1" | sed "s|CA_BUNDLE|$(base64 -w0 "$work/tls.crt")|"
}

# The long lease keeps the StatefulSets' pods from being fenced during the restart.
start_server() {
  start server "$bin/orchd" server --name s1 --advertise 10.88.0.1 --agent --ingress --node-lease 90 "${places[@]}"
}

# Records are the one kind that the API does not serve.
get_all() { orch get "$(awk '$1 != "Record" { print $3 }' "$out/kinds.txt" | paste -sd,)" -A -o json "$@"; }
node_is_ready() { orch get nodes --no-headers | grep ' Ready '; }
has_snapshot() { compgen -G "$work/data/store/snapshots/snapshot-*"; }
both_vote() { orch cluster status | grep '2 of 2 servers'; }
has_challenge() { orch get challenges -o name | grep .; }

pods_are_ready() {
  orch get pods -A
  orch get pods -A -o json | jq -e 'all(.items[]; .metadata.deletionTimestamp == null
    and (.status.phase == "Succeeded" or any(.status.conditions[]?; .type == "Ready" and .status == "True")))'
}

wait_for_rollouts() {
  local workload
  for workload in $(orch get deployments,statefulsets,daemonsets -o name); do
    wait_for "$workload" orch rollout status "$workload" --timeout 10
  done
  wait_for "ready pods" pods_are_ready
}

# The printed objects, the backup and the data directory have to be of the same revision.
back_up_unchanged_state() {
  get_all >"$archive/objects.json" && rm -f "$archive/backup" && orch cluster backup "$archive/backup" &&
    sleep 3 && get_all | diff - "$archive/objects.json"
}

dotnet build tests/Compatibility -v quiet -nologo
ip netns add "$name"
trap clean_up EXIT
trap 'exit 130' INT TERM
mkdir -p "$out" "$archive"
isolated ip link set lo up
isolated ip link add lan type bridge
isolated ip address add 10.88.0.1/24 dev lan
isolated ip link set lan up

echo "Recording commands, configuration keys, kinds and gRPC definitions"
{ list_commands orch && list_commands orchd; } >"$out/commands.txt"
list_configuration_keys >"$out/configuration-keys.txt"
recorder kinds >"$out/kinds.txt"
recorder grpc >"$out/grpc.txt"

echo "Starting a cluster with the first revision of the workloads"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=throwaway-test-key \
  -addext subjectAltName=DNS:web.example,IP:127.0.0.1 -keyout "$work/tls.key" -out "$work/tls.crt" 2>"$work/openssl.log"
start acme node "$inputs/acme-server.js" "$work/tls.crt" "$work/tls.key"
start_server
wait_for "the client config" orch config import "$work/data/admin.json"
orch config set-context "$(orch config current-context)" --server 10.88.0.1 --namespace default
wait_for "a ready node" node_is_ready
eng/hello-image.sh "$work/hello.tar"
wait_for "the image" orch image import "$work/hello.tar"
render workloads.yaml | sed 's/\bsecond\b/first/' | orch apply -f -
wait_for_rollouts
earlier=$(get_all | jq '[.items[].metadata.resourceVersion | tonumber] | max')

echo "Adding a second server as a learner, for which the leader writes a snapshot"
start second "$bin/orchd" server --learner --name s2 --advertise 127.0.0.2 --join 10.88.0.1 --node-lease 90 \
  --token "$(orch token create --role server -q)" --data-dir "$work/second" --run-dir "/run/$name/second"
wait_for "a snapshot" has_snapshot
wait_for "the promotion of the second server" orch cluster promote s2
wait_for "two voters" both_vote

echo "Restarting the first, so that an election writes term and vote, and removing the second"
stop server TERM
start_server
wait_for "two voters" both_vote
wait_for "the removal of the second server" orch cluster remove s2
stop second KILL
wait_for "a ready node" node_is_ready

echo "Applying the rest, which is then in the log only"
orch token create --role agent -q >/dev/null
orch create secret tls web-tls --cert "$work/tls.crt" --key "$work/tls.key"
{ render workloads.yaml && echo --- && render others.yaml; } >"$out/manifests.yaml"
orch apply -f "$out/manifests.yaml"
wait_for_rollouts
wait_for "a challenge" has_challenge
get_all --at "$earlier" >"$archive/objects-at-$earlier.json"
wait_for "a state that no longer changes" back_up_unchanged_state
stop server KILL # a clean shutdown could write more
date -u +%Y-%m-%dT%H:%M:%SZ >"$out/recorded-at.txt"

tar --create --use-compress-program "gzip -9" --sort=name --owner=0 --group=0 --numeric-owner --file "$out/files.tar.gz" \
  -C "$work" data/store data/pki data/admin.json data/routes data/agent/pods -C "$archive" .
mkdir -p "$(dirname "$target")"
cp -r "$out" "$target"
du -h "$target"/*
