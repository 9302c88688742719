# shellcheck shell=bash
# Sourced by the entry points: background jobs that can be stopped with all that they started.

job_groups=() running_jobs=()

# Runs a command in a process group of its own. Job control also keeps bash from ignoring SIGINT there, which the
# daemons under test would inherit.
start_job() { # COMMAND...
  set -m
  "$@" </dev/null &
  set +m
  job_groups+=($!) running_jobs+=($!)
}

# Fails as soon as it gets to a job that failed.
wait_for_jobs() {
  local job waiting=("${running_jobs[@]}")
  running_jobs=()
  for job in "${waiting[@]}"; do wait "$job" || return; done
}

# Also ends what finished jobs left running, such as MSBuild's nodes.
stop_jobs() {
  local group
  for group in "${job_groups[@]}"; do
    # Process ids are reused, so the group has to be one of this session.
    if grep -qsE "\) . [0-9]+ $group $(sed 's/.*) //' "/proc/$$/stat" | cut -d' ' -f4) " /proc/[0-9]*/stat; then
      kill -- "-$group" 2>/dev/null || true # it may have just ended
      wait "$group" 2>/dev/null || true
    fi
  done
  job_groups=() running_jobs=()
}
