#!/usr/bin/env bash
# Installs what the tests need, builds, and runs them. The last line is the sum.
set -uo pipefail
cd "$(dirname "$0")" || exit

usage() {
  cat <<'USAGE'
usage: ./test.sh [--golden] [--extended | --full | --conformance | --upgrade=COMMIT | --vm[=PART] | --systems] [PROJECT ...]
  (no option)       the linters, the tests that need no cluster, and one real cluster through the main features
  --extended        all other tests, and a live upgrade from the last release; CI runs both
  --golden          rewrite the expected outputs; their diff is the review
  --full            all tests with more repetitions and random seeds, and a live upgrade from each release
  --conformance     other projects' suites and engines on our runtime, our conformance tests on real kubelets, and the long soaks
  --upgrade=COMMIT  only upgrade a live cluster from that commit to this tree, after an upgrade that is taken back
  --vm              three virtual machines become a cluster from the packages, lose one, reboot and upgrade: over an hour
  --vm=storage      only its NFS and iSCSI volumes, on two machines: about half an hour
  --vm=lifecycle    only `orch cluster up`, `upgrade` from the last release, and `reboot`, under load
  --vm=vagrant      deploy/vagrant on libvirt, with two machines
  --vm=arm64        orun's tests on an arm64 kernel, and an arm64 agent in a cluster with an x86-64 server
  --vm=wireguard    the kernel's WireGuard in one machine, with wireguard-go as its peer
  --systems         orch for Windows under Wine, and the packages and the archive on Debian 13
  PROJECT           all tests of these, by the name of their folder in tests/, such as Manifests.Tests
USAGE
}

projects=() upgrades=() level=quick full=false conformance=false
for argument in "$@"; do
  case $argument in
    --golden) export ORCH_GOLDEN=1 ;;
    --extended) level=extended ;;
    --full) full=true ;;
    --conformance) conformance=true ;;
    --upgrade=?*) upgrades+=("${argument#*=}") ;;
    --vm) exec deploy/qemu/run.sh ;;
    --vm=storage | --vm=lifecycle) exec deploy/qemu/run.sh "${argument#*=}" ;;
    --vm=arm64) exec deploy/qemu/arm64.sh ;;
    --vm=wireguard) exec deploy/qemu/wireguard.sh ;;
    --vm=vagrant) exec deploy/vagrant/test/run.sh ;;
    --systems) exec tests/Systems/run.sh ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; exit 2 ;;
    *) [ -f "tests/$argument/$argument.csproj" ] || { echo "there is no test project $argument" >&2; exit 2; }; projects+=("$argument") ;;
  esac
