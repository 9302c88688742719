# shellcheck shell=bash
# Sourced by the entry points: what is built from what.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/orchestrator
# What `published` compiles for. use_architecture changes it.
rid=linux-x64
[ "$(uname -m)" != aarch64 ] || rid=linux-arm64

# What something is built from, in one number: what is unchanged is not built again.
sources() { # DIRECTORY...
  { find "$@" Directory.*.props Directory.*.targets global.json -type f -not -path '*/obj/*' -not -path '*/bin/*' -print0 |
    sort -z | xargs -0 sha256sum; dotnet --version; } | sha256sum | cut -d' ' -f1
}

# The same for a project, with the projects and files that it references, directly or not.
project_sources() { # DIRECTORY
  local inputs=("$1") i reference
  for ((i = 0; i < ${#inputs[@]}; i++)); do
    [ -d "${inputs[i]}" ] || continue
    while read -r reference; do
      reference=$(realpath --relative-to=. "${inputs[i]}/${reference%/*.csproj}")
      [[ " ${inputs[*]} " = *" $reference "* ]] || inputs+=("$reference")
    done < <(grep -oP '<(ProjectReference|EmbeddedResource|Compile) Include="\K\.\.[^"]*' "${inputs[i]}"/*.csproj | tr ';' '\n')
  done
  sources "${inputs[@]}"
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

write_checksums() { # DIRECTORY
  local sums
  sums=$(cd "$1" && find . -maxdepth 1 -type f -not -name SHA256SUMS -printf '%P\0' | sort -z | xargs -0 sha256sum --) &&
    echo "$sums" >"$1/SHA256SUMS"
}

# Prints where the files of an earlier commit are, outside of this tree.
tree_of() { # COMMIT
  local tree
  tree=$cache/$(git rev-parse --verify "$1^{commit}") &&
    mkdir -p "$tree" && git archive "$1" | tar -x -C "$tree" && echo "$tree"
}

# Publishes a project once under each name, and prints where it is. Compiling ahead of time takes minutes, so clones and
# worktrees share the results; the 24 that were used last are kept.
published() { # NAME PROJECT OPTION...
  local at=$cache/published/$1-$rid
  shift
  mkdir -p "$cache/published"
  (
    flock 9
    [ -d "$at" ] || { dotnet publish "$@" -c Release -r "$rid" -o "$at.new" -v quiet -nologo >&2 9>&- && mv "$at.new" "$at"; } || exit
    touch "$at"
    find "$cache/published" -mindepth 1 -maxdepth 1 -type d -printf '%T@ %p\0' | sort -znr | tail -zn +25 | cut -zd' ' -f2- | xargs -0r rm -rf
  ) 9>"$cache/published/lock" && echo "$at"
}

# Prints the program of a store's member for the tests that kill them. Theirs live for seconds: most of the time would go into starting and compiling them.
native_member() {
  local at
  at=$(published "member-$(project_sources tests/StoreHost)" tests/StoreHost -p:IsPublishable=true) && echo "$at/StoreHost"
}
