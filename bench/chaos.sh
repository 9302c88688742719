#!/usr/bin/env bash
# The fault tests, again and again until each has its count. What has passed is kept in a ledger of these sources (or in LEDGER), so a run can be broken off
# and taken up again, and several can go side by side. EARLIER names the commit that this tree is mixed with.
set -euo pipefail
cd "$(dirname "$0")/.."
source eng/sources.sh

# Figure, how its lines add up, unit, goal.
goals='leaders killed|sum||1000
crashes of all members|sum||300
power cuts of all members|sum||200
histories under the nemesis|sum||500
histories of two releases|sum||
from the end of a fault to the next write|max|s|5
runs through all failpoints|sum||21
changes of the members|sum||300
seconds beside a slow disk|sum||120
elections a minute beside a slow disk|max||1
restores|sum||50
from a backup of 10,000 objects to the next write|max|s|60
upgrades and back|sum||50
seeds of the simulation|sum||100000
simulated days|sum||365
kills of containers, daemons and hosts|sum||10000
kills of orchd beside 50 containers|sum||1000
of them with a change of release|sum||
pods that came and went|sum||20000
growth of an agent in memory|max|%|5
cold starts|sum||100
from a cold start to pages and a write|max|s|15
operations checked|sum||
watched changes checked|sum||'

export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 # a dozen processes share the processors, and none shall spin on them
export ORCH_FULL=1
out=$PWD/artifacts/chaos
mkdir -p "$out"
ledger=${LEDGER:-$out/ledger-$(sources src tests)}
touch "$ledger"

total() { awk -F'|' -v name="$1" '$1 == name { sum += $2 } END { printf "%d", sum }' "$ledger"; }
lacks() { [ "$(total "$1")" -lt "$(awk -F'|' -v name="$1" '$1 == name { print $4 }' <<<"$goals")" ]; }

use() { # PROJECT: its tests are run from here on
  if [ "$1" = Cluster ]; then
    ./build.sh
    export ORCH_PROGRAM=$PWD/artifacts/bin/orch
  fi
  tests=$(published "$1-$(sources src tests)" "tests/$1")/$1.dll
  [[ $1 = Simulation || $1 = Cluster || -n ${ORCH_MEMBER:-} ]] && return
  ORCH_MEMBER=$(native_member)
  export ORCH_MEMBER
}

mix() { # the tests of a cluster get the orchd of EARLIER, if that is named
  [ -n "${EARLIER:-}" ] || return 0
  local tree
  tree=$(tree_of "$EARLIER")
  "$tree/build.sh"
  export ORCH_EARLIER=$tree/artifacts/bin/orchd
}

run() { # FILTER VARIABLE=VALUE...
  local filter=$1 log
  shift
  log=$(mktemp "$out/run-XXXXXX")
  # A loopback of its own, so that runs side by side don't take each other's ports.
  if ! env ORCH_FIGURES="$log.figures" "$@" unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
    dotnet test "$tests" --nologo --filter "$filter" --logger "console;verbosity=detailed" >"$log" 2>&1; then
    echo "runs that failed|1" >>"$ledger"
    echo "$filter failed: $log says why" >&2
    exit 1
  fi
  cat "$log.figures" >>"$ledger"
  mv "$log" "$log.passed"
  rm "$log.figures"
}

repeat() { # FIGURE COMMAND...
  while lacks "$1"; do
    "${@:2}"
    echo "$(date +%T) $1: $(total "$1")"
  done
}

# Every fifth cluster has five members.
servers() { echo $(($(total "$1") / $2 % 5 == 1 ? 5 : 3)); }
fifty_kills() { run LeaderTests ORCH_CASES=50 ORCH_SERVERS="$(servers 'leaders killed' 50)" ORCH_CHANGES=500000 ORCH_OPERATIONS=100000; }
all_faults() { run "DisplayName~whatever_befalls&DisplayName~servers: $(servers 'histories under the nemesis' 25)" ORCH_CASES=25 TMPDIR=/dev/shm; } # their disks are images, which may lie anywhere

