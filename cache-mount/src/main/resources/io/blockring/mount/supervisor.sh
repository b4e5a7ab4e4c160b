# shellcheck shell=sh
# supervisor.sh DIRECTORY DAEMON…
# Holds /dev/fuse as descriptor 3, so that the mount outlives its daemon, and starts the daemon again (ADR 0037).
# SIGTERM unmounts. SIGUSR1 replaces the daemon with the installed version (a shell under nohup could not trap SIGHUP).
# Supervisors that share a state hold the same descriptor. One at a time runs a daemon, and only the last one unmounts.
# A running supervisor is never upgraded: later daemons must keep to its options and files (see MountState).
state=${0%/*}
directory=$1
shift
MAX_FAILED_STARTS=30

say() { printf 'cachectl: %s\n' "$1" >&2; }

# The daemon must start even when the caller's working directory is gone, or is the mount itself.
export CACHECTL_WORKING_DIRECTORY="$PWD"
cd / || exit 70

# The lock lasts while a supervisor or its daemon lives. State without a holder belongs to a mount that was killed whole.
exec 4>"$state/lock" 5>"$state/turn"
flock -s 4

# A failed attempt gives up the shared lock. So when two supervisors stop together, one of them is the last.
is_last() { flock -n 4; }

# A daemon unmounts on SIGTERM.
stop_daemon() { if is_last; then kill "$daemon"; else kill -KILL "$daemon"; fi 2>/dev/null; }

daemon=
is_stopping=false
is_reloading=false
trap 'rm -f "$state/holder.$$"; ! is_last || rm -rf "$state"' EXIT
trap 'is_stopping=true; stop_daemon' HUP INT TERM
trap 'is_reloading=true' USR1

if [ -e "$state/resumable" ]; then
  say "holding the running mount at $directory, to serve it when its present supervisor ends"
elif ! command exec 3<>/dev/fuse; then
  say "FUSE is not permitted here: /dev/fuse cannot be opened; it takes /dev/fuse and root (CAP_SYS_ADMIN)"
  exit 72
fi
: >"$state/holder.$$"

for lock in "${state%/*}"/blockring-mount-*/lock; do
  if [ -e "${lock%/*}/resumable" ]; then flock -n "$lock" rm -rf "${lock%/*}" 2>/dev/null; fi
done

# Waits until the daemon has ended, and sets status.
watch_daemon() {
  while :; do
    if $is_reloading; then
      is_reloading=false
      if "$@" --check-takeover 3>&- >&2; then
        kill -KILL "$daemon"
      else
        say "the daemon of $directory was not replaced, and serves on"
      fi
    fi
    if $is_stopping; then stop_daemon; fi
    wait "$daemon"
    status=$?
    # A signal also ends the wait.
    kill -0 "$daemon" 2>/dev/null || return 0
  done
}

# The shell sees a signal only between two commands.
until $is_stopping || flock -w 1 5; do :; done

failed_starts=0
until $is_stopping; do
  "$@" &
  daemon=$!
  # Only the first daemon reports to the command that mounts.
  exec >&2
  watch_daemon "$@"
  if [ "$status" = 0 ] || $is_stopping || [ ! -e "$state/resumable" ]; then break; fi
  if rm "$state/serving" 2>/dev/null; then
    failed_starts=0
  elif [ $((failed_starts += 1)) -lt $MAX_FAILED_STARTS ]; then
    sleep $((failed_starts > 2))
  else
    # Programs wait for as long as any process holds the descriptor.
    say "the daemon of $directory failed to start $failed_starts times in a row; programs get errors from now on"
    break
  fi
  say "the daemon of $directory ended with status $status; starting it again"
done

$is_stopping || exit "$status"
if ! is_last; then
  say "another supervisor goes on with $directory"
  exit 0
fi
# A daemon that was still starting has not unmounted. The directory may have another mount by now.
if [ -e "$state/device" ] && [ "$(findmnt -Cnr -o MAJ:MIN -M "$directory")" = "$(cat "$state/device")" ]; then
  exec 3>&-
  umount -lc "$directory"
fi
