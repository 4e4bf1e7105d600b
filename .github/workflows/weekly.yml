# Runs the checks that take too long for every night. See docs/development/extended-checks.md.
name: Weekly tests

on:
  schedule:
    - cron: '43 5 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  matrix:
    uses: ./.github/workflows/full.yml
    with:
      script: test:matrix

  extended:
    strategy:
      fail-fast: false
      matrix:
        # Each run starts at other seeds. A failure prints the seed that repeats it.
        command:
          - soak -- --minutes 60 --seed ${{ github.run_number }}0000
          - model -- --runs 500 --seed ${{ github.run_number }}0000
          - model -- --chains --runs 100 --seed ${{ github.run_number }}0000
          - mutate -- --count 1000 --seed ${{ github.run_number }}0000
          - prove
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # The scripts build a NATS server with Go if it has no release.
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
          cache: false
      - uses: actions/cache/restore@v6
        with:
          path: ~/.cache/jetstream-backup-dev
          key: tools-${{ runner.os }}-${{ hashFiles('scripts/versions.json') }}
      - run: npm ci --no-audit --no-fund
      - run: npm run ${{ matrix.command }}

  # Has no cache, so that every download runs with each supported version of npm.
  clean-clone:
    strategy:
      fail-fast: false
      matrix:
        npm: [11, 12]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The scripts build a NATS program with Go if it has no release.
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
          cache: false
      - run: npm install --global npm@${{ matrix.npm }}
      - run: npm run demo -- --once
      - run: npm test -- server/automation/installation --grep 'the installed command-line tool'
