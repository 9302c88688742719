# shellcheck shell=bash disable=SC2154
# Sourced by test.sh: compiles the solution with its analyzers. That takes a clean clone a quarter of an hour, so
# checkouts with identical inputs share the assemblies, as they share the programs.

solution_cache_key() {
  echo "$(sources src tests bench deploy eng/{BannedSymbols.txt,test-build.sh} .editorconfig Orchestrator.sln)-$(dashboard_sources)-$rid"
}

# Only a build that succeeded is cached, and only if no input changed while it ran.
build_solution() {
  local key
  key=$(solution_cache_key)
  dotnet restore Orchestrator.sln --locked-mode -p:Configuration=Release -v quiet -nologo || return
  if [ -e "$cache/assemblies/$key.tar" ]; then
    echo "these sources are already compiled and analyzed: using $cache/assemblies"
    touch -c "$cache/assemblies/$key.tar" && tar -xf "$cache/assemblies/$key.tar"
    return
  fi
  # In Release, so that the programs are published from the same compilation.
  dotnet build Orchestrator.sln -c Release -p:RunAnalyzers=true --no-restore -v quiet -nologo || return
  [ "$(solution_cache_key)" != "$key" ] || cache_assemblies "$key"
}

# An archive takes over a gigabyte, so only the two that were used last are kept.
cache_assemblies() { # KEY
  local directory=$cache/assemblies
  mkdir -p "$directory"
  (
    flock 9 &&
      tar -cf "$directory/partial" --exclude=net10.0/{linux,osx,win}'-*' {src,tests}/*/bin/Release &&
      mv "$directory/partial" "$directory/$1.tar" &&
      find "$directory" -name '*.tar' -printf '%T@ %p\0' | sort -znr | tail -zn +3 | cut -zd' ' -f2- | xargs -0r rm
  ) 9>"$directory/lock"
}
