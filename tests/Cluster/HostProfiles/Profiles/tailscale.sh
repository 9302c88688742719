# shellcheck shell=bash disable=SC2034,SC2154
description="Nodes that meet over Tailscale: MTU 1280, routes in table 52, and its chains"
source="https://github.com/tailscale/tailscale/issues/3575"
kind="imitated"
packages=""
# A reload of firewalld or nftables deletes its chains.
conflicts="firewalld hetzner nftables full-tunnel-vpn"

network() { add_link tailscale0 1280 100.64.0; }

interfaces() {
  set_address advertised "100.64.0.$number"
  ip address add "100.64.0.$number/32" dev tailscale0
  for peer in $((3 - number)) 254; do ip route add "100.64.0.$peer" dev tailscale0 table 52; done
  ip rule add priority 5210 fwmark 0x80000/0xff0000 lookup main
  ip rule add priority 5230 fwmark 0x80000/0xff0000 lookup default
  ip rule add priority 5250 fwmark 0x80000/0xff0000 unreachable
  ip rule add priority 5270 lookup 52
}

services() {
  iptables-restore --noflush <<RULES
*filter
:ts-input -
:ts-forward -
-I INPUT -j ts-input
-I FORWARD -j ts-forward
-A ts-input -s 100.64.0.$number -i lo -j ACCEPT
-A ts-input -s 100.64.0.0/10 ! -i tailscale0 -j DROP
-A ts-input -i tailscale0 -j ACCEPT
-A ts-forward -i tailscale0 -j MARK --set-xmark 0x40000/0xff0000
-A ts-forward -m mark --mark 0x40000/0xff0000 -j ACCEPT
-A ts-forward -s 100.64.0.0/10 -o tailscale0 -j DROP
-A ts-forward -o tailscale0 -j ACCEPT
COMMIT
*nat
:ts-postrouting -
-I POSTROUTING -j ts-postrouting
-A ts-postrouting -m mark --mark 0x40000/0xff0000 -j MASQUERADE
COMMIT
RULES
}

verify() {
  serves outside 100.64.0.254
  iptables -C INPUT -j ts-input
}
