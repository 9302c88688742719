# shellcheck shell=bash disable=SC2034,SC2154
description="iptables-legacy that drops in INPUT and FORWARD"
source="https://docs.k3s.io/known-issues"
kind="real"
packages=""
conflicts=""

firewall() {
  iptables-legacy -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
  iptables-legacy -A INPUT -i lo -j ACCEPT
  iptables-legacy -A INPUT -p tcp --dport 22 -j ACCEPT
  for chain in INPUT FORWARD; do iptables-legacy -P $chain DROP; done
}

verify() { iptables-legacy -S FORWARD | grep -x -- '-P FORWARD DROP'; }
verify_remotely() { firewall_filters; }
