# shellcheck shell=bash disable=SC2034,SC2154
description="systemd-resolved with its stub on 127.0.0.53"
source="https://docs.k0sproject.io/stable/troubleshooting/"
kind="real"
packages="systemd-resolved"
conflicts="resolv-conf"

start_resolved() {
  start resolved env SYSTEMD_LOG_TARGET=console /usr/lib/systemd/systemd-resolved
  await resolvectl status
}

services() {
  id systemd-resolve || useradd --system systemd-resolve
  mkdir -p /run/systemd
  printf '[Resolve]\nDNS=%s\nFallbackDNS=\n' "$outside" >/etc/systemd/resolved.conf
  start_resolved
  ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
}

verify() { resolvectl query --cache=no -4 www.outside.example; }

reload() {
  stop resolved
  start_resolved
}
