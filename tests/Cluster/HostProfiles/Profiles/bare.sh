# shellcheck shell=bash disable=SC2034,SC2154
description="One interface, a default route and a DNS server"
source="the baseline of the other profiles"
kind="real"
packages=""
conflicts=""
