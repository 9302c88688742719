# shellcheck shell=bash disable=SC2034,SC2154
description="Oracle Cloud's Ubuntu images: the policies accept, and the last rules reject"
source="https://github.com/k3s-io/k3s/issues/977"
kind="imitated"
packages=""
conflicts="nftables"

firewall() {
  iptables -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
  iptables -A INPUT -p icmp -j ACCEPT
  iptables -A INPUT -i lo -j ACCEPT
  iptables -A INPUT -p tcp -m state --state NEW --dport 22 -j ACCEPT
  for chain in INPUT FORWARD; do iptables -A $chain -j REJECT --reject-with icmp-host-prohibited; done
  mkdir -p /etc/iptables
  iptables-save >/etc/iptables/rules.v4
}

verify() { iptables -C FORWARD -j REJECT --reject-with icmp-host-prohibited; }
verify_remotely() { firewall_filters; }
