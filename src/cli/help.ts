/** Text that `--help` prints. */
export const helpText = `Backs up NATS JetStream, verifies backups and detects drift. Never modifies a server.

Usage: node cli.js <command> [options]

Commands:
  backup              Create a verified backup set in <directory>/<context>/<UTC time>
  verify [source]     Verify that a backup is intact, without a server
                      (default source: the context's newest backup set)
  drift [source]      Compare configuration files or a backup with the server
                      (default source: <directory>/<context>/config)

Options:
  --context <name>    The NATS CLI context to use
                      (default: $NATS_CONTEXT, then the selected context)
  --directory <path>  The backup folder (default: jetstream-backups)
  --stream <name>     backup, drift: include only this stream; may be repeated
  --no-data           backup: back up the configuration only
  --no-consumers      backup: exclude consumers
  --parallel <1-8>    backup, verify: large streams to process concurrently (default: 2)
  --allow-programs    backup, drift: allow the context to run op or nsc to get its secrets
  --json              Print the result as one JSON object
  --quiet             Do not print log messages or progress to standard error
  --version           Print the version
  -h, --help          Print this help

Exit codes:
  0    ok             The command completed and found no problems
  1    failed         The command failed without a result
  2    invalid        An option is missing, unknown or invalid
  3    incomplete     Part of the result is missing or unverified
  4    damaged        The backup is damaged
  5    drifted        The server differs from the files
  130  cancelled      Interrupted by Ctrl-C or SIGTERM; completed streams are kept
`;
