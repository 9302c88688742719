# shellcheck shell=bash
# Sourced by the entry points: installs Debian packages that are missing, and says which.

need() { # PACKAGE...
  local package missing=() policy=/usr/sbin/policy-rc.d own=no status=0
  for package in "$@"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
  done
  [ ${#missing[@]} -eq 0 ] && return 0
  if [ "$(id -u)" != 0 ]; then
    echo "missing Debian packages: ${missing[*]} (run as root to have them installed)" >&2
    return 1
  fi
  echo "installing Debian packages: ${missing[*]}"
  # Servers among them are started by who needs them, and not by Debian on the ports of this machine.
  if [ ! -e "$policy" ]; then
    own=yes
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod 755 "$policy"
  fi
  { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null; } || status=$?
  [ "$own" = no ] || rm -f "$policy"
  return "$status"
}

# Extracts a Debian package into artifacts/PACKAGE, for a service that must not start when this machine boots.
unpack() { # PACKAGE
  local target=$PWD/artifacts/$1
  [ ! -d "$target" ] || return 0
  rm -rf "$target.new" && mkdir -p "$target.new" &&
    (cd "$target.new" && { apt-get download -qq "$1" || { apt-get update -qq && apt-get download -qq "$1"; }; } 2>/dev/null && dpkg -x ./*.deb .) &&
    mv "$target.new" "$target"
}

need_dotnet() {
  command -v dotnet >/dev/null && dotnet --list-sdks | grep -q '^10\.' && return 0
  echo "the .NET 10 SDK is missing; install it as https://learn.microsoft.com/dotnet/core/install/linux-debian describes" >&2
  return 1
}

# The web UI is built and tested with Node.js 18 or later, which is Debian's. Another installation on PATH will do.
need_node() {
  command -v npm >/dev/null || need nodejs npm || return 1
  [ "$(node --print 'parseInt(process.versions.node)')" -ge 18 ] && return 0
  echo "Node.js $(node --version) is too old to build the dashboard; install version 18 or later" >&2
  return 1
}

# Installs programs from conda-forge into a folder of artifacts, where tests look for them. Without micromamba those tests are
# skipped and say so; with CI=true that is a failure.
need_conda() { # FOLDER PACKAGE=VERSION...
  local prefix=$PWD/artifacts/$1
  shift
  [ "$(cat "$prefix/.packages" 2>/dev/null)" != "$*" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "missing conda-forge packages: $* (install micromamba to have them installed: https://mamba.readthedocs.io)" >&2
    [ "${CI:-}" != true ]
    return
  fi
  echo "installing conda-forge packages: $*"
  rm -rf "$prefix"
  micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@" >/dev/null && echo "$*" >"$prefix/.packages"
}

# One list for tests and benchmarks, which share the folder.
need_test_programs() {
  need_conda conda prometheus=2.34.0 kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4 kubernetes-helm=4.2 k9s=0.50 stern=1.34 traefik=3 docker-compose=5 crane oras
}
