# shellcheck shell=bash disable=SC2034,SC2154
description="NetworkManager, which configures eth0 and may manage every new interface"
source="https://docs.rke2.io/known_issues"
kind="real"
packages="network-manager"
conflicts="hetzner no-default-route no-ipv6 resolv-conf dnsmasq nm-cloud-setup pod-range-route service-range-route"

start_network_manager() {
  # With a read-only /sys it does not wait for udev.
  start network-manager unshare --mount sh -c 'mount -o remount,bind,ro /sys && exec NetworkManager --debug'
  await verify
}

services() {
  mkdir -p /etc/NetworkManager/{conf.d,system-connections}
  printf '[main]\nplugins=keyfile\nauth-polkit=false\nhostname-mode=none\n[logging]\naudit=false\n' >/etc/NetworkManager/NetworkManager.conf
  nmcli --offline connection add type ethernet con-name uplink ifname eth0 ipv6.method link-local \
    ipv4.method manual ipv4.addresses "$(address eth0)/24" ipv4.gateway "$gateway" ipv4.dns "$outside" |
    install -m 600 /dev/stdin /etc/NetworkManager/system-connections/uplink.nmconnection
  ip address flush dev eth0
  start_network_manager
}

verify() { [ "$(nmcli -g GENERAL.STATE connection show uplink)" = activated ]; }

reload() {
  stop network-manager
  start_network_manager
}
