# shellcheck shell=bash disable=SC2034,SC2154
description="nm-cloud-setup of RHEL 8.4: packets from the host's address bypass the main table"
source="https://github.com/k3s-io/k3s/issues/8805"
kind="imitated"
packages=""
conflicts="no-default-route"

interfaces() {
  ip route add default via "$gateway" table 30400
  ip rule add priority 30400 from "$(address eth0)" table 30400
}

verify() { ip route get "$outside" from "$(address eth0)" | grep 'table 30400'; }
