# shellcheck shell=bash disable=SC2034,SC2154
description="An overlay network of Docker Swarm on UDP 4789, with a peer that is not a node"
source="https://github.com/tigera/docs/pull/2574"
kind="imitated"
packages=""
conflicts="ufw firewalld nftables oracle iptables-legacy"

network() {
  ip link add overlay type vxlan id 4096 dstport 4789 local "$gateway"
  ip address add 10.200.0.254/24 dev overlay
  ip link set overlay mtu 1450 up
}

services() {
  ip link add vx-001000 address "02:42:0a:c8:00:0$number" type vxlan id 4096 dstport 4789 remote "$gateway"
  ip address add "10.200.0.$number/24" dev vx-001000
  ip link set vx-001000 mtu 1450 up
}

verify() { serves outside 10.200.0.254; }

reload() {
  ip link delete vx-001000
  services
}
