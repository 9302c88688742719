# shellcheck shell=bash disable=SC2154
# Sourced by run.sh: `orch cluster up`, `upgrade` and `reboot` from this machine, which reaches only the VMs' sshd.

cluster() { # VERB OPTION...
  ORCH_CONFIG=$started/orch.json KUBECONFIG=$started/kubeconfig ip netns exec "$space" artifacts/bin/orch cluster "$@" \
    -f "$started/cluster.yaml" --ssh-config "$started/ssh_config" --timeout 20m --yes
}

cluster_up() { # PACKAGES
  {
    # On an emulated processor an agent restarts slowly, and must not count as lost meanwhile.
    printf 'name: vms\nhosts:\n- {ssh: vm1, address: 10.79.0.1, roles: [server, agent, ingress], options: {node-lease: 30}}\n'
    for n in "${machines[@]:1}"; do echo "- {ssh: vm$n, address: 10.79.0.$n, roles: [agent]}"; done
  } >"$started/cluster.yaml"
  cluster up --packages "$1"
  hold 0 "a second run changes nothing" grep 'No host needs a change' <<<"$(cluster up --packages "$1")"
  on 1 'cat >/root/hello.tar' <artifacts/vm/hello.tar
  hold 240 "the image is imported" orch image import /root/hello.tar
}

under_load() { # CLIENT ADDRESS COMMAND...: two requests a second, each on a new connection
  local client=$1 address=$2 statuses
  shift 2
  on "$client" "curl -s --rate 2/s -m 120 -H 'Host: hello.example' -H 'Connection: close' -w '%{stderr}%{http_code}\n' \
    'http://$address/?[1-100000]' </dev/null >/dev/null 2>/root/load & echo \$! >/root/load.pid"
  "$@"
  statuses=$(on "$client" 'kill "$(cat /root/load.pid)" && sort /root/load | uniq -c | xargs')
  hold 0 "no request failed (count and status: $statuses)" grep -Ex '[0-9]+ 200' <<<"$statuses"
}

on_each() { for n in "${machines[@]}"; do on "$n" "$@"; done; }
# The children of the shims.
containers() { on_each 'shims=$(pgrep -d, -f "^orun .* shim ") || exit 0; pgrep -P "$shims"' | xargs; }

deploy_steps() {
  # Probes of every second time out on an emulated processor that unpacks packages.
  sed 's/^\( *\)periodSeconds: 1$/\1periodSeconds: 5\n\1timeoutSeconds: 20/' manifests/hello.yaml |
    cat - <(echo ---) deploy/qemu/keeper.yaml | on 1 'cat >/root/workloads.yaml'
  hold 400 "the workloads are applied" orch apply -f /root/workloads.yaml
  hold 240 "three pods are ready" ready 3
  hold 240 "the pod with a volume runs" runs keeper-0
  hold 400 "vm2 gets the page through vm1" page 2 1
}

upgrade_steps() {
  local before
  before=$(containers)
  hold 0 "four containers run" test "$(wc -w <<<"$before")" = 4
  under_load 2 10.79.0.1 cluster upgrade --packages artifacts/packages
  hold 0 "they are the same processes: $before" test "$(containers)" = "$before"
  hold 0 "all have the new packages" test "$(on_each dpkg-query -W orchd | uniq)" = "$(dpkg-deb -W artifacts/packages/orchd_*_amd64.deb)"
}

reboot_steps() {
  local agents=("${machines[@]:1}")
  on_each cat /proc/sys/kernel/random/boot_id >"$started/boots"
  under_load 1 10.79.0.1 cluster reboot "${agents[@]/#/--host=vm}"
  # The only ingress reboots too, so these requests go to the Service.
  under_load 2 "$(orch get service hello -o 'jsonpath={.spec.clusterIP}')" cluster reboot --host vm1
  on_each cat /proc/sys/kernel/random/boot_id >>"$started/boots"
  hold 0 "all have new boot ids" test "$(sort -u "$started/boots" | wc -l)" = $((2 * ${#machines[@]}))
  hold 60 "all nodes are ready and uncordoned" nodes_ready ${#machines[@]}
  hold 60 "the pod with a volume stopped gracefully, once, and has its data" holds_text keeper-0 log $'start\nstop\nstart'
  hold 400 "the page comes" page 2 1
  orch delete statefulset/keeper
}
