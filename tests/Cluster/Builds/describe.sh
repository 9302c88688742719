#!/usr/bin/env bash
# Unpacks the image of an OCI layout with umoci, and prints its files with everything but their times.
set -euo pipefail
layout=${1:?usage: describe.sh LAYOUT}
umoci --log error raw unpack --image "$layout:image" "$layout.files" >&2
cd "$layout.files"
export LC_ALL=C
{
  find . -mindepth 1 -type d -printf '%P/ %m %U:%G\n'
  find . ! -type d -printf '%P %y %m %U:%G links=%n %l\n'
  find . -type f -exec sha256sum {} + | sed -E 's|^(.{16}).{48}  \./(.*)|\2 \1|'
} | sort
