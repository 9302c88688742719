#!/bin/sh
# Small packages with the real maintainer scripts, whose programs start those of the build.
# usage: packages.sh DIRECTORY PROGRAMS VERSION [LINE THAT orchd RUNS FIRST]
set -eu
deploy=$(dirname "$0")/../../../deploy
architecture=$(dpkg --print-architecture)
mkdir "$1"
cd "$1"
for name in orch orchd orun; do
  mkdir -p $name/DEBIAN $name/usr/bin
  printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: test\nDescription: test\n' $name "$3" "$architecture" >$name/DEBIAN/control
  {
    echo '#!/bin/sh'
    export -p | grep '^export DOTNET_' || true
    [ $name != orchd ] || echo "${4:-}"
    echo "exec '$2/$name' \"\$@\""
  } | install /dev/stdin $name/usr/bin/$name
  if [ $name = orchd ]; then
    install -D $name/usr/bin/orchd $name/usr/lib/orchd/orchd
    install -t $name/DEBIAN "$deploy"/debian/p*
    cp "$deploy/debian/conffiles" $name/DEBIAN/
    install -Dm600 "$deploy/config.yaml" $name/etc/orchd/config.yaml
    install -Dm644 "$deploy/debian/needrestart.conf" $name/etc/needrestart/conf.d/orchd.conf
  fi
  dpkg-deb --root-owner-group -z1 --build $name "${name}_$3_$architecture.deb"
done
sha256sum -- *.deb >SHA256SUMS
