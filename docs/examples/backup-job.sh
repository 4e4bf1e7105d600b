#!/bin/sh
# Backs up accounts, then prunes and checks their backups. Each command gets the arguments that apply to it:
#   backup-job.sh --context=/etc/jetstream-backup/accounts --directory=/backups --recipients-file=recipients.txt
# Every step runs, even if an earlier one fails or hangs. The exit code is that of the first step that failed.

result=0

# Cancel the current step if the job is stopped. A shell does not forward signals.
trap 'kill $!; wait; exit 130' INT TERM

# Runs a command with a time limit. At the limit, the command is canceled, and two minutes later it is killed.
step() {
  limit=$1 command=$2 users=$2
  shift 2
  # A separate value goes to the same commands as its flag.
  for argument; do
    shift
    case ${argument%%=*} in
      --recipient | --recipients-file | --no-encryption | --incremental | --check | --expect-resets | --parallel) users=backup ;;
      --no-consumers | --memory-streams | --no-memory-streams | --window-size | --server | --creds | --js-domain) users=backup ;;
      --stream | --exclude) users='backup status' ;;
      --safety-directory) users='prune status' ;;
      --system-context | --exclude-account | --metrics-file) users=status ;;
      -*) users=$command ;;
    esac
    case $users in *"$command"*) set -- "$@" "$argument" ;; esac
  done
  timeout -k 120 "$limit" jetstream-backup "$command" "$@" &
  wait $!
  code=$?
  case $code in
    0) return ;;
    124) echo "jetstream-backup $command was canceled, because it did not finish within $limit." >&2 ;;
    *) echo "jetstream-backup $command exited with $code." >&2 ;;
  esac
  if [ "$result" -eq 0 ]; then result=$code; fi
}

step 6h backup "$@"
# A daily rule keeps one backup of each day. --keep-last also keeps a recent one that was taken by hand.
step 1h prune "$@" --keep-last=5 --keep-daily=7 --keep-weekly=4 --yes
step 10m status "$@" --max-age=26h
exit "$result"
