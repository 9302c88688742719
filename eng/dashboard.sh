#!/usr/bin/env bash
# Builds the web UI into artifacts/dashboard if its sources have changed. The build of orch runs this.
# `eng/dashboard.sh check` also type-checks and lints it.
set -euo pipefail
cd "$(dirname "$0")/.."
source eng/install.sh
source eng/sources.sh
mkdir -p artifacts
exec 9>artifacts/dashboard.lock # several builds may run at once
flock 9

install_packages() {
  local stamp=dashboard/node_modules/.installed wanted
  need_node
  wanted=$(cat dashboard/package.json dashboard/package-lock.json | sha256sum)
  [ "$(cat "$stamp" 2>/dev/null)" != "$wanted" ] || return 0
  (cd dashboard && npm ci --include=dev --loglevel=error)
  echo "$wanted" >"$stamp"
}

wanted=$(dashboard_sources)
if [ ! -e artifacts/dashboard/index.html ] || [ "$(cat artifacts/dashboard.sources 2>/dev/null)" != "$wanted" ]; then
  rm -f artifacts/dashboard.sources
  install_packages
  (cd dashboard && node build.mjs ../artifacts/dashboard)
  echo "$wanted" >artifacts/dashboard.sources
fi
if [ "${1:-}" = check ]; then
  install_packages
  (cd dashboard && npm run --silent check)
fi
