# shellcheck shell=bash disable=SC2154
# Sourced by install.sh: downloads packages from this machine's apt sources and extracts them into the cache.
# No maintainer script runs, so no user, unit or service is created.

# Runs apt-get or apt-cache on package lists of our own, which needs no root and takes none of the system's locks.
private_apt() { # PROGRAM ARGUMENT...
  local state=$cache/packages/apt
  local options=(-c "$eng/apt.conf" -o "Dir::State::Lists=$state/lists" -o "Dir::Cache=$state"
    -o "Dir::State::extended_states=$state/extended_states" -o "Dir::Log=$state" -o "APT::Sandbox::User=$(id -un)")
  mkdir -p "$state"/{lists,archives}/partial || return
  # Mirrors delete superseded versions, so lists are good for an hour. A broken source need not be one that we use.
  if [ -z "$(find "$state" -maxdepth 1 -name updated -mmin -60)" ]; then
    if apt-get "${options[@]}" update -qq --error-on=any >&2; then
      touch "$state/updated"
    else
      echo "continuing with the package lists that could be fetched" >&2
    fi
  fi
  "$1" "${options[@]}" "${@:2}"
}

# Prints a directory with usr and etc of these packages, and of the dependencies that this machine lacks.
# A layer never changes, because other runs may have it mounted.
package_layer() { # PACKAGE...
  local layers=$cache/packages/layers layer
  layer=$layers/$({ printf '%s\n' "$@" | sort && cat /var/lib/dpkg/status "$eng"/{unpack.sh,packages.txt}; } | sha256sum | cut -c1-16)
  mkdir -p "$layers" && (
    flock 9
    work=$cache/packages/partial
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM HUP
    if [ ! -d "$layer" ]; then
      echo "unpacking into $cache/packages, with their dependencies: $*"
      rm -rf "$work" && build_layer "$work" "$@" && mv "$work/root" "$layer" || exit
    fi
    touch "$layer"
    find "$layers" "$cache/packages/extracted" -mindepth 1 -maxdepth 1 -mtime +30 -exec rm -rf {} +
  ) 9>"$cache/packages/lock" >&2 && echo "$layer"
}

build_layer() { # WORK PACKAGE...
  local work=$1 extracted=$cache/packages/extracted package companion available versions new=() archive
  shift
  mkdir -p "$work"/root/{usr/{bin,sbin},etc} "$work/downloads" "$extracted" || return
  for package in "$@"; do
    for companion in $(probes_of "$package" | grep -oP '(?<= \+)\S+'); do set -- "$@" "$companion"; done
  done
  # What this release lacks is left out here, and named by the caller.
  mapfile -t available < <(LC_ALL=C private_apt apt-cache policy "$@" |
    awk '/^[^ ]/ { name = $1; sub(/:$/, "", name) } $1 == "Candidate:" && $2 != "(none)" { print name }')
  [ -e "$cache/packages/apt/updated" ] || [ ${#available[@]} -gt 0 ] || return
  LC_ALL=C private_apt apt-get install --simulate --reinstall --no-install-recommends "${available[@]}" >"$work/plan" ||
    { cat "$work/plan" && return 1; }
  mapfile -t versions < <(sed -nE 's/^Inst ([^ :]+) (\[[^]]*\] )?\(([^ ]+) .*/\1=\3/p' "$work/plan")
  for package in "${versions[@]}"; do [ -d "$extracted/$package" ] || new+=("$package"); done
  if [ ${#new[@]} -gt 0 ]; then
    (cd "$work/downloads" && private_apt apt-get download -qq "${new[@]}") || return
    printf '%s\0' "$work"/downloads/*.deb | xargs -0 -P "$(nproc)" -I{} dpkg-deb --extract {} {}.files || return
    # The cache gets no security updates, so its setuid programs must not work for other users.
    find "$work/downloads" -type f -perm /6000 -exec chmod ug-s {} + || return
    for archive in "$work"/downloads/*.deb; do
      # shellcheck disable=SC2016 # dpkg expands them
      mv "$archive.files" "$extracted/$(dpkg-deb --show --showformat '${Package}=${Version}' "$archive")" || return
    done
  fi
  for package in "${versions[@]}"; do add_to_layer "$extracted/$package" "$work/root" || return; done
  printf '%s\n' "${versions[@]}" >"$work/root/versions" && link_alternatives "$work/root"
}

# Layers share their files as hard links. Older packages still use /bin and /lib, which are links into /usr.
add_to_layer() { # EXTRACTED LAYER
  local top target
  for top in usr etc bin sbin lib lib64; do
    [[ -d $1/$top && ! -L $1/$top ]] || continue
    case $top in usr | etc) target=$2 ;; *) target=$2/usr ;; esac
    cp --archive --link --remove-destination "$1/$top" "$target" || return
  done
  touch "$1"
}

# The links that maintainer scripts would create.
link_alternatives() { # LAYER
  local link
  for link in bin/cc=gcc bin/awk=gawk bin/wine=wine-stable bin/wineboot=wineboot-stable bin/wineserver=wineserver-stable \
    sbin/iptables{=iptables-nft,-save=iptables-nft-save,-restore=iptables-nft-restore} \
    sbin/ip6tables{=ip6tables-nft,-save=ip6tables-nft-save,-restore=ip6tables-nft-restore}; do
    [ ! -e "$1/usr/${link%/*}/${link#*=}" ] || ln -sf "${link#*=}" "$1/usr/${link%=*}" || return
  done
}

# Of the unpacked package, or else of the installed one.
package_version() { # PACKAGE
  # shellcheck disable=SC2016 # dpkg expands it
  { [ -n "${ORCH_LAYER:-}" ] && grep -oP "^$1=\K.*" "$ORCH_LAYER/versions"; } || dpkg-query -W -f '${Version}' "$1"
}
