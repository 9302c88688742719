#!/bin/sh
# Installs orch, orchd and orun from the unpacked archive, on any Linux with systemd and glibc: to /usr/local, or below the directory in PREFIX.
# usage: ./install.sh [--uninstall]
set -eu
cd "$(dirname "$0")"
prefix=${PREFIX:-/usr/local}
units=${UNITS:-/etc/systemd/system}
networkd=/etc/systemd/networkd.conf.d/10-orchd.conf
needrestart=/etc/needrestart/conf.d/orchd.conf
PATH=$PATH:/usr/sbin:/sbin
umask 022

fail() {
  echo "install.sh: $1; nothing was installed" >&2
  exit 1
}

# Collects the packages that the programs can't work without, by the names of both families.
for_apt='' for_dnf=''
lacks() { # APT DNF
  for_apt="$for_apt $1" for_dnf="$for_dnf $2"
}

install_command() {
  if command -v apt-get >/dev/null; then
    echo "apt-get install$for_apt"
  elif command -v dnf >/dev/null; then
    echo "dnf install$for_dnf"
  else
    echo "your distribution's equivalent of apt-get install$for_apt"
  fi
}

check_machine() {
  # e_machine of the ELF header.
  case $(($(od -An -tu1 -j18 -N1 bin/orun))) in
    62) machine=x86_64 ;;
    183) machine=aarch64 ;;
    *) fail "bin/orun is damaged" ;;
  esac
  [ "$machine" = "$(uname -m)" ] || fail "this archive is for $machine, and this machine is $(uname -m)"
  output=$(bin/orch --version 2>&1) || fail "orch does not start, and needs glibc 2.34 or later: $output"
  libraries=$(ldconfig -p)
  case $libraries in *libssl.so.*) ;; *) lacks libssl3 openssl-libs ;; esac
  case $libraries in *libstdc++.so.6*) ;; *) lacks libstdc++6 libstdc++ ;; esac
  [ -z "$for_apt" ] || fail "libraries are missing: run $(install_command)"
}

reload() {
  if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
}

if [ "$(id -u)" != 0 ]; then
  echo "install.sh: needs root" >&2
  exit 1
fi

case ${1:-} in
  "") ;;
  --uninstall)
    if [ -d /run/systemd/system ]; then
      systemctl --no-reload disable --now orchd-server.service orchd-agent.service orchd-ingress.service 2>/dev/null || true
    fi
    if [ -x "$prefix/bin/orchd" ]; then "$prefix/bin/orchd" reset --keep-data; fi
    rm -rf "$prefix/lib/orchd" "$networkd" "$needrestart"
    rm -f "$prefix/bin/orch" "$prefix/bin/orchd" "$prefix/bin/orun" "$units/orchd-server.service" "$units/orchd-agent.service" "$units/orchd-ingress.service"
    reload
    echo "removed; the data in /var/lib/orchd and the configuration in /etc/orchd are still there"
    exit 0
    ;;
  *)
    echo "usage: ./install.sh [--uninstall]" >&2
    exit 2
    ;;
esac

check_machine
ORCHD_PREFIX=$prefix sh preinst
mkdir -p "$prefix/bin" "$prefix/lib" "$units" /etc/orchd
rm -rf "$prefix/lib/orchd.new"
cp -R lib/orchd "$prefix/lib/orchd.new"
# Nobody sees half of it: the program that runs keeps the files it has open.
rm -rf "$prefix/lib/orchd.old"
if [ -d "$prefix/lib/orchd" ]; then mv "$prefix/lib/orchd" "$prefix/lib/orchd.old"; fi
mv "$prefix/lib/orchd.new" "$prefix/lib/orchd"
rm -rf "$prefix/lib/orchd.old"
for program in orch orun; do
  cp "bin/$program" "$prefix/bin/$program.new"
  mv "$prefix/bin/$program.new" "$prefix/bin/$program"
done
ln -sfn ../lib/orchd/orchd "$prefix/bin/orchd"
ln -sfn ../../bin/orun "$prefix/lib/orchd/orun"
for unit in systemd/*.service; do
  sed "s|/usr/bin/orchd|$prefix/bin/orchd|" "$unit" >"$units/$(basename "$unit")"
done
if [ ! -e /etc/orchd/config.yaml ]; then install -m600 config.yaml /etc/orchd/config.yaml; fi
mkdir -p "$(dirname "$networkd")"
printf '%s\n' "# Or a restart of systemd-networkd removes the routes to other nodes' pods." '[Network]' \
  ManageForeignRoutes=no ManageForeignRoutingPolicyRules=no >"$networkd"
mkdir -p "$(dirname "$needrestart")"
printf '%s\n' '# An unattended restart of orchd can fence pods. It replaces its edge process by itself after a library update.' \
  "\$nrconf{override_rc}{qr(^orchd-)} = 0;" >"$needrestart"
# Under SELinux, systemd gives a service its own domain only if the program is labelled as one; below lib it is not.
if [ -e /sys/fs/selinux/enforce ]; then
  chcon -t bin_t "$prefix/lib/orchd/orchd" "$prefix/lib/orchd/orchd-node" "$prefix/lib/orchd/orchd-proxy" || echo "label orchd as bin_t, or SELinux may keep it from starting" >&2
fi
reload
if [ -d /run/systemd/system ]; then
  systemctl try-restart orchd-server.service orchd-agent.service orchd-ingress.service
fi
command -v nft >/dev/null || lacks nftables nftables
[ -z "$for_apt" ] || echo "services and the pod network need nftables: run $(install_command)" >&2
command -v systemctl >/dev/null || echo "there is no systemd: have your init system start orchd, and never signal its children" >&2
echo "installed below $prefix; write /etc/orchd/config.yaml, run $prefix/bin/orchd check, then: systemctl enable --now orchd-server (or orchd-agent, orchd-ingress)"
