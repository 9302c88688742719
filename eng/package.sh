#!/usr/bin/env bash
# Makes the Debian packages and the archive in artifacts/packages. ./build.sh package calls it, with everything built.
set -euo pipefail
cd "$(dirname "$0")/.."
source eng/install.sh
source eng/sources.sh
source eng/architecture.sh
use_architecture "${1:-$(uname -m)}"
need dpkg-dev help2man xz-utils
# The programs print their own version, manual pages and completions.
emulator=()
if $cross; then
  need qemu-user "libstdc++6-$arch-cross"
  emulator=("qemu-$machine" -L "/usr/$machine-linux-gnu")
fi

out=artifacts/packages
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)
# apt orders the builds of one version by the commit's time.
package_version=$("${emulator[@]}" "$bin/orch" --version)
[ -z "$(commit)" ] || package_version=${package_version/+/+$(TZ=UTC git log -1 --format=%cd --date=format-local:%Y%m%d%H%M%S).}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$out"
# The other architecture's files stay if they are of this version: a mixed cluster is installed from one directory.
for file in "$out"/*.deb; do
  [ ! -e "$file" ] || [ "$(dpkg-deb -f "$file" Version)" = "$package_version" ] || rm -f "$out"/*
done

eng/notices.sh
cp -R "$(published "orchd-proxy-$(project_sources src/ProxyDaemon)" src/ProxyDaemon -p:RestoreLockedMode=true)" "$work/orchd"
install -m755 "$bin"/{orchd,orchd-node,libe_sqlite3.so} "$work/orchd/"
rm -f "$work"/orchd/*.pdb "$work/orchd/libcoreclrtraceptprovider.so" # the latter is for tracing with LTTng, which would have to be installed

man() { # PROGRAM SECTION WHAT ROOT
  mkdir -p "$4/usr/share/man/man$2"
  printf '#!/bin/bash\nexec %s "$@"\n' "$(printf '%q ' "${emulator[@]}" "$PWD/$bin/$1")" | install -D /dev/stdin "$work/run/$1"
  help2man --no-info --no-discard-stderr --section="$2" --name="$3" "$work/run/$1" | gzip -9n >"$4/usr/share/man/man$2/$1.$2.gz"
}

pack() { # NAME ROOT DEPENDS SUMMARY DETAILS [RECOMMENDS [SUGGESTS]]
  mkdir -p "$2/DEBIAN"
  install -Dm644 LICENSE "$2/usr/share/doc/$1/copyright"
  install -m644 artifacts/notices/* "$2/usr/share/doc/$1/"
  cat >"$2/DEBIAN/control" <<CONTROL
Package: $1
Version: $package_version
Architecture: $arch
Maintainer: ${DEBFULLNAME:-Orchestrator developers}${DEBEMAIL:+ <$DEBEMAIL>}
Section: admin
Priority: optional
Depends: $3${6:+
Recommends: $6}${7:+
Suggests: $7}
Installed-Size: $(du -sk --exclude=DEBIAN "$2" | cut -f1)
Description: $4
 $5
CONTROL
  find "$2" -type d -exec chmod 755 {} +
  (cd "$2" && find . -path ./DEBIAN -prune -o -type f -printf '%P\0' | xargs -0 md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zxz -z1 --build "$2" "$out/$1_${version}_$arch.deb" >/dev/null
}

root=$work/orch
install -Dm755 "$bin/orch" "$root/usr/bin/orch"
for shell in bash:usr/share/bash-completion/completions/orch zsh:usr/share/zsh/vendor-completions/_orch fish:usr/share/fish/vendor_completions.d/orch.fish; do
  mkdir -p "$root/$(dirname "${shell#*:}")"
  "${emulator[@]}" "$bin/orch" completion "${shell%%:*}" >"$root/${shell#*:}"
done
man orch 1 "work with a cluster of the orchestrator" "$root"
pack orch "$root" "libc6 (>= 2.34), libssl3 | libssl3t64" "container orchestrator: the command line" "Applies manifests, shows what runs and why, drains, plans, looks after the servers."

root=$work/orun
install -Dm755 "$bin/orun" "$root/usr/bin/orun"
man orun 8 "an OCI runtime" "$root"
install -Dm755 -t "$root/DEBIAN" deploy/debian/preinst # dpkg may unpack this package first
pack orun "$root" "libc6" "container orchestrator: the OCI runtime" "Runs containers by the OCI runtime specification, for the orchestrator, Docker, podman or containerd."

root=$work/daemon
mkdir -p "$root/usr/lib" "$root/usr/bin"
cp -R "$work/orchd" "$root/usr/lib/orchd"
ln -s ../lib/orchd/orchd "$root/usr/bin/orchd"
ln -s ../../bin/orun "$root/usr/lib/orchd/orun"
install -Dm644 -t "$root/usr/lib/systemd/system" deploy/systemd/*.service
install -Dm644 deploy/debian/networkd.conf "$root/usr/lib/systemd/networkd.conf.d/10-orchd.conf"
install -Dm644 deploy/debian/needrestart.conf "$root/etc/needrestart/conf.d/orchd.conf"
install -Dm600 deploy/config.yaml "$root/etc/orchd/config.yaml"
man orchd 8 "server, node agent and ingress of the orchestrator" "$root"
install -Dm755 -t "$root/DEBIAN" deploy/debian/preinst deploy/debian/postinst deploy/debian/prerm deploy/debian/postrm
install -Dm644 -t "$root/DEBIAN" deploy/debian/conffiles
pack orchd "$root" "libc6, libcrypt1, libgcc-s1, libstdc++6, libssl3 | libssl3t64, zlib1g, nftables, ca-certificates, tzdata, orun (= $package_version)" "container orchestrator: the daemon" "The control plane on Raft, the node agent and the ingress, as units of systemd." "btrfs-progs, restic, wireguard-tools" "lego, wireguard-go"

archive=orchestrator-$version-$rid
mkdir -p "$work/$archive/bin" "$work/$archive/lib"
cp "$bin/orch" "$bin/orun" "$work/$archive/bin/"
cp -R "$work/orchd" "$work/$archive/lib/orchd"
cp -R deploy/systemd deploy/config.yaml deploy/install.sh deploy/debian/preinst LICENSE artifacts/notices/* "$work/$archive/"
XZ_OPT='-1 -T0' tar -C "$work" --owner=0 --group=0 -cJf "$out/$archive.tar.xz" "$archive"
cp artifacts/notices/* "$out/"
write_checksums "$out"
echo "in $out:"
(cd "$out" && ls -1)
