# shellcheck shell=bash disable=SC2034,SC2154
description="Strict reverse path filtering, and br_netfilter where the kernel has loaded it"
source="https://github.com/canonical/microk8s/issues/62"
kind="real"
packages=""
conflicts=""

interfaces() { sysctl -qe net.ipv4.conf.{all,default,eth0}.rp_filter=1 net.bridge.bridge-nf-call-ip{,6}tables=1; }
verify() { [ "$(sysctl -n net.ipv4.conf.{all,eth0}.rp_filter | xargs)" = "1 1" ]; }
