# shellcheck shell=bash disable=SC2034,SC2154
description="ufw with its defaults, and SSH allowed"
source="https://docs.k3s.io/installation/requirements"
kind="real"
packages="ufw"
conflicts="ufw-deny-outgoing firewalld nftables oracle"

firewall() {
  cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw/ # as its postinst does
  ufw allow 22/tcp
  ufw --force enable
}

verify_remotely() { firewall_filters; }
reload_firewall() { ufw reload; }