part() {
  case $1 in
    kills) use Faults; repeat 'leaders killed' fifty_kills ;;
    crashes) use ControlPlane.Tests; repeat 'crashes of all members' run What_two_of_three_acknowledged ORCH_CASES=20 ;;
    power) use Faults; repeat 'power cuts of all members' run all_lose_their_power ORCH_CASES=20 ;;
    nemesis)
      use Faults
      if [ -n "${EARLIER:-}" ]; then
        tree=$(tree_of "$EARLIER")
        if [ -d "$tree/tests/StoreHost" ]; then
          ORCH_EARLIER_MEMBER=$(published "member-${tree##*/}" "$tree/tests/StoreHost")/StoreHost
        else # 8d8d701 has the member program in its tests
          ORCH_EARLIER_MEMBER=$(published "member-${tree##*/}" "$tree/tests/ControlPlane.Tests" -p:PublishReadyToRun=true)/ControlPlane.Tests
        fi
        export ORCH_EARLIER_MEMBER
      fi
      repeat 'histories under the nemesis' all_faults ;;
    failpoints) use Faults; repeat 'runs through all failpoints' run FailpointTests ;;
    members) use Faults; repeat 'changes of the members' run ReplacementTests ORCH_CASES=15 ;;
    slow-disk) use Faults; repeat 'seconds beside a slow disk' run whose_disk_gets_slow ORCH_CASES=100 ;;
    restores) use Faults; repeat restores run RestoreTests ORCH_CASES=25 ;;
    upgrades)
      : "${EARLIER:?names the commit to upgrade from}"
      use Cluster; mix; repeat 'upgrades and back' run UpgradeTests ORCH_CASES=5 ;;
    simulation) use Simulation; for figure in 'seeds of the simulation' 'simulated days'; do repeat "$figure" run WorkloadProperties ORCH_CASES=7500; done ;;
    replicas) use Cluster; repeat 'kills of containers, daemons and hosts' run ChaosTests ;;
    agents) use Cluster; mix; repeat 'kills of orchd beside 50 containers' run Many_containers ORCH_CASES=50 ;;
    churn) use Cluster; repeat 'pods that came and went' run Each_end_is_told ORCH_CASES=20000 ;;
    cold-starts) use Cluster; repeat 'cold starts' run Every_orchd_killed ORCH_CASES=20 ;;
    all) for each in kills crashes power nemesis failpoints members slow-disk restores ${EARLIER:+upgrades} simulation replicas agents churn cold-starts; do part "$each"; done ;;
    *) echo "chaos has no part $1; ./bench.sh --help names them" >&2; exit 2 ;;
  esac
}

report() {
  awk -F'|' -v json=artifacts/bench/chaos.json '
    function row(name, value, unit, goal, met) {
      printf "%-52s %10s %-2s %8s  %s\n", name, value, unit, goal, goal == "" ? "" : met ? "met" : "MISSED"
      printf "%s\n  { \"name\": \"%s\", \"value\": %s, \"unit\": \"%s\", \"peer\": null, \"goal\": %s, \"met\": %s }",
        rows++ ? "," : "[", name, value, unit, goal == "" ? "null" : goal, goal == "" ? "null" : met ? "true" : "false" >json
    }
    NF == 2 { sum[$1] += $2; if ($2 > max[$1]) max[$1] = $2 }
    $2 == "sum" && $1 in sum { row($1, sprintf("%d", sum[$1]), $3, $4, sum[$1] >= $4) }
    $2 == "max" && $1 in sum { row($1, sprintf("%.1f", max[$1]), $3, $4, max[$1] <= $4) }
    END { failed = sum["runs that failed"] + 0; row("runs that failed", failed, "", "0", !failed); print "\n]" >json }' "$ledger" - <<<"$goals"
}

trap report EXIT
for name in "${@:-kills}"; do part "$name"; done
