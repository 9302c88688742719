# shellcheck shell=bash
# Sourced by the entry points, right after their `cd` to the root: provides the programs that this machine lacks.
# Nothing is installed. See "What the scripts do to your machine" in CONTRIBUTING.md.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/orchestrator
eng=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
started_in=${OLDPWD:-$PWD}
[[ :$PATH: = *:/usr/sbin:* ]] || PATH+=:/usr/sbin:/sbin
# shellcheck source=eng/unpack.sh
source "$eng/unpack.sh"

probes_of() { # PACKAGE
  local name probes
  while read -r name probes; do
    # shellcheck disable=SC2053 # a pattern
    if [[ $1 = $name ]]; then echo "${probes//NAME/$1}" && return; fi
  done <"$eng/packages.txt"
  echo "$1"
}

has_package() { # PACKAGE
  local probes probe
  read -ra probes < <(probes_of "$1")
  for probe in "${probes[@]}"; do
    case $probe in
      +*) ;;
      static:*) [ -x "${probe#*:}" ] && ! ldd "${probe#*:}" 2>&1 | grep -F '=>' >/dev/null ;;
      /*) compgen -G "$probe" >/dev/null ;;
      *) type -P "$probe" >/dev/null ;;
    esac || return 1
  done
}

describe_package() { # PACKAGE
  local probes
  probes=$(probes_of "$1" | sed 's/ +.*//; s/ /, /g; s/static:/a static /')
  if [ "$probes" = "$1" ]; then echo "$1"; else echo "$probes ($1 on Debian)"; fi
}

# Runs a command in a new namespace in which it may mount or configure. An ordinary user keeps their id there, and
# drops the capabilities again with `unprivileged`.
# shellcheck disable=SC2034
if [ "$EUID" = 0 ]; then
  new_namespace=(unshare) unprivileged=()
else
  new_namespace=(unshare --map-current-user --keep-caps) unprivileged=(setpriv --inh-caps=-all --ambient-caps=-all)
fi

# Unpacks the missing packages, and then RESTARTS THE CALLING SCRIPT in a mount namespace that has them in /usr.
# So call it before any side effect. Returns if nothing is missing, or nothing more can be done.
provide() { # PACKAGE...
  local package missing=() provided layer script enter
  read -ra provided <<<"${ORCH_PACKAGES:-}"
  for package in "$@"; do
    [[ " ${provided[*]} ${missing[*]} " = *" $package "* ]] || has_package "$package" || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  if ! type -P apt-get >/dev/null; then
    echo "cannot fetch missing programs: that needs apt-get" >&2
    return 0
  fi
  enter=("${new_namespace[@]}" --mount --propagation slave "$eng/overlay.sh" "$cache/packages/mount")
  mkdir -p "$cache"/packages/{mount,empty/{usr,etc}} || return
  if ! "${enter[@]}" "$cache/packages/empty" true; then
    echo "cannot add missing programs: that needs an overlay mount, as root or in a user namespace" >&2
    return 0
  fi
  layer=$(package_layer "${provided[@]}" "${missing[@]}") || return
  mapfile -d '' script <"/proc/$$/cmdline"
  cd "$started_in" || return
  ORCH_PACKAGES="${provided[*]} ${missing[*]}" ORCH_SECONDS=$SECONDS exec "${enter[@]}" "$layer" "${unprivileged[@]}" "${script[@]}"
}
SECONDS=${ORCH_SECONDS:-$SECONDS} # times include what came before such a restart
unset ORCH_SECONDS

# The same, but names what is still missing, and then fails.
need() { # PACKAGE...
  local package status=0
  provide "$@" || status=1
  for package in "$@"; do
    has_package "$package" || { echo "please install $(describe_package "$package")" >&2 && status=1; }
  done
  return "$status"
}

# The first of this machine's apt sources may be a vendor's, or that of security updates.
debian_mirror() {
  # shellcheck disable=SC2016 # apt expands it
  private_apt apt-get indextargets --format '$(SITE)' 'Created-By: Packages' 'Label: Debian' | sed -n 1p | grep . ||
    echo http://deb.debian.org/debian
}

need_dotnet() {
  command -v dotnet >/dev/null && dotnet --list-sdks | grep '^10\.' >/dev/null && return 0
  echo "the .NET 10 SDK is missing; install it as https://learn.microsoft.com/dotnet/core/install/linux describes" >&2
  return 1
}

# The web UI is built and tested with Node.js 18 or later.
need_node() {
  need nodejs npm || return 1
  [ "$(node --print 'parseInt(process.versions.node)')" -ge 18 ] && return 0
  echo "Node.js $(node --version) is too old to build the dashboard; install version 18 or later" >&2
  return 1
}

# Unpacks programs from conda-forge into the cache, and links them into artifacts/FOLDER/bin, where tests look for them.
# Without micromamba those tests are skipped and say so; with CI=true that is a failure.
need_conda() { # FOLDER PACKAGE=VERSION...
  local links=artifacts/$1/bin prefix
  shift
  prefix=$cache/conda/${1%=*}-$(sha256sum <<<"$*" | cut -c1-8)
  if [ ! -e "$prefix/.complete" ] && ! command -v micromamba >/dev/null; then
    echo "missing conda-forge packages: $* (install micromamba to have them fetched: https://mamba.readthedocs.io)" >&2
    [ "${CI:-}" != true ]
    return
  fi
  mkdir -p "$cache/conda" "$links" && (
    flock 9
    [ ! -e "$prefix/.complete" ] || exit 0
    echo "unpacking into $cache/conda: $*"
    rm -rf "$prefix"
    MAMBA_REGISTER_ENVS=false XDG_CACHE_HOME=$cache/conda micromamba create --quiet --yes --root-prefix "$cache/conda" \
      --prefix "$prefix" --override-channels --channel conda-forge "$@" >/dev/null && touch "$prefix/.complete"
  ) 9>"$cache/conda/lock" && ln -sf "$prefix"/bin/* "$links"
}

# The sets of conda-forge programs that tests and benchmarks share.
need_test_programs() { # [SET...]
  local name
  [ $# -gt 0 ] || set -- kubectl kubernetes helm compose ecosystem
  for name in "$@"; do
    case $name in
      kubectl) need_conda conda kubernetes-client=1.34.3 ;;
      kubernetes) need_conda conda kubernetes-server=1.34.3 etcd=3.4 ;;
      helm) need_conda conda kubernetes-helm=4.2 ;;
      compose) need_conda conda docker-compose=5 ;;
      ecosystem) need_conda conda prometheus=2.34.0 k9s=0.50 stern=1.34 traefik=3 crane oras ;;
      argocd) need_conda conda argocd-cli=3.4 ;;
      otlp) need_conda conda otel-tui=0.7.1 ;;
      helm3) need_conda conda-helm3 kubernetes-helm=3.19 ;;
      s3) need_conda conda-s3 seaweedfs=4 ;;
      python) need_conda conda-python python=3.12 python-kubernetes=35 kr8s=0.20.14 ruff ;;
      django) need_conda conda-django python=3.12 django=5.2 gunicorn psycopg2-binary rq pip ;;
      dns) need_conda conda-dns coredns=1.8 ;;
      lint) need_conda conda-lint actionlint=1.7 ;;
      *) echo "unknown set of test programs: $name" >&2 && false ;;
    esac || return
  done
}
