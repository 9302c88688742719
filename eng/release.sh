#!/usr/bin/env bash
# Makes everything that is shipped, in artifacts/packages. ./build.sh release calls it.
set -euo pipefail
cd "$(dirname "$0")/.."
source eng/sources.sh

rm -rf artifacts/packages artifacts/clients
for arch in amd64 arm64; do ./build.sh package --arch "$arch"; done
eng/clients.sh
cp artifacts/clients/*.{zip,tar.gz} artifacts/packages/
write_checksums artifacts/packages
cat artifacts/packages/SHA256SUMS
