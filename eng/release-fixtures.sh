#!/usr/bin/env bash
# Records the fixtures of tests/Compatibility from the programs of a release: see "Released versions" in docs/design/store.md.
# The cluster runs in a network namespace without a route out. All keys in the fixtures are throwaway test keys.
set -euo pipefail
[ $# = 2 ] || { echo "usage: eng/release-fixtures.sh RELEASE DIRECTORY_WITH_ITS_PROGRAMS" >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "recording runs containers: run it as root" >&2; exit 1; }
release=$1
bin=$(realpath "$2")
cd "$(dirname "$0")/.."

source eng/install.sh
need jq nodejs openssl curl busybox-static restic btrfs-progs
need_test_programs

inputs=tests/Compatibility/Recording
target=tests/Compatibility/Releases/$release
[ ! -e "$target" ] || { echo "$target exists; a recorded release does not change" >&2; exit 1; }

name=orch-fixtures # of the network namespace, the parent cgroup and the directories
work=/var/lib/$name
out=$work/out         # becomes the release's folder
archive=$work/archive # becomes files.tar.gz in it
export ORCHD_POD_LOG_DIR=none
places=(--data-dir "$work/data" --run-dir "/run/$name" --cgroup-root "/$name/s1")
declare -A pid=()

isolated() { nsenter --net="/run/netns/$name" "$@"; }
orch() { isolated env -u ORCH_SERVER ORCH_CONFIG="$archive/client-config.json" "$bin/orch" "$@"; }
kubectl() { isolated artifacts/conda/bin/kubectl --kubeconfig "$archive/admin.kubeconfig" --cache-dir "$work/cache" "$@"; }
helm() { isolated env KUBECACHEDIR="$work/cache" artifacts/conda/bin/helm --kubeconfig "$archive/admin.kubeconfig" "$@"; }
recorder() { dotnet tests/Compatibility/bin/Release/net10.0/Compatibility.dll "$1" "$bin"; }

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
  isolated "$bin/orchd" reset "${places[@]}" </dev/null >/dev/null || echo "orchd reset failed" >&2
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
    !/^  [^ ]/ || (section != "Options:" && section != "Commands:") { next }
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

# The kinds that are stored. The others are computed, or views of one of these.
stored_kinds() { kubectl api-resources --verbs=watch -o name | grep -vx events.events.k8s.io | paste -sd,; }
get_all() { orch get "$(stored_kinds | sed 's/,endpoints,/,endpoints.v1,/')" -A -o json "$@"; }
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

# One line for each verb of each resource and subresource, and for each other path.
list_routes() {
  local path
  for path in /api/v1 $(kubectl get --raw /apis | jq -r '"/apis/" + .groups[].versions[].groupVersion'); do
    kubectl get --raw "$path" | jq -r --arg path "$path" '.resources[] | "resource \($path) \(.name) \(.verbs[])"'
  done
  for path in /version /healthz /livez /readyz /api /apis /openapi/v2 /openapi/v3 /metrics/cluster /openid/v1/jwks \
    /.well-known/openid-configuration /v2/ /v2/_catalog /v2/note/tags/list; do
    kubectl get --raw "$path" >/dev/null
    echo "api $path"
  done
  for path in /healthz /livez /readyz /metrics; do
    isolated curl -fsS -o /dev/null "http://127.0.0.1:6443$path"
    echo "health $path"
  done
}

# Name and type. Those of the .NET runtime and its web server are not ours to keep.
list_metrics() {
  isolated curl -sS -o /dev/null -H 'Host: api.example' -H 'X-Tenant: a' http://10.88.0.1/v1
  kubectl get --raw /metrics/cluster | awk '$2 == "TYPE" { print "cluster", $3, $4 }'
  isolated curl -fsS http://127.0.0.1:6443/metrics | awk '$2 == "TYPE" && $3 ~ /^(store|orch)_/ { print "daemon", $3, $4 }'
}

write_marker() { # NAMESPACE DEPLOYMENT DIRECTORY
  orch exec -n "$1" "deploy/$2" -- /bin/sh -c "echo $1 $2 $3 >$3/marker"
  echo "$1 $2 $3" >>"$out/markers.txt"
}

# The printed objects, the backup and the data directory have to be of the same revision.
back_up_unchanged_state() {
  get_all >"$archive/objects.json" && rm -f "$archive"/backup{,-with-images} && orch cluster backup "$archive/backup" &&
    orch cluster backup "$archive/backup-with-images" --include-images --include-key &&
    kubectl get "$(stored_kinds)" -A -o json --show-managed-fields >"$archive/kubernetes-objects.json" &&
    sleep 3 && get_all | diff - "$archive/objects.json"
}

dotnet build tests/Compatibility -c Release -v quiet -nologo
ip netns add "$name"
trap clean_up EXIT
trap 'exit 130' INT TERM
mkdir -p "$out" "$archive" "$work/backups"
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
orch image rm hello:1 # the node keeps its copy, and busybox stays out of the fixtures
orch image prune --ignore-history --unfinished
orch kubeconfig >"$archive/admin.kubeconfig"
wait_for "encryption" orch cluster encryption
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
{ render workloads.yaml && echo --- && render others.yaml && echo --- && render storage.yaml; } >"$out/manifests.yaml"
orch apply -f "$out/manifests.yaml"
wait_for_rollouts
wait_for "a challenge" has_challenge

echo "Adding users, an image, and workloads of kubectl, Helm and Compose"
kubectl create namespace team
orch user add deploy --role edit -n team --group developers >"$archive/user.kubeconfig"
orch user add former --role view -A >"$archive/revoked.kubeconfig"
orch user revoke former
orch image build -t note:1 "$inputs/image"
for file in workloads storage kubernetes; do echo --- && render "$file.yaml"; done >"$out/kubectl-manifests.yaml"
sed -i '/kind: PriorityClass/d' "$out/kubectl-manifests.yaml"
kubectl apply -n team -f "$out/kubectl-manifests.yaml"
cp -r manifests/chart "$inputs/compose" "$archive"
helm install greeter "$archive/chart" -n team --set replicas=1 --wait
helm upgrade greeter "$archive/chart" -n team --set replicas=1,greeting=second --wait
kubectl create namespace shop
orch compose up -n shop -f "$archive/compose/compose.yaml" --wait
wait_for "ready pods" pods_are_ready

echo "Writing to volumes and backing them up"
write_marker default storage /data
write_marker default sized /data
write_marker team storage /data
for directory in /named /anonymous /bound; do write_marker shop db "$directory"; done
orch volume backup plain
orch volume backup sized
orch volume restore restored --from plain
# It fails for lack of a second node, and stays as the object of its kind.
echo '{apiVersion: storage.orchestrator/v1, kind: VolumeMove, metadata: {name: nowhere}, spec: {claimName: plain}}' | orch apply -f -

list_routes >"$out/routes.txt"
list_metrics | sort -u >"$out/metrics.txt"
git show "$release:docs/reference/metrics.md" | grep -oE '^\| [^ ]+ \| (counter|gauge) \|' >"$out/documented-metrics.txt"
get_all --at "$earlier" >"$archive/objects-at-$earlier.json"
wait_for "a state that no longer changes" back_up_unchanged_state
stop server KILL # a clean shutdown could write more
date -u +%Y-%m-%dT%H:%M:%SZ >"$out/recorded-at.txt"

pack() { tar --create --use-compress-program "gzip -9" --sort=name --numeric-owner --file "$out/$1" "${@:2}"; }
pack files.tar.gz --exclude reserve -C "$work" data/store data/pki data/admin.json data/routes data/registry data/agent/pods -C "$archive" .
# The rest of the node, without what holds busybox or is mounted. Only GNU tar reads its sparse image.
sync --file-system "$work"/data/agent/claims/*.sized/mnt
pack node.tar.gz --sparse --hole-detection=raw --xattrs --one-file-system --exclude reserve \
  --exclude=data/agent/{pods,images,containers,volumes,builds} -C "$work" data/agent backups
mkdir -p "$(dirname "$target")"
cp -r "$out" "$target"
du -h "$target"/*
