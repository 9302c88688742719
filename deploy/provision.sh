#!/bin/sh
# Makes this machine part of a cluster: installs the packages, writes orchd's configuration, starts its unit. Run again it changes only what differs.
# usage: provision.sh --packages DIR --name NAME --address ADDRESS (--server | --agent | --ingress) [--with-agent] [--with-ingress] [--join HOST --token TOKEN] [--set OPTION=VALUE]...
#        provision.sh [--packages DIR] --config FILE (--server | --agent | --ingress) [--no-restart]
#        provision.sh --packages DIR --install-only
# --token-file FILE, or - for standard input, keeps the token out of the process list.
set -eu

packages='' name='' address='' part='' join='' token='' with='' more='' config='' install_only=no restart=yes
while [ $# -gt 0 ]; do
  case $1 in
    --packages) packages=$2 && shift ;;
    --name) name=$2 && shift ;;
    --address) address=$2 && shift ;;
    --join) join=$2 && shift ;;
    --token) token=$2 && shift ;;
    --token-file) token=$(cat -- "$2"); shift ;;
    --config) config=$2 && shift ;;
    --install-only) install_only=yes ;;
    --no-restart) restart=no ;;
    --server | --agent | --ingress) part=${1#--} ;;
    --set)
      more="$more${2%%=*}: ${2#*=}
"
      shift
      ;;
    --with-agent) with="$with agent" ;;
    --with-ingress) with="$with ingress" ;;
    *) echo "provision.sh: $1 is unknown" >&2 && exit 2 ;;
  esac
  shift
done
if [ $install_only = yes ]; then
  needed=$packages
elif [ -n "$config" ]; then
  needed=$part
  [ -z "$name$address$join$with$more" ] || { echo "provision.sh: with --config, put the other settings into that file" >&2 && exit 2; }
else
  needed=${packages:+${name:+${address:+$part}}}
fi
if [ -z "$needed" ]; then
  echo "provision.sh: --packages, --name, --address and one of --server, --agent, --ingress are needed" >&2
  exit 2
fi

# The directory may hold the packages of several architectures.
set --
if [ -n "$packages" ]; then
  architecture=$(dpkg --print-architecture)
  for package in "$(realpath "$packages")"/*.deb; do
    built_for=$(dpkg-deb -f "$package" Architecture)
    case $built_for in "$architecture" | all) set -- "$@" "$package" ;; esac
  done
  [ $# -gt 0 ] || { echo "provision.sh: $packages has no packages for $architecture" >&2 && exit 1; }
fi

installed() {
  for package in "$@"; do
    have=$(dpkg-query -W -f '${db:Status-Status} ${Version}' "$(dpkg-deb -f "$package" Package)" 2>/dev/null || true)
    [ "$have" = "installed $(dpkg-deb -f "$package" Version)" ] || return 1
  done
}
if [ -n "$packages" ] && ! installed "$@"; then
  export DEBIAN_FRONTEND=noninteractive
  # The configuration is written below: nobody is to be asked whose it should be.
  if ! dpkg --force-confold -i "$@"; then
    # orchd did not restart, which apt can't fix.
    [ "$(dpkg-query -W -f '${db:Status-Status}' orchd)" != half-configured ] || exit 1
    # Dependencies are missing, or dpkg is locked. apt must not resolve that by removing orchd, which stops the pods.
    apt-get update -qq
    apt-get install -y -qq -f --no-remove --allow-downgrades -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@"
  fi
fi
[ $install_only = no ] || exit 0

mkdir -p /etc/orchd
fresh=/etc/orchd/config.yaml.new
(
  umask 077
  if [ -n "$config" ]; then
    cat "$config"
  else
    echo "name: $name"
    echo "advertise: $address"
    printf %s "$more"
    for other in $with; do echo "$other: true"; done
    if [ -n "$join" ]; then
      echo "join: $join"
      echo "token-file: /etc/orchd/token"
    fi
  fi >$fresh
  # Only for the first start; it is nothing once it was used or has run out.
  if [ -n "$token" ]; then echo "$token" >/etc/orchd/token; fi
)
orchd config check --config $fresh
# A file, so that the run after an interrupted one still restarts.
needs_restart=/run/orchd-needs-restart
if ! cmp -s $fresh /etc/orchd/config.yaml; then
  [ $restart = no ] || touch $needs_restart
  sync $fresh
  mv $fresh "$(realpath /etc/orchd/config.yaml)"
fi
rm -f $fresh

unit=orchd-$part.service
systemctl enable -q "$unit"
verb=start
[ ! -e $needs_restart ] || verb=restart
if ! systemctl $verb "$unit"; then
  # The unit is started again by itself: the servers may only be slow to answer.
  tries=30
  until systemctl -q is-active "$unit"; do
    tries=$((tries - 1))
    [ $tries -gt 0 ] || exit 1
    sleep 2
  done
fi
rm -f $needs_restart
echo "${name:-orchd} is up as $part"
