# What every scenario has. It runs in an empty project directory named after it.
# ENGINE is docker, node (orch on the node) or remote (orch on another machine). HOST_ADDRESS is the machine that runs
# the containers. Only standard output is compared, and what orch or Docker prints there goes through `quiet`.
set -eu -o pipefail
PROJECT=$(basename "$PWD")

compose() { if [ "$ENGINE" = docker ]; then "$DOCKER_COMPOSE" "$@"; else "$ORCH" compose "$@"; fi; }
quiet() { "$@" >&2; }
# shellcheck disable=SC2120 # the scenarios pass options
up() { quiet compose up -d "$@"; }
# inside SERVICE SCRIPT
inside() { compose exec -T "$1" sh -c "$2" </dev/null; }
status() { if quiet "$@"; then echo "$*: 0"; else echo "$*: $?"; fi; }
# prints TEXT COMMAND...
prints() { [ "$("${@:2}")" = "$1" ]; }
# says TEXT COMMAND..., and the same for a command that must fail
says() { local said; said=$("${@:2}" 2>&1) && [[ $said == *"$1"* ]] || { echo "expected \"$1\": $said" >&2; false; }; }
fails() { local said; ! said=$("${@:2}" 2>&1) && [[ $said == *"$1"* ]] || { echo "expected \"$1\": $said" >&2; false; }; }
eventually() {
  local end=$((SECONDS + 180))
  until quiet "$@"; do
    [ $SECONDS -lt $end ] || { echo "timed out: $*" >&2; exit 1; }
    sleep 0.3
  done
}
# build_image TAG DIRECTORY
build_image() { if [ "$ENGINE" = docker ]; then quiet docker build -t "$@"; else quiet "$ORCH" image build -t "$@"; fi; }
deploy() { if [ "$ENGINE" = docker ]; then quiet docker stack deploy --resolve-image never -c compose.yaml "$PROJECT"; else up; fi; }

clean_up() {
  [ "$ENGINE" != docker ] || quiet docker stack rm "$PROJECT"
  quiet compose down -v --remove-orphans
}
trap clean_up EXIT
trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2' ERR
