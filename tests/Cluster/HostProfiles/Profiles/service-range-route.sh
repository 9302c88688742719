# shellcheck shell=bash disable=SC2034,SC2154
description="An office network inside the default Service range"
source="https://github.com/canonical/microk8s/issues/429"
kind="imitated"
packages=""
conflicts=""

network() { ip address add 10.96.3.77/32 dev lo; }
services() { ip route add 10.96.0.0/20 via "$gateway"; }
verify() { serves outside 10.96.3.77; }
