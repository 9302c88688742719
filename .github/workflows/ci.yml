name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The scripts unpack Debian's packages. The tests need namespaces, cgroups and loop devices, and a /tmp
    # that can hold overlay mounts.
    container:
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /tmp --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates curl bzip2 libicu72
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
      - run: git config --global safe.directory "$PWD"
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: mamba-org/setup-micromamba@v2
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        run: ./test.sh --full
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports
          path: artifacts/test-reports
      - if: github.ref_type == 'tag'
        run: ./build.sh release
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages
