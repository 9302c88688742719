# shellcheck shell=bash disable=SC2154
# Sourced by eng/release-fixtures.sh: records a machine with every kind, as files.tar.gz and node.tar.gz.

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

has_snapshot() { compgen -G "$work/data/store/snapshots/snapshot-*"; }
both_vote() { orch cluster status | grep '2 of 2 servers'; }
has_challenge() { orch get challenges -o name | grep .; }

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

record_machine() {
  local earlier file directory
  echo "Starting a cluster with the first revision of the workloads"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=throwaway-test-key \
    -addext subjectAltName=DNS:web.example,IP:127.0.0.1 -keyout "$work/tls.key" -out "$work/tls.crt" 2>"$work/openssl.log"
  start acme node "$inputs/acme-server.js" "$work/tls.crt" "$work/tls.key"
  start_server
  connect
  import_image
  render workloads.yaml | sed 's/\bsecond\b/first/' | orch apply -f -
  wait_for_rollouts
  earlier=$(get_all | jq '[.items[].metadata.resourceVersion | tonumber] | max')

  echo "Adding a second server as a learner, for which the leader writes a snapshot"
  start second "$bin/orchd" server --learner --name s2 --advertise 127.0.0.2 --join 10.88.0.1 --node-lease 90 \
    --token "$(orch token create --role server -q)" --data-dir "$work/second" --run-dir "/run/$name/second"
  wait_for "a snapshot" has_snapshot
  wait_for "the promotion of the second server" orch cluster promote s2
  # If the leader stops before the second has applied its promotion, they may elect nobody.
  wait_for "a write through the second server" orch create configmap promoted --server 127.0.0.2
  wait_for "the second server to apply it" orch get configmap promoted --server 127.0.0.2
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
  orch compose up -n shop -f "$archive/compose/compose.yaml" --wait --copy-files # a host path would not move with the machine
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

  pack files.tar.gz --exclude reserve -C "$work" data/store data/pki data/admin.json data/routes data/registry data/agent/pods -C "$archive" .
  # The rest of the node, without what holds busybox or is mounted. Only GNU tar reads its sparse image.
  sync --file-system "$work"/data/agent/claims/*.sized/mnt
  pack node.tar.gz --sparse --hole-detection=raw --xattrs --one-file-system --exclude reserve \
    --exclude=data/agent/{pods,images,containers,volumes,builds} -C "$work" data/agent backups
}
