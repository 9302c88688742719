# shellcheck shell=bash disable=SC2154,SC2034
# Sourced by test.sh: confines the tests, so that an interrupted run leaves no process, mount, namespace or file.

# Sets the array `sandbox` to a prefix for commands. Root's tests get a PID and a mount namespace, with their own
# /tmp, /dev/shm and /run/netns. The kernel removes all of it with the namespace's first process.
open_sandbox() {
  local init
  scratch=$(mktemp -d /tmp/orch.XXXX) && mkdir -m 1777 "$scratch/t" || return
  sandbox=(env "TMPDIR=$scratch/t")
  needed root || return 0
  exec 8</sys/fs/cgroup && flock --shared 8 || return
  # shellcheck disable=SC2016
  read -r init < <(exec setsid setpriv --pdeathsig KILL unshare --pid --kill-child --mount --propagation slave bash -ec '
    read -r init _ </proc/self/stat
    mount -t proc proc /proc
    for kept in "$@"; do
      case $kept in /tmp/*) mkdir -p "$kept" "$0${kept#/tmp}" && mount --rbind "$kept" "$0${kept#/tmp}" ;; esac
    done
    mount --rbind "$0" /tmp
    mkdir -p /run/netns
    mount -t tmpfs -o mode=755 tmpfs /run/netns
    mount -t tmpfs tmpfs /dev/shm
    trap "exit 0" TERM
    echo "$init"
    sleep infinity &
    wait' "$scratch/t" "$HOME" "$cache" "$(pwd -P)" "${TMPDIR:-}" "${NUGET_PACKAGES:-}" "${DOTNET_ROOT:-}" \
    "${ORCH_PROGRAMS:-}" "${ORCH_MANIFESTS:-}" "${ORCH_COMPOSE_PROJECTS:-}" 8>&-) || return
  sandbox_init=$init
  sandbox=(nsenter --target "$init" --pid --mount env --chdir="$(pwd -P)")
}

close_sandbox() {
  local sweep=false
  if [ -n "${sandbox_init:-}" ]; then
    kill "$sandbox_init"
    # Cgroups and the demo's directories are not confined, and interrupted tests leave them. Another run's look the same.
    if ${interrupted:-false} && flock --exclusive --nonblock 8; then sweep=true; fi
    ! $sweep || test_cgroups -name freezer.state | while read -r state; do echo THAWED >"$state"; done
    timeout 60 tail --pid "$sandbox_init" --sleep-interval 0.1 -f /dev/null
    ! $sweep || { test_cgroups -type d -delete; rm -rf --one-file-system /{run,var/lib}/orch-test-??????; }
  fi
  [ -z "${scratch:-}" ] || rm -rf --one-file-system "$scratch"
}

test_cgroups() { # FIND_EXPRESSION...
  local top
  for top in /sys/fs/cgroup/{,*/}{orch,orun}-test*; do [ ! -d "$top" ] || find "$top" "$@"; done
}
