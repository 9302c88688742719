#!/bin/sh
# What `orch cluster up`, `upgrade` and `reboot` run on a host, as root, in a private directory with their files.
# It is embedded in orch together with provision.sh.
set -eu
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C

fail() {
  echo "$1" >&2
  exit 1
}

# A step outlives an interrupted orch, and the next run must see its result.
lock() {
  exec 9>/run/orch-cluster.lock
  flock -w 600 9 || fail "another run of orch is still changing this host"
}

# Into a file, so that a lost connection can't kill dpkg with SIGPIPE.
logged() { # ROLE COMMAND...
  role=$1
  shift
  if "$@" >log 2>&1 9>&-; then return; fi
  tail -n 10 log >&2
  [ -z "$role" ] || journalctl -q --no-pager -o cat -n 10 -u "orchd-$role" >&2
  exit 1
}

# Prints NAME=VALUE lines.
facts() { # DATA-DIRECTORY PORT
  [ -d /run/systemd/system ] || fail "the host does not run systemd"
  echo "hostname=$(uname -n)"
  echo "boot-id=$(cat /proc/sys/kernel/random/boot_id)"
  echo "ssh-address=$SSH_ADDRESS"
  echo "addresses=$(hostname -I)"
  echo "program=$(command -v orchd)"
  if command -v dpkg >/dev/null; then
    echo "architecture=$(dpkg --print-architecture)"
    # 1 means that one is not installed.
    dpkg-query -W -f 'package=${Package} ${db:Status-Status} ${Version}\n' orch orchd orun || [ $? = 1 ]
  fi
  if [ -e /etc/orchd/config.yaml ]; then
    config=$(base64 -w0 /etc/orchd/config.yaml)
    echo "config=$config"
  fi
  [ ! -e /run/orchd-needs-restart ] || echo needs-restart
  for role in server agent ingress; do
    if systemctl -q is-enabled "orchd-$role.service"; then echo "enabled=$role"; fi
    if systemctl -q is-active "orchd-$role.service"; then echo "active=$role"; fi
  done
  [ ! -d "$1/store" ] || echo "store=$(find "$1/store" -type f -print -quit)"
  [ -e "$1/pki/node.pem" ] || return 0
  echo member
  sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/s/^/certificate=/p' "$1/pki/node.pem" # not its key
  sed 's/^/roots=/' "$1/pki/ca.pem"
  echo
  case $2 in '' | *[!0-9]*) fail "invalid port $2" ;; esac
  # With bash, since a minimal Debian has no curl.
  timeout 20 bash -c 'for path in readyz healthz; do
    exec 3<>"/dev/tcp/127.0.0.1/$0" || exit
    printf "GET /%s HTTP/1.0\r\nHost: 127.0.0.1:%s\r\n\r\n" "$path" "$0" >&3
    mapfile -t lines <&3
    [[ ${lines[0]} = *" 200 "* ]] || echo "unhealthy=/$path: ${lines[-1]}"
  done' $(($2 + 3)) || echo "unhealthy=its health port does not respond"
}

check() { # ROLE OWN-OPTIONS [ROLE-TO-TEST]...
  orchd config check --config desired.yaml >/dev/null
  [ -z "$2" ] || orchd "$1" --help >help
  for option in $2; do
    grep -q -E -- "^ +(-., )?--${option}[ ,]" help || fail "the option $option has no effect on the role $1"
  done
  # orchd only recommends it, which dpkg ignores.
  if grep -q -E '^pod-encryption: *.?wireguard' desired.yaml && ! command -v wg >/dev/null && command -v apt-get >/dev/null; then
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-remove --no-install-recommends -o DPkg::Lock::Timeout=300 wireguard-tools </dev/null
  fi
  shift 2
  [ $# = 0 ] || orchd check "$@" --config desired.yaml
}

check_earlier_version() {
  dpkg-deb -x orchd_*.deb earlier
  earlier/usr/lib/orchd/orchd --help >help
  grep -q stop-edge help || fail "release 0.1 has to be put back by hand; see docs/upgrading.md"
  earlier/usr/lib/orchd/orchd config check >/dev/null
}

command=$1
shift
case $command in
  facts)
    lock
    facts "$@"
    ;;
  describe) for package in "$@"; do dpkg-deb -W --showformat '${Package} ${Version} ${Architecture}\n' "./$package"; done ;;
  credentials) cat "$1/admin.json" ;;
  check) check "$@" ;;
  install | rollback) # ROLE, of a member
    lock
    sha256sum --quiet -c SHA256SUMS >&2
    [ "$command" = install ] || check_earlier_version
    logged "$1" sh provision.sh --packages . --install-only
    [ -z "$1" ] || logged "$1" systemctl start "orchd-$1.service"
    orchd --version
    ;;
  configure) # ROLE OPTION...
    lock
    role=$1
    shift
    logged "$role" sh provision.sh "--$role" --config desired.yaml "$@"
    ;;
  reboot) systemctl reboot ;;
  *) fail "unknown command $command" ;;
esac
