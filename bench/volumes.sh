#!/usr/bin/env bash
# Drains the node of PostgreSQL under pgbench, backs it up to S3 and restores it; writes artifacts/bench/volumes.json.
# Then backs up and verifies a sized volume with 300,000 files that takes 70 % of its node's disk.
# SCALE: pgbench's scale factor, about 15 MB each.
set -euo pipefail
cd "$(dirname "$0")/.."
figures=$(mktemp)
trap 'rm -f "$figures"' EXIT
dotnet build tests/Cluster -c Release -v quiet -nologo
ORCH_CASES=0 ORCH_FIGURES=$figures ORCH_PGBENCH_SCALE=${SCALE:-64} unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
  dotnet test tests/Cluster -c Release --no-build --filter FullyQualifiedName~PostgreSQL_is_drained_under_load
ORCH_FIGURES=$figures ORCH_BACKUP_FILES=300000 unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
  dotnet test tests/Cluster -c Release --no-build --filter FullyQualifiedName~LargeVolumeBackupTests

# A line is "NAME, UNIT|VALUE".
awk -F'|' -v json=artifacts/bench/volumes.json '{
  name = $1; unit = ""
  if (match(name, /, [A-Za-z]+$/)) { unit = substr(name, RSTART + 2); name = substr(name, 1, RSTART - 1) }
  goal = name == "downtime of a drain" ? 5 : name == "pause of a large sized volume" ? 1 : ""
  printf "%-42s %10s %-2s %4s  %s\n", name, $2, unit, goal, goal == "" ? "" : $2 <= goal ? "met" : "MISSED"
  printf "%s\n  { \"name\": \"%s\", \"value\": %s, \"unit\": \"%s\", \"peer\": null, \"goal\": %s, \"met\": %s }",
    (NR > 1 ? "," : "["), name, $2, unit, goal == "" ? "null" : goal, goal == "" ? "null" : $2 <= goal ? "true" : "false" >json
} END { print "\n]" >json }' "$figures"
