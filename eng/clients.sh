#!/usr/bin/env bash
# Makes the archives of orch for Windows and macOS in artifacts/clients. They carry the .NET runtime, because the native
# compiler can't build for another operating system.
# usage: eng/clients.sh [win-x64] [osx-arm64]
set -euo pipefail
cd "$(dirname "$0")/.."
source eng/install.sh
source eng/sources.sh
[ $# -gt 0 ] || set -- win-x64 osx-arm64
for target in "$@"; do
  [[ $target =~ ^(win-x64|osx-arm64)$ ]] || { echo "usage: eng/clients.sh [win-x64] [osx-arm64]" >&2; exit 2; }
done
need_dotnet
need_node
need zip
eng/notices.sh

out=$PWD/artifacts/clients
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)
# Listing these systems in the lock file would make every restore download their runtimes. So the locked restore checks
# the packages, and orch alone is then restored again, with a lock file that is thrown away.
restore() { dotnet restore src/Cli --locked-mode -v quiet; }
restore
trap restore EXIT
for target in "$@"; do
  name=orch-$version-$target
  rm -rf "${out:?}/$name"{,.zip,.tar.gz}
  options=(-p:RuntimeIdentifier="$target" -p:PublishAot=false -p:SelfContained=true -v quiet)
  dotnet restore src/Cli --no-dependencies -p:RuntimeIdentifiers="$target" -p:NuGetLockFilePath=obj/clients.lock.json -p:RestoreLockedMode=false "${options[@]}"
  dotnet publish src/Cli -c Release --no-restore -nologo -o "$out/$name" "${options[@]}"
  rm -f "$out/$name"/*.pdb
  stamp_commit "$out/$name/Orchestrator.Contracts.dll"
  cp LICENSE artifacts/notices/* "$out/$name/"
  case $target in
    win-*) (cd "$out" && zip -qr "$name.zip" "$name") ;;
    *) tar -C "$out" --owner=0 --group=0 --mode=go+rX -czf "$out/$name.tar.gz" "$name" ;;
  esac
done
write_checksums "$out"
