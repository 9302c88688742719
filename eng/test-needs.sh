# shellcheck shell=bash disable=SC2154
# Sourced by test.sh: works out from test-needs.txt what the selected tests need, and which of them cannot run here.

declare -A level_of=() excluded=()
needs=() skips=()

selected() { [ -n "${level_of[$1]:-}" ]; }
needed() { [[ " ${needs[*]} " = *" $1 "* ]]; }

# Prints the needs that have this prefix, without it.
needs_of_kind() { # PREFIX
  printf '%s\n' "${needs[@]}" | sed -n "s/^$1://p" | sort -u
}

# Calls a function for each row whose tests are going to run.
for_each_row() { # FUNCTION
  local row
  while read -ra row; do
    [[ ${row[0]} != '#' ]] && selected "${row[0]}" || continue
    [[ ${row[1]} = any || ${level_of[${row[0]}]} =~ ^(all|${row[1]})$ ]] || continue
    [[ "${excluded[${row[0]}]:-}&" = *"~${row[2]}&"* ]] || "$1" "${row[@]}"
  done <eng/test-needs.txt
}

skip_row() { # PROJECT LEVEL TESTS REASON
  if [ "$3" != '*' ]; then
    excluded[$1]+="&FullyQualifiedName!~$3"
    skips+=("$1, tests named *$3*: needs $4")
  elif [[ $2 = extended && ${level_of[$1]} = all ]]; then
    level_of[$1]=quick
    skips+=("$1, extended tests: needs $4")
  else
    level_of[$1]=""
    skips+=("$1: needs $4")
  fi
}

skip_without_root() { [[ $EUID = 0 || " ${*:4} " != *" root "* ]] || skip_row "${@:1:3}" root; }

skip_without_packages() {
  local need missing=""
  for need in "${@:4}"; do
    [[ $need = root || $need = *:* ]] || has_package "$need" || missing+="; $(describe_package "$need")"
  done
  [ -z "$missing" ] || skip_row "${@:1:3}" "${missing:2}"
}

collect_needs() { needs+=("${@:4}"); }

# Sets level_of, excluded, needs and skips for the array `projects`. May restart the script, as `provide` does.
provide_needs() { # MORE_PACKAGES...
  local project packages
  for project in "${projects[@]}"; do
    [ -z "$(filter_of "$project" "$level")" ] || level_of[$project]=$level
  done
  for_each_row skip_without_root
  for_each_row collect_needs
  for project in "${loopback_projects[@]}"; do ! selected "$project" || needs+=(iproute2); done
  mapfile -t packages < <(printf '%s\n' "${needs[@]}" "$@" | grep -vxE 'root|.*:.*|' | sort -u)
  provide "${packages[@]}" || return
  for_each_row skip_without_packages
  needs=()
  for_each_row collect_needs
}
