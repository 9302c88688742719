#!/bin/bash
# shellcheck disable=SC2154,SC1090,SC1091
# Runs one of these functions, or any command, in a machine of boot.sh. Profiles use them too.
set -Eeuo pipefail
source /run/test-machine # so it cannot run on a real one
trap '[ -z "${FUNCNAME:-}" ] || echo "${BASH_SOURCE[0]##*/}:$LINENO: failed: $BASH_COMMAND" >&2' ERR
unset "${!DOCKER_@}" "${!DBUS_@}" "${!ORCHD_@}" {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY NOTIFY_SOCKET
export HOME=/var/root PATH=/usr/sbin:/usr/bin:$PATH LC_ALL=C ORCHD_CGROUP_ROOT=$cgroup
here=${0%/*} gateway=10.88.0.254 outside=198.51.100.1

# Calls a function in each of the profiles that has it.
hook() { # FUNCTION PROFILE...
  local profile
  for profile in "${@:2}"; do
    unset -f "$1"
    source "$here/Profiles/$profile.sh"
    if declare -F "$1" >/dev/null; then "$1"; fi
  done
}

# The router also stands in for the internet: a DNS server and a web server. It has no route to pods.
set_up_router() { # PROFILE...
  sysctl -qe net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=0
  ip address add $outside/32 dev lo
  echo outside >/run/www/index.html
  seq 300000 >/run/www/large
  busybox httpd -p 80 -h /run/www
  dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --listen-address=$outside \
    --host-record=www.outside.example,$outside --local=/#/
  hook network "$@"
}

set_up_host() { # PROFILE...
  # A new namespace inherits these from the real machine.
  sysctl -qe net.ipv4.ip_forward=0 net.ipv4.conf.{all,default,eth0}.rp_filter=0 net.bridge.bridge-nf-call-ip{,6}tables=0
  ip route add default via $gateway
  echo "nameserver $outside" >/etc/resolv.conf
  : >/etc/orchd.env
  set_address advertised "10.88.0.$number"
  set_address eth0 "10.88.0.$number"
  echo host >/run/www/index.html
  for port in 22 9999; do busybox httpd -p 0.0.0.0:$port -h /run/www; done # firewalls allow only the first
  dbus-daemon --config-file="$here/dbus.conf" --fork
  hook interfaces "$@"
  hook firewall "$@"
  hook services "$@"
}

verify_host() { # PROFILE...
  serves outside www.outside.example
  hook verify "$@"
}

verify_from_router() { # PROFILE...
  for number in 1 2; do
    serves host "$(address advertised):22"
    hook verify_remotely "$@"
  done
}

set_address() { echo "$2" >"$shared/$1.$number"; }
address() { cat "$shared/$1.$number"; }
serves() { [ "$(curl -sSf -m 3 "${@:2}")" = "$1" ]; } # TEXT CURL_ARGUMENT...

firewall_filters() {
  serves host "$(address eth0):22"
  if curl -s -m 0.3 "$(address eth0):9999"; then echo "the firewall lets port 9999 through" >&2 && false; fi
}

# On the router: a point-to-point link to each host, which carries only the addresses that are routed to it.
add_link() { # NAME MTU PREFIX_OF_A_SLASH_24
  local n options=(mtu "$2" address 02:00:00:00:00:01) # without ARP, a device sends to its own MAC address
  for n in 1 2; do
    ip link add "$1-$n" "${options[@]}" type veth peer name "$1" "${options[@]}" netns "/proc/1/fd/1$n"
    ip link set "$1-$n" arp off up
    nsenter "--net=/proc/1/fd/1$n" ip link set "$1" arp off up
    ip address add "$3.254" peer "$3.$n" dev "$1-$n"
    sysctl -q "net.ipv4.conf.$1-$n.rp_filter=1"
  done
}

await() { # COMMAND...
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    if ((SECONDS > deadline)); then "$@"; fi
    sleep 0.2
  done
}

start() { # SERVICE COMMAND...
  "${@:2}" </dev/null >>"/var/log/services/$1" 2>&1 &
  echo $! >"/run/services/$1"
}

has_exited() { [ -e "/run/services/$1" ] && [ ! -e "/proc/$(<"/run/services/$1")" ]; } # SERVICE

stop() { # SERVICE
  kill "$(<"/run/services/$1")"
  await has_exited "$1"
  rm "/run/services/$1"
}

orchd() {
  source /etc/orchd.env
  exec "$orchd" "$@"
}

# One self-contained line for each setting. Link-local addresses are left out, because they appear with a delay.
snapshot() {
  {
    ip -o link | sed -E 's/^[0-9]+:/link/; s/@if[0-9]+| state \w+| link-netnsid [0-9]+|NO-CARRIER,|,LOWER_UP//g; /docker0/s/link\/ether.*//'
    ip -o address | sed -E 's/^[0-9]+:/address/'
    for family in -4 -6; do
      ip -o $family route show table all | sed 's/^/route /; s/ linkdown//'
      ip $family rule | sed "s/^/rule $family /"
    done
    ip neighbour show nud permanent
    nft --stateless list ruleset 2> >(grep -v '^# Warning' >&2) |
      awk '/^table/ { table = $2 " " $3; chain = "" } /^\t[a-z]/ { chain = $2 } /[a-z0-9]/ { $1 = $1; print "nft", table, chain ":", $0 }'
    for program in ip{,6}tables-legacy; do
      "$program-save" | awk -v program="$program" '/^\*/ { table = $0 } /^[-:]/ { sub(/ \[.*\]$/, ""); print program, table, $0 }'
    done
    sysctl -a -r '^net\.(ipv[46]|bridge|netfilter)\.' | grep -vE 'conntrack_count|fastopen_key|nf_log\.'
    sed 's/^/resolv.conf /' /etc/resolv.conf
  } | sed -E '/^(address|route) .* ?(fe80|ff00)::/d; /veth[0-9a-f]{7}\b/d' | # Docker recreates its veth on a restart
    grep -vE '^nft inet firewalld \w+_trusted\w*:' # it keeps a zone's chains after the last rule that leads there
}

dump() {
  set +e
  ip -d address
  ip route show table all
  ip rule
  ss -lntup
  nft list ruleset
  iptables-legacy-save -c
  find /etc/resolv.conf /var/log/services ! -type d -exec tail -v -n 300 {} +
} 2>&1

"$@"
