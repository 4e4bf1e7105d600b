name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: actions/cache@v6
        with:
          path: ~/.cache/jetstream-backup-dev
          key: tools-${{ runner.os }}-${{ hashFiles('scripts/versions.json') }}
      # Provide a display, so that the host tests run in desktop VS Code.
      - run: xvfb-run --auto-servernum bash .ci/run
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: results
          path: |
            jetstream-backup.vsix
            test-results

  without-servers:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci --no-audit --no-fund
      - run: npm run package
      # Bypass npm, because PowerShell would swallow the `--` separator.
      - run: node scripts/test.mjs --unit

  desktop-vscode:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-latest, vscode: oldest, display: xvfb-run --auto-servernum }
          - { os: macos-latest, vscode: desktop }
          - { os: windows-latest, vscode: desktop }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:
      JETSTREAM_VSCODE: ${{ matrix.vscode }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # The scripts build a NATS program with Go if it has no release for this platform.
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
          cache: false
      - uses: actions/cache/restore@v6
        with:
          path: ~/.cache/jetstream-backup-dev
          key: tools-${{ runner.os }}-${{ hashFiles('scripts/versions.json') }}
      - run: npm ci --no-audit --no-fund
      - run: npm run package
      - run: ${{ matrix.display }} npm test -- host/activation host/backupRestore --vsix jetstream-backup.vsix
        shell: bash
