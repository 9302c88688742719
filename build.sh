#!/usr/bin/env bash
# Builds orch, orchd, orchd-node and orun into artifacts/bin; `./build.sh package` makes packages of them.
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'USAGE'
usage: ./build.sh [--force]   builds what has changed since the last time, or everything
       ./build.sh PROGRAM     only orch, orchd, orchd-node or orun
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
    orch | orchd | orchd-node | orun) only=$1 ;;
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

build() { # PROGRAM PROJECT
  local program=$1 project=$2 stamp built stamped=$out/$1
  [ "$program" != orchd ] || stamped=$out/Orchestrator.Contracts.dll
  [[ -z $only || $only = "$program" ]] || return 0
  stamp=$(project_sources "src/$project")
  [ "$program" != orch ] || stamp+=-$(dashboard_sources)
  if [ "$force" = no ] && [ -e "$out/$program" ] && [ "$(cat "$out/.$program.sources" 2>/dev/null)" = "$stamp" ]; then
    stamp_commit "$stamped"
    return 0
  fi
  echo "building $program"
  rm -f "$out/.$program.sources" "$stamped"
  [ "$program" != orch ] || eng/dashboard.sh # the project runs it too, but would hide what it installs
  [ "$force" = no ] || rm -rf "$cache/published/$program"{,-self-contained}"-$stamp-$rid"
  if [ "$program" = orchd ] && $cross; then
    built=$(self_contained_orchd)
  else
    built=$(published "$program-$stamp" "src/$project" -p:RestoreLockedMode=true "${toolchain[@]}")
  fi
  cp -R --remove-destination "$built/." "$out"
  stamp_commit "$stamped"
  echo "$stamp" >"$out/.$program.sources"
}

build orun Runtime
build orch Cli
build orchd Daemon
build orchd-node NodeDaemon
if [ $package = yes ]; then exec eng/package.sh "$arch"; fi
[ -n "$only" ] || echo "orch, orchd, orchd-node and orun are in $out"
