# shellcheck shell=bash disable=SC2034,SC2154
description="IPv6 disabled by sysctl"
source="https://docs.kernel.org/networking/ip-sysctl.html"
kind="real"
packages=""
conflicts=""

interfaces() { sysctl -q net.ipv6.conf.{all,default}.disable_ipv6=1; }
verify() { [ -z "$(ip -6 address show dev eth0)" ]; }
