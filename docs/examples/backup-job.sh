#!/bin/sh
# Backs up an account, then prunes and checks its backups. The arguments are passed to all three commands:
#   backup-job.sh --directory=/backups --name=prod
# Every step runs, even if an earlier one fails or hangs. The exit code is that of the first step that failed.

result=0

# Cancel the current step if the job is stopped. A shell does not forward signals.
trap 'kill $!; wait; exit 130' INT TERM

# Runs a command with a time limit. At the limit, the command is canceled, and two minutes later it is killed.
step() {
  limit=$1
  shift
  timeout -k 120 "$limit" jetstream-backup "$@" &
  wait $!
  code=$?
  case $code in
    0) return ;;
    124) echo "jetstream-backup $1 was canceled, because it did not finish within $limit." >&2 ;;
    *) echo "jetstream-backup $1 exited with $code." >&2 ;;
  esac
  if [ "$result" -eq 0 ]; then result=$code; fi
}

step 6h backup "$@"
# A daily rule keeps one backup of each day. --keep-last also keeps a recent one that was taken by hand.
step 1h prune "$@" --keep-last=5 --keep-daily=7 --keep-weekly=4 --yes
step 10m status "$@" --max-age=26h
exit "$result"
