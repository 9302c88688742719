# shellcheck shell=bash disable=SC2034,SC2154
description="A fully qualified host name with capitals, which does not resolve"
source="https://microk8s.io/docs/troubleshooting"
kind="real"
packages=""
conflicts=""

interfaces() { hostname "Web-0$number.Office.Example"; }
verify() { [ "$(hostname)" = "Web-0$number.Office.Example" ]; }
