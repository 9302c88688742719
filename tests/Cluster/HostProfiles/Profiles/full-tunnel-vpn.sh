# shellcheck shell=bash disable=SC2034,SC2154
description="wg-quick with AllowedIPs 0.0.0.0/0: policy rules send the default route through a VPN"
source="https://github.com/projectcalico/calico/issues/7292"
kind="imitated"
packages=""
conflicts="no-default-route nm-cloud-setup"

network() { add_link wg0 1420 10.66.0; }

interfaces() {
  ip address add "10.66.0.$number/32" dev wg0
  ip route add default dev wg0 table 51820
  ip rule add not fwmark 51820 table 51820
  ip rule add table main suppress_prefixlength 0
  sysctl -q net.ipv4.conf.all.src_valid_mark=1
}

verify() { ip route get "$outside" | grep 'dev wg0'; }
