# shellcheck shell=bash disable=SC2034,SC2154
description="orchd starts with umask 077"
source="https://github.com/k0sproject/k0s/issues/587"
kind="real"
packages=""
conflicts=""

services() { echo 'umask 077' >>/etc/orchd.env; }
