# shellcheck shell=bash disable=SC2034,SC2154
description="ufw that lets only DNS, HTTP and HTTPS out"
source="https://docs.k3s.io/installation/requirements"
kind="real"
packages="ufw"
conflicts="firewalld nftables oracle swarm-vxlan"

firewall() {
  cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw/ # as its postinst does
  ufw default deny outgoing
  ufw allow 22/tcp
  ufw allow out 53
  ufw allow out 80,443/tcp
  ufw --force enable
}

verify() { iptables -S OUTPUT | grep -x -- '-P OUTPUT DROP'; }
verify_remotely() { firewall_filters; }
reload_firewall() { ufw reload; }
