# shellcheck shell=bash disable=SC2034,SC2154
description="A hand-written nftables.conf that drops by default; its reload flushes all tables"
source="https://github.com/k3s-io/k3s/discussions/9852"
kind="real"
packages=""
conflicts=""

firewall() {
  cat >/etc/nftables.conf <<RULES
flush ruleset
table inet filter {
  chain input {
    type filter hook input priority filter; policy drop;
    ct state invalid drop
    ct state established,related accept
    iif lo accept
    tcp dport 22 accept
  }
  chain forward {
    type filter hook forward priority filter; policy drop;
  }
}
RULES
  reload_firewall
}

verify_remotely() { firewall_filters; }
reload_firewall() { nft -f /etc/nftables.conf; }
