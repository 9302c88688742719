#!/usr/bin/env bash
# Records the fixtures of tests/Compatibility from the programs of a release: see "Released versions" in docs/design/store.md.
# The clusters run in network namespaces without a route out. All keys in the fixtures are throwaway test keys.
set -euo pipefail
[ $# = 2 ] || { echo "usage: eng/release-fixtures.sh RELEASE ITS_ARTIFACTS_BIN_MINIMAL" >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "recording runs containers: run it as root" >&2; exit 1; }
release=$1
bin=$(realpath "$2")
cd "$(dirname "$0")/.."

source eng/install.sh
need iproute2 nftables jq nodejs openssl curl busybox-static restic btrfs-progs e2fsprogs wireguard-tools wireguard-go
need_test_programs

inputs=tests/Compatibility/Recording
target=tests/Compatibility/Releases/$release
[ ! -e "$target" ] || { echo "$target exists; a recorded release does not change" >&2; exit 1; }

source tests/Compatibility/Recording/cluster.sh
source tests/Compatibility/Recording/interfaces.sh
source tests/Compatibility/Recording/machine.sh
source tests/Compatibility/Recording/features.sh
source tests/Compatibility/Recording/applications.sh
[ ! -e "$work" ] || { echo "$work exists; is another recording running?" >&2; exit 1; }

dotnet build tests/Compatibility -c Release -v quiet -nologo
out=$(mktemp -d) # becomes the release's folder
trap 'clean_up; rm -rf "$out"' EXIT
trap 'exit 130' INT TERM

set_up
record_definitions
record_machine
clean_up

set_up
record_features
clean_up

set_up
record_applications

mkdir "$target"
cp "$out"/* "$target"
du -h "$target"/*
