/** Text that `--help` prints. */
export const help = `Backs up NATS JetStream, verifies backups and finds drift. Changes nothing on a server.

Usage: node cli.js <command> [options]

Commands:
  backup              Make a verified set in <directory>/<context>/<UTC time>
  verify [source]     Prove a backup whole, without a server
                      (default source: the newest set of the context)
  drift [source]      Compare configuration files or a backup with the server
                      (default source: <directory>/<context>/config)

Options:
  --context <name>    A context of the nats command line
                      (default: $NATS_CONTEXT, then the selected one)
  --directory <path>  The backup folder (default: jetstream-backups)
  --stream <name>     backup, drift: only this stream; may be repeated
  --no-data           backup: configuration only
  --no-consumers      backup: without consumers
  --parallel <1-8>    backup, verify: large streams at once (default: 2)
  --allow-programs    backup, drift: let the context run op or nsc for its secrets
  --json              Print the result as one JSON object
  --quiet             Print no log and no progress to standard error
  --version           Print the version
  -h, --help          Print this text

Exit codes:
  0    ok             All was done, and nothing is wrong
  1    failed         There is no result
  2    invalid        An option is missing, unknown or wrong
  3    incomplete     A part is missing or unproved
  4    damaged        The backup is not whole
  5    drifted        The server differs from the files
  130  cancelled      Ended by Ctrl-C or SIGTERM; whole streams are kept
`;
