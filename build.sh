#!/usr/bin/env bash
# Builds orch, orchd, orchd-node, orchd-proxy and orun into artifacts/bin; `./build.sh package` makes packages of them.
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'USAGE'
usage: ./build.sh [--force]   builds what has changed since the last time, or everything
       ./build.sh PROGRAM     only orch, orchd, orchd-node, orchd-proxy or orun
       ./build.sh package     Debian packages and an archive with an install script, in artifacts/packages
       ./build.sh release     those for both architectures, and orch for macOS and Windows, with checksums, SBOM and notices
  --arch amd64|arm64          for that architecture; the programs of a cross build go into artifacts/bin-ARCH
USAGE
}

if [ "$*" = release ]; then exec eng/release.sh; fi
force=no only="" package=no target=$(uname -m)
while [ $# -gt 0 ]; do
  case $1 in
    --force) force=yes ;;
    --arch) target=${2:?--arch needs amd64 or arm64} && shift ;;
    --arch=*) target=${1#*=} ;;
    orch | orchd | orchd-node | orchd-proxy | orun) only=$1 ;;
    package) package=yes ;;
    -h | --help) usage && exit 0 ;;
    *) usage >&2 && exit 2 ;;
  esac
  shift
done
[[ $package = no || -z $only ]] || { echo "packages are made of all programs; leave out $only" >&2 && exit 2; }

source eng/install.sh
source eng/sources.sh
source eng/architecture.sh
use_architecture "$target"
need_dotnet
need_toolchain
[[ -n $only && $only != orch ]] || need_node

out=$bin
mkdir -p "$out"

stamp_program() { [[ $1 = *-proxy ]] || stamp_commit "$1"; } # the proxy reports no version

build() { # PROGRAM PROJECT
  local program=$1 project=$2 stamp built
  [[ -z $only || $only = "$program" ]] || return 0
  stamp=$(project_sources "src/$project")
  [ "$program" != orch ] || stamp+=-$(dashboard_sources)
  if [ "$force" = no ] && [ -e "$out/$program" ] && [ "$(cat "$out/.$program.sources" 2>/dev/null)" = "$stamp" ]; then
    stamp_program "$out/$program"
    return 0
  fi
  echo "building $program"
  rm -f "$out/.$program.sources" "$out/$program"
  [ "$program" != orch ] || eng/dashboard.sh # the project runs it too, but would hide what it installs
  [ "$force" = no ] || rm -rf "$cache/published/$program-$stamp-$rid"
  built=$(published "$program-$stamp" "src/$project" -p:RestoreLockedMode=true "${toolchain[@]}")
  # Its libraries must be of one build: the runtime would load an older one that trimming has since removed.
  [ "$program" != orchd-proxy ] || rm -f "$out"/*.dll
  cp -R --remove-destination "$built/." "$out"
  stamp_program "$out/$program"
  echo "$stamp" >"$out/.$program.sources"
}

build orun Runtime
build orch Cli
build orchd Daemon
build orchd-node NodeDaemon
build orchd-proxy ProxyDaemon
if [ $package = yes ]; then exec eng/package.sh "$arch"; fi
[ -n "$only" ] || echo "orch, orchd, orchd-node, orchd-proxy and orun are in $out"
