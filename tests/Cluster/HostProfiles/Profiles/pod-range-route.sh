# shellcheck shell=bash disable=SC2034,SC2154
description="An office network in the default pod range"
source="https://github.com/canonical/microk8s/issues/429"
kind="imitated"
packages=""
conflicts=""

network() { for subnet in 0 1 2; do ip address add "10.244.$subnet.77/32" dev lo; done; }
services() { ip route add 10.244.0.0/16 via "$gateway"; }
verify() { for subnet in 0 1 2; do serves outside "10.244.$subnet.77"; done; }
