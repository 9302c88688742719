# shellcheck shell=bash disable=SC2034,SC2154
description="An air-gapped host: a route to the company's servers, and no default route"
source="https://docs.k3s.io/installation/airgap"
kind="real"
packages=""
conflicts=""

interfaces() {
  ip route delete default
  ip route add "$outside" via "$gateway"
}

verify() { [ -z "$(ip route show default)" ]; }
