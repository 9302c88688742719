# shellcheck shell=bash
# Sourced by the entry points: what is built from what.

# What something is built from, in one number: what is unchanged is not built again.
sources() { # DIRECTORY...
  { find "$@" Directory.*.props Directory.*.targets global.json -type f -not -path '*/obj/*' -not -path '*/bin/*' -print0 |
    sort -z | xargs -0 sha256sum; dotnet --version; } | sha256sum | cut -d' ' -f1
}

# The same for the web UI.
dashboard_sources() {
  find dashboard/{src,build.mjs,package-lock.json,tsconfig.json} -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum | cut -d' ' -f1
}

# Prints where the files of an earlier commit are, outside of this tree.
tree_of() { # COMMIT
  local tree
  tree=${XDG_CACHE_HOME:-$HOME/.cache}/orchestrator/$(git rev-parse --verify "$1^{commit}") &&
    mkdir -p "$tree" && git archive "$1" | tar -x -C "$tree" && echo "$tree"
}

# Builds a project of the tests once under each name, and prints where it is.
published() { # NAME PROJECT OPTION...
  local at=$PWD/artifacts/published/$1
  shift
  mkdir -p artifacts/published
  (
    flock 9
    [ -d "$at" ] || { dotnet publish "$@" -c Release -r linux-x64 -p:IsPublishable=true -o "$at.new" -v quiet -nologo >&2 9>&- && mv "$at.new" "$at"; }
  ) 9>artifacts/published/lock && echo "$at"
}

# Prints the program of a store's member for the tests that kill them. Theirs live for seconds: most of the time would go into starting and compiling them.
native_member() {
  local at
  at=$(published "member-$(sources src/{Model,Contracts,Store} tests/{Testing,StoreHost})" tests/StoreHost) && echo "$at/StoreHost"
}