done
if $full || $conformance || [[ $level = quick && ${#projects[@]} -gt 0 ]]; then level=all; fi
if $conformance; then
  projects=(Conformance Runtime.Tests Kubernetes.Conformance)
  export ORCH_CASES=100000 ORCH_CONFORMANCE_KUBELET=1
elif [ ${#projects[@]} -eq 0 ] && [ ${#upgrades[@]} -eq 0 ]; then
  for file in tests/*/*.csproj; do
    project=$(basename "$file" .csproj)
    [[ $project =~ ^(Testing|Conformance|Load|Backend|ClientLibraries|StoreHost|Load.NBomber)$ ]] || projects+=("$project")
  done
fi

source eng/install.sh
source eng/sources.sh
source eng/test-build.sh
source eng/test-levels.sh
source eng/test-run.sh
mapfile -t releases <tests/Compatibility/Releases/order.txt
if $full; then
  export ORCH_FULL=1
  ! selected Cluster || upgrades+=("${releases[@]}")
elif [ $level = extended ] && selected Cluster; then
  upgrades+=("${releases[-1]}")
fi

need_dotnet || exit 1
need procps iproute2 nftables busybox-static skopeo umoci docker-registry curl gcc binutils libc6-dev musl-tools util-linux openssl shellcheck systemd dbus vagrant faketime tcpdump containernetworking-plugins iptables e2fsprogs nginx-light haproxy nodejs xmlstarlet postgresql-15 tmux dnsmasq-base bind9-dnsutils pebble restic btrfs-progs xfsprogs attr openssh-server openssh-client sudo prometheus-alertmanager wireguard-go wireguard-tools || exit 1
need gcc-aarch64-linux-gnu libc6-dev-arm64-cross linux-libc-dev-armhf-cross || exit 1
need_test_programs || exit 1
if [ $level != quick ]; then
  need qemu-system-x86 cpio python3-firewall python3-nftables gir1.2-nm-1.0 buildah podman docker.io containerd runc chromium || exit 1
  need_conda conda-helm3 kubernetes-helm=3.19 || exit 1
  need_conda conda-s3 seaweedfs=4 || exit 1
  need_conda conda-python python=3.12 python-kubernetes=35 kr8s=0.20.14 ruff || exit 1
  [ ! -d artifacts/conda-python ] || artifacts/conda-python/bin/ruff check --quiet --no-cache tests/ClientLibraries || exit 1
  unpack firewalld || exit 1
  eng/vm-kernel.sh || exit 1
fi
if $conformance; then
  need podman containerd runc || exit 1
  need_conda conda-dns coredns=1.8 || exit 1
  eng/suites.sh || exit 1
fi

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# Hundreds of processes live for seconds and share the cores, so none should profile itself or spin. A full run keeps
# the runtime's settings as users have them.
$full || export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
export ORCH_PROGRAM=${ORCH_PROGRAM:-$PWD/artifacts/bin/orch} # what people run, and it starts in a twentieth of the time
rm -rf artifacts/leftovers.log "$reports"
mkdir -p "$reports"
trap stop_lanes EXIT
trap 'exit 130' INT TERM

if [ $level != extended ]; then
  dotnet tool restore >/dev/null || build_failed
  dotnet csharpier check src tests bench eng || { echo "\`dotnet csharpier format src tests bench eng\` formats them"; build_failed; }
  need_conda conda-lint actionlint=1.7 || build_failed
  [ ! -d artifacts/conda-lint ] || artifacts/conda-lint/bin/actionlint .github/workflows/*.yml || build_failed
  eng/dashboard.sh check || build_failed # TypeScript: types, lint and format
fi
build_solution || build_failed
echo "--- compiled after $SECONDS s"

# Tests without a deadline run beside the compilers, and no others: a starved process loses elections and probes.
untimed=(Simulation Reconcile.Tests Scheduler.Tests Model.Tests Manifests.Tests Dockerfiles.Tests Architecture)
start_lane run_projects "${untimed[@]}"
./build.sh || build_failed
if [ $level != quick ] && { selected ControlPlane.Tests || selected Faults; }; then
  ORCH_MEMBER=$(native_member) || build_failed
  export ORCH_MEMBER
fi
for commit in "${upgrades[@]}"; do
  { tree=$(tree_of "$commit") && "$tree/build.sh"; } || build_failed
done
echo "--- built the programs after $SECONDS s"
start_lane run_projects "${untimed[@]}"
wait

# One lane for each core takes the projects from a queue, longest first.
for ((lane = 0; lane < $(nproc) && lane < 4; lane++)); do
  start_lane run_projects Cluster NodeAgent.Tests ApiServer.Tests ControlPlane.Tests Faults Ingress.Tests Runtime.Tests \
    Kubernetes.Conformance ApiMachinery.Tests Cli.Tests Compatibility Compose.Tests
done
wait

# The rest has the machine to itself, which the thresholds of Load.Tests and an election timeout of 200 ms need.
if [ $level != quick ] && selected Cluster; then run_tests Cluster-alone Cluster Run=alone; fi
run_projects "${projects[@]}"
for commit in "${upgrades[@]}"; do
  tree=$(tree_of "$commit")
  ORCH_EARLIER=$tree/artifacts/bin/orchd run_tests "upgrade-${tree##*/}" Cluster Run=upgrade
  # The first release had no Kubernetes API to compare the codec with.
  [ "$commit" != "${releases[-1]}" ] || ORCH_EARLIER=$tree/artifacts/bin/orchd run_tests released-codec ApiServer.Tests Run=upgrade
done

[ ! -s artifacts/leftovers.log ] || { echo "clusters that did not end cleanly:"; cat artifacts/leftovers.log; }
[ $level != quick ] || echo "left out: containers, faults, conformance and the live upgrade (./test.sh --extended)"
$full || echo "left out: more repetitions (./test.sh --full)"
echo "left out: a cluster of virtual machines (./test.sh --vm)"
$conformance || echo "left out: orun below other engines and under other suites (./test.sh --conformance)"
summarize
