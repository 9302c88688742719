# shellcheck shell=bash disable=SC2034,SC2154
description="firewalld with its default zone"
source="https://docs.k3s.io/installation/requirements"
kind="real"
packages="firewalld"
conflicts="nftables oracle iptables-legacy"

firewall() {
  mkdir /etc/firewalld
  printf 'DefaultZone=public\nCleanupModulesOnExit=no\n' >/etc/firewalld/firewalld.conf # the kernel is shared
  start firewalld firewalld --nofork --nopid --log-target=console
  await nft list chain inet firewalld filter_IN_public
  await firewall-cmd --state
}

verify_remotely() { firewall_filters; }
reload_firewall() { firewall-cmd --reload; }
