# shellcheck shell=bash disable=SC2034,SC2154
description="Hetzner Cloud: a public interface, and a routed private one with a /32 and MTU 1450"
source="https://docs.hetzner.com/cloud/networks/server-configuration/"
kind="imitated"
packages=""
conflicts="no-default-route nm-cloud-setup full-tunnel-vpn"

network() {
  add_link enp7s0 1450 10.0.0
  ip route add 203.0.113.0/24 dev lan
}

interfaces() {
  set_address eth0 "203.0.113.$number"
  ip -4 address flush dev eth0
  ip address add "203.0.113.$number/32" dev eth0
  ip route add "$gateway" dev eth0
  ip route add default via "$gateway"

  set_address advertised "10.0.0.$number"
  ip address add "10.0.0.$number/32" dev enp7s0
  ip route add 10.0.0.254 dev enp7s0
  ip route add 10.0.0.0/16 via 10.0.0.254
}

verify_remotely() { serves host "$(address eth0):22"; }
