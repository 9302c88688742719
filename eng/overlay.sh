#!/usr/bin/env bash
# Runs a command with a layer of unpacked packages over /usr. install.sh starts it in a new mount namespace.
# usage: eng/overlay.sh EMPTY_DIRECTORY LAYER COMMAND...
set -euo pipefail
layer=$2 checkout=$(realpath "$(dirname "$0")/..") cache=$(realpath "$1/../..")
[ "$(readlink /proc/self/ns/mnt)" != "$(readlink "/proc/$PPID/ns/mnt")" ] || { echo "$0 needs a mount namespace of its own" >&2 && exit 2; }
[ -L /bin ] || { echo "$0 needs a merged /usr" >&2 && exit 1; }

# Only the programs that root runs need their configuration.
trees=(usr)
[ "$EUID" != 0 ] || trees+=(etc)

# Overlays stack only two deep, so a nested one starts from the machine's own directories again.
if [ -z "${ORCH_HOST_ROOT:-}" ]; then
  export ORCH_HOST_ROOT=$1
  mount --no-mtab -t tmpfs -o mode=700 tmpfs "$1"
  for tree in "${trees[@]}"; do mkdir "$1/$tree" && mount --no-mtab --bind "/$tree" "$1/$tree"; done
fi

for tree in "${trees[@]}"; do
  work=$(mktemp -d -p "$ORCH_HOST_ROOT")
  mkdir -m 755 "$work"/{merged,upper,work}
  # A package may need a newer library than the machine's, but the machine's configuration stays in force.
  case $tree in
    usr) lower=$layer/usr:$ORCH_HOST_ROOT/usr ;;
    etc) lower=$ORCH_HOST_ROOT/etc:$layer/etc ;;
  esac
  # What programs write there, as Vagrant and Docker do, ends with the namespace.
  mount --no-mtab -t overlay -o "lowerdir=$lower,upperdir=$work/upper,workdir=$work/work" overlay "$work/merged"
  # An overlay hides the mounts below it. A checkout or cache below /usr must keep what is written.
  { findmnt --list --noheadings --output TARGET && printf '%s\n' /usr/local /usr/src "$checkout" "$cache"; } | sort -u | while read -r path; do
    if [[ $path = "/$tree/"* && -e $work/merged${path#"/$tree"} && -e $path ]]; then
      mount --no-mtab --rbind "$path" "$work/merged${path#"/$tree"}"
    fi
  done
  mount --no-mtab --move "$work/merged" "/$tree"
done
ORCH_LAYER=$layer exec "${@:3}"
