# shellcheck shell=bash
# Sourced by the scripts that run.sh starts in namespaces of their own.
[ $$ = 1 ] || { echo "start this with tests/Systems/run.sh" >&2; exit 2; }

passed=0 failed=0 address=192.0.2.1
ip link set lo up
ip link add lan type veth peer name lan-peer
ip address add $address/24 dev lan
ip link set lan up
ip link set lan-peer up

# The command must succeed, and its output match the pattern somewhere.
check() { # WHAT PATTERN COMMAND...
  local output
  if output=$("${@:3}" 2>&1) && [[ $output = *$2* ]]; then
    passed=$((passed + 1)) && echo "ok: $1"
  else
    failed=$((failed + 1)) && printf 'FAILED: %s\n%s\n' "$1" "$output"
  fi
}

fails() { ! "$@"; }

eventually() { # COMMAND...
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1 || ((SECONDS > deadline)); do sleep 1; done
  "$@"
}

start_cluster() {
  orchd dev --advertise $address --pod-log-dir none >"${TMPDIR:-/tmp}/orchd.log" 2>&1 &
  daemon=$!
  eventually orch wait node --all --for condition=Ready >/dev/null || { cat "${TMPDIR:-/tmp}/orchd.log"; exit 1; }
}

stop_cluster() {
  kill "$daemon"
  wait "$daemon"
}

summarize() {
  echo "$passed passed, $failed failed"
  [ "$failed" = 0 ]
}
