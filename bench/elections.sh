#!/usr/bin/env bash
# How long nothing can be written when the leader is lost, beside etcd; writes artifacts/bench/elections.json.
set -euo pipefail
cd "$(dirname "$0")/.."
dotnet build bench/Store -c Release -v quiet -nologo
exec unshare --net sh -c 'ip link set lo up && exec dotnet exec "$@"' sh bench/Store/bin/Release/net10.0/Orchestrator.Store.dll \
  elections "${ORCH_PROGRAMS:-$PWD/artifacts/bin}/orchd" "$PWD/artifacts/bench/elections.json" "${ROUNDS:-20}"
