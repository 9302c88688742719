#!/usr/bin/env bash
# Runs the programs on other systems than the one that built them. Needs root.
# usage: tests/Systems/run.sh [--no-build] [wine] [debian13]
set -euo pipefail
cd "$(dirname "$0")/../.."
source eng/install.sh
build=true
if [ "${1:-}" = --no-build ]; then build=false && shift; fi
[ $# -gt 0 ] || set -- wine debian13

# No route leads out, and no process or mount outlives the script.
isolated() { unshare --net --pid --mount-proc --kill-child "$@"; }

[[ " $* " != *" wine "* ]] || need wine64 wine openssl jq tmux busybox-static curl unzip iproute2 nftables
[[ " $* " != *" debian13 "* ]] || need mmdebstrap

work=$(mktemp -d /tmp/orch-systems.XXXX)
export ORCHD_CGROUP_ROOT=/${work##*/}
clean_up() {
  rm -rf --one-file-system "$work"
  find /sys/fs/cgroup -depth -type d -path "*$ORCHD_CGROUP_ROOT*" -delete
}
trap clean_up EXIT

for part in "$@"; do
  case $part in
    wine)
      if $build; then
        ./build.sh
        eng/clients.sh win-x64
      fi
      isolated tests/Systems/wine.sh "$work"
      ;;
    debian13)
      if $build; then ./build.sh package; fi
      # The dependencies are only downloaded, so that the packages have to ask for them.
      if [ ! -e artifacts/debian13.tar ]; then
        mmdebstrap --variant=apt --format=tar --include=busybox-static --skip=cleanup/apt \
          --customize-hook='apt-get -o Dir="$1" -o Dir::State::status="$1/var/lib/dpkg/status" install -qqy --download-only --no-install-recommends nftables ca-certificates tzdata' \
          trixie artifacts/debian13.new "$(debian_mirror)"
        mv artifacts/debian13.new artifacts/debian13.tar
      fi
      isolated tests/Systems/debian13.sh "$work"
      ;;
    *) echo "usage: tests/Systems/run.sh [--no-build] [wine] [debian13]" >&2 && exit 2 ;;
  esac
done
