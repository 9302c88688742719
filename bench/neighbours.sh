#!/usr/bin/env bash
# Makes mistakes beside a victim site on machines of 2 GiB, and writes artifacts/bench/neighbours.json.
# MACHINES: the sizes of the clusters. MISTAKES: only these names of tests/Cluster/Neighbours/Mistake.cs, and "sites".
set -euo pipefail
cd "$(dirname "$0")/.."
lines=artifacts/bench/neighbours.jsonl
rm -f "$lines"
dotnet build tests/Cluster -c Release -v quiet -nologo
for machines in ${MACHINES:-1 3}; do
  ORCH_NEIGHBOUR_MACHINES=$machines unshare --net --mount sh -c 'ip link set lo up && exec "$@"' sh \
    dotnet test tests/Cluster -c Release --no-build --filter 'FullyQualifiedName~NeighbourTests&FullyQualifiedName~_measured'
done
jq --slurp . "$lines" >artifacts/bench/neighbours.json
jq -r '[.name, .value // "never", .unit, if .met == false then "MISSED \(.goal)" else "" end] | @tsv' "$lines"
rm "$lines"
