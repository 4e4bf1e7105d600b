# Save this file as .github/workflows/nats.yaml, with the configuration files in nats/.
# Set the variables NATS_URL and TOOL_URL (the address of jetstream-backup-<version>.tgz), and the secrets
# NATS_READER_CREDS and NATS_DEPLOYER_CREDS.
name: NATS configuration
on:
  pull_request:
    paths: ['nats/**']
  push:
    branches: [main]
    paths: ['nats/**']
  schedule:
    - cron: '17 3 * * *'
permissions:
  contents: read
concurrency: nats-${{ github.event_name }}-${{ github.ref }}
jobs:
  nats:
    runs-on: ubuntu-latest
    env:
      NATS_URL: ${{ vars.NATS_URL }}
      # Name the consumers that your applications create, as in '--exclude-consumer=pod-* --exclude-consumer=audit'.
      EXCLUSIONS: ''
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Install the tool
        run: npm install --global --ignore-scripts --allow-remote=all '${{ vars.TOOL_URL }}'
      - name: Write the credentials
        env:
          CREDS: ${{ github.event_name == 'push' && secrets.NATS_DEPLOYER_CREDS || secrets.NATS_READER_CREDS }}
        run: printenv CREDS > "$RUNNER_TEMP/nats.creds"
      # An edit that deletes messages fails this step and the next. A runner's disk would not keep the safety backup,
      # so run the command from the plan on a machine that does, and then run this check again.
      - name: Show the plan
        if: github.event_name == 'pull_request'
        run: jetstream-backup apply nats --update-streams --dry-run --check $EXCLUSIONS --creds "$RUNNER_TEMP/nats.creds"
      - name: Apply the files
        if: github.event_name == 'push'
        run: jetstream-backup apply nats --update-streams --yes $EXCLUSIONS --creds "$RUNNER_TEMP/nats.creds"
      - name: Check for drift
        if: github.event_name == 'schedule'
        run: jetstream-backup drift nats $EXCLUSIONS --creds "$RUNNER_TEMP/nats.creds"
