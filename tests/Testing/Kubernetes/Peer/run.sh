#!/usr/bin/env bash
# Runs one machine of real Kubernetes until it is killed: containerd, kubelet and kube-proxy, and on the first also etcd
# and the control plane. Start it as process 1 of new mount and PID namespaces, in a network namespace of its own.
#   NODES            the addresses of all machines, which differ in their last number
#   SERVER_DIR       the first machine's DIR, where it writes the kubeconfig
#   THREE_SERVERS    optional: if set, every machine has an etcd member and a kube-apiserver
#   COREDNS          optional: that program, to serve cluster.local
#   ETCD             optional: that program, in place of conda-forge's
#   APISERVER_FLAGS  optional: more flags for kube-apiserver
#   FEATURE_GATES    optional: for all components
set -euo pipefail
[ $# -ge 5 ] && [ $$ = 1 ] || { echo "usage, as process 1: run.sh DIR ADDRESS CGROUP OCI-RUNTIME IMAGE-ARCHIVE..." >&2; exit 2; }
dir=$1 address=$2 cgroup=$3 runtime=$4 images=("${@:5}")
server=${NODES%% *} node=peer-${address##*.} kubeconfig=${SERVER_DIR:?}/kubeconfig
gates=${FEATURE_GATES:+--feature-gates=$FEATURE_GATES}
client=(${gates:+"$gates"} --kubeconfig "$kubeconfig" --kube-api-qps 1000 --kube-api-burst 2000)
here=$(cd "$(dirname "$0")" && pwd)
repository=$here/../../../..
PATH=$repository/artifacts/conda/bin:$PATH
mkdir -p "$dir" && cd "$dir"

isolate() {
  # kubelet, containerd and the CNI plugins write to fixed paths in these.
  for path in /run /var/lib /var/log; do mount -t tmpfs tmpfs "$path"; done
  # kubelet would set these for the whole machine. With protectKernelDefaults it only reads them.
  for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
    echo "${setting#*=}" >"/run/${setting//[\/=]/-}"
    mount --bind "/run/${setting//[\/=]/-}" "/proc/sys/${setting%=*}"
  done
  mount --make-rshared / # within this namespace: it was made private first

  [ ! -e /sys/fs/cgroup/cgroup.controllers ] || { mkdir -p "/sys/fs/cgroup$cgroup"; return; }
  for hierarchy in /sys/fs/cgroup/*/; do mkdir -p "$hierarchy$cgroup"; done
  local parent=/sys/fs/cgroup/cpuset
  for name in ${cgroup//\// }; do # a new cpuset of cgroup v1 is empty
    for file in cpuset.cpus cpuset.mems; do cat "$parent/$file" >"$parent/$name/$file"; done
    parent+=/$name
  done
}

pod_range() { echo "10.244.${1##*.}.0/24"; }

write_credentials() {
  local token
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=peer \
    -addext "subjectAltName=IP:${NODES// /,IP:}" -keyout tls.key -out tls.crt 2>/dev/null
  echo "$token,admin,admin,system:masters" >tokens.csv
  cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: peer, cluster: {server: "https://$address:6443", certificate-authority: "$dir/tls.crt"}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: peer, context: {cluster: peer, user: admin}}]
current-context: peer
END
}

configure_node() {
  ip route add 10.96.0.0/16 dev eth0 # without a route, the machine itself reaches no Service
  for other in $NODES; do
    [ "$other" = "$address" ] || ip route add "$(pod_range "$other")" via "$other"
  done
  cat >containerd.toml <<END
version = 2
root = "$dir/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "docker.io/library/pause:1"
  restrict_oom_score_adj = true # lowering it takes a capability that root lacks on some machines
  cni = { bin_dir = "/usr/lib/cni", conf_dir = "$dir/cni" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
  options = { BinaryName = "$runtime" }
END
  mkdir cni
  cat >cni/bridge.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "$(pod_range "$address")", "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupRoot: $cgroup
protectKernelDefaults: true
failSwapOn: false
oomScoreAdj: 0
volumePluginDir: $dir/flexvolume
resolvConf: ""
clusterDomain: cluster.local
clusterDNS: [${COREDNS:+$server}]
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
kubeAPIQPS: 1000
kubeAPIBurst: 2000
END
}

launch() { "$@" >"${1##*/}.log" 2>&1 & }

# Starts the program again after a SIGKILL, which is how a benchmark restarts it.
supervise() { (until "$@"; do [ $? = 137 ] || exit 1; done) >"${1##*/}.log" 2>&1 & }

await() {
  local deadline=$((SECONDS + 90))
  until "$@" &>/dev/null; do
    ((SECONDS < deadline)) || { echo "timed out waiting for: $*" >&2; exit 1; }
    sleep 0.3
  done
}

isolate
configure_node
mkdir pause
musl-gcc -static -Os -o pause/pause "$here/pause.c"
"$repository/eng/image-archive.sh" pause pause.tar pause:1 /pause

if [ "$address" = "$server" ]; then
  write_credentials
elif [ -n "${THREE_SERVERS:-}" ]; then
  await test -s "$kubeconfig"
  cp "$SERVER_DIR"/{tls.crt,tls.key,tokens.csv} .
fi
if [[ $address = "$server" || -n ${THREE_SERVERS:-} ]]; then
  read -ra flags <<<"${APISERVER_FLAGS:-}"
  members=() cluster=""
  for other in $NODES; do cluster+=",$other=http://$other:2380"; done
  [ -z "${THREE_SERVERS:-}" ] || members=(--name "$address" --initial-cluster "${cluster:1}"
    --listen-peer-urls "http://$address:2380" --initial-advertise-peer-urls "http://$address:2380")
  launch "${ETCD:-etcd}" --data-dir etcd "${members[@]}"
  supervise kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$address" \
    --service-cluster-ip-range 10.96.0.0/16 --tls-cert-file tls.crt --tls-private-key-file tls.key \
    --token-auth-file tokens.csv --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
    --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file tls.crt --service-account-signing-key-file tls.key ${gates:+"$gates"} "${flags[@]}"
fi
launch containerd --config containerd.toml
await ctr version
for archive in pause.tar "${images[@]}"; do ctr --namespace k8s.io images import "$archive"; done
await kubectl --kubeconfig "$kubeconfig" --cache-dir cache get --raw /readyz

if [ "$address" = "$server" ]; then
  launch kube-scheduler "${client[@]}" --secure-port 0 --leader-elect=false
  launch kube-controller-manager "${client[@]}" --secure-port 0 --leader-elect=false --root-ca-file tls.crt \
    --service-account-private-key-file tls.key --flex-volume-plugin-dir flexvolume
  if [ -n "${COREDNS:-}" ]; then
    printf '%s\n' '. {' "bind $address" 'kubernetes cluster.local in-addr.arpa {' "kubeconfig $kubeconfig peer" \
      'pods insecure' '}' '}' >Corefile
    launch "$COREDNS"
  fi
fi
launch kubelet --config kubelet.yaml --kubeconfig "$kubeconfig" --root-dir "$dir/kubelet" --hostname-override "$node" \
  --node-ip "$address" ${gates:+"$gates"}
# The zeros leave connection tracking alone, whose size is one for the whole machine.
launch kube-proxy "${client[@]}" --hostname-override "$node" --proxy-mode nftables --oom-score-adj 0 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
wait -n || true
echo "a program has exited; its log is in $dir" >&2
exit 1
