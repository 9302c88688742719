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

# The commit of this checkout, with ".dirty" if it has changes. Nothing outside of a checkout.
commit() {
  [ ! -e .git ] || git describe --always --abbrev=40 --exclude='*' --dirty=.dirty
}

# Writes the commit over the placeholder in a built file (BuildInfo.cs), so that a new commit compiles nothing.
stamp_commit() { # FILE
  local stamp placeholder='orch-commit=[0-9a-z._]\{46\}'
  stamp=orch-commit=$(printf '%-46s' "$(commit)" | tr ' ' _)
  LC_ALL=C grep -q "$placeholder" "$1" || { echo "$1 has no placeholder for the commit" >&2; return 1; }
  LC_ALL=C grep -qF "$stamp" "$1" || LC_ALL=C sed -i "s/$placeholder/$stamp/g" "$1"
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
