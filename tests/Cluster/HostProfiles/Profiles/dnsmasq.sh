# shellcheck shell=bash disable=SC2034,SC2154
description="dnsmasq as the host's resolver, on port 53 of all addresses"
source="https://docs.k0sproject.io/stable/troubleshooting/"
kind="real"
packages="dnsmasq-base"
conflicts="systemd-resolved resolv-conf"

start_dnsmasq() {
  dnsmasq --conf-file=/dev/null --local-service --no-resolv --server="$outside" --pid-file=/run/services/dnsmasq \
    --host-record=printer.office.example,192.0.2.9
}

services() {
  start_dnsmasq
  echo 'nameserver 127.0.0.1' >/etc/resolv.conf
}

verify() { busybox nslookup -type=a printer.office.example "$(address eth0)" | grep -F 192.0.2.9; }

reload() {
  stop dnsmasq
  start_dnsmasq
}
