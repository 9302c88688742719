#!/usr/bin/env bash
# Wraps built programs and this machine's .NET runtime in packages, with the real units and maintainer scripts. Compiles nothing.
# usage: deploy/qemu/packages.sh PROGRAMS NEW_DIRECTORY
set -euo pipefail
programs=$(realpath "$1") deploy=$(realpath "$(dirname "$0")/..") dotnet=$(dirname "$(realpath "$(type -P dotnet)")")
version=$("$programs/orch" --version)
mkdir "$2"
cd "$2"
mkdir -p {orch,orun,orchd}/{DEBIAN,usr/bin} orchd/usr/{lib,share/dotnet}
cp -RL "$programs" orchd/usr/lib/orchd
cp -RL "$dotnet"/{host,shared} orchd/usr/share/dotnet/
for name in orch orchd orun; do ln -s ../lib/orchd/$name $name/usr/bin/; done
install -Dm644 -t orchd/usr/lib/systemd/system "$deploy"/systemd/*.service
install -Dm600 "$deploy/config.yaml" orchd/etc/orchd/config.yaml
install -t orchd/DEBIAN "$deploy"/debian/{postinst,prerm,postrm}
echo /etc/orchd/config.yaml >orchd/DEBIAN/conffiles
for name in orch orchd orun; do
  printf 'Package: %s\nVersion: %s\nArchitecture: amd64\nMaintainer: test\nDescription: test\n' $name "$version" >$name/DEBIAN/control
  dpkg-deb --root-owner-group -Zzstd -z1 --build $name "${name}_${version%%+*}_amd64.deb" >/dev/null
  rm -r $name
done
sha256sum -- *.deb >SHA256SUMS
