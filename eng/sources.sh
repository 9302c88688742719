# shellcheck shell=bash
# Sourced by the entry points: what is built from what.

# What something is built from, in one number: what is unchanged is not built again.
sources() { # DIRECTORY...
  { find "$@" Directory.*.props Directory.*.targets global.json -type f -not -path '*/obj/*' -not -path '*/bin/*' -print0 |
    sort -z | xargs -0 sha256sum; dotnet --version; } | sha256sum | cut -d' ' -f1
}

# Prints where the files of an earlier commit are, outside of this tree.
tree_of() { # COMMIT
  local tree
  tree=${XDG_CACHE_HOME:-$HOME/.cache}/orchestrator/$(git rev-parse --verify "$1^{commit}") &&
    mkdir -p "$tree" && git archive "$1" | tar -x -C "$tree" && echo "$tree"
}
