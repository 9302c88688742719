#!/usr/bin/env bash
# Builds the web UI into artifacts/dashboard if its sources have changed. The build of orch runs this.
# `check` also type-checks and lints it, and `packages` also fetches the npm packages that tests use.
# With --no-install it exits with 3 where it would have to unpack Node.js.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ "${1:-}" = --no-install ] && ! type npm node flock >/dev/null 2>&1; then exit 3; fi
source eng/install.sh
source eng/sources.sh
need_node
web=src/Features/Dashboard/Web
mkdir -p artifacts
exec 9>artifacts/dashboard.lock # several builds may run at once
flock 9

install_packages() {
  local stamp=$web/node_modules/.installed wanted
  wanted=$(cat $web/package.json $web/package-lock.json | sha256sum)
  [ "$(cat "$stamp" 2>/dev/null)" != "$wanted" ] || return 0
  (cd $web && npm ci --include=dev --loglevel=error)
  echo "$wanted" >"$stamp"
}

wanted=$(dashboard_sources)
if [ ! -e artifacts/dashboard/index.html ] || [ "$(cat artifacts/dashboard.sources 2>/dev/null)" != "$wanted" ]; then
  rm -f artifacts/dashboard.sources
  install_packages
  (cd $web && node build.mjs "$OLDPWD/artifacts/dashboard")
  echo "$wanted" >artifacts/dashboard.sources
fi
case ${1:-} in check | packages) install_packages ;; esac
[ "${1:-}" != check ] || (cd $web && npm run --silent check)
