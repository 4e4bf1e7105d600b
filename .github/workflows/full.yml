name: Full tests

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:
  workflow_call:
    inputs:
      script:
        description: The npm script to run, test:full or test:matrix.
        type: string
        default: test:full
      vsix-artifact:
        description: The artifact with the VSIX to test. By default, each shard builds one.
        type: string
        default: ''

permissions:
  contents: read

jobs:
  full:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.script == 'test:matrix' && 360 || 60 }}
    steps:
      # The compatibility tests build earlier releases.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: actions/cache@v6
        with:
          path: ~/.cache/jetstream-backup-dev
          key: tools-${{ runner.os }}-${{ hashFiles('scripts/versions.json') }}
      # MinIO, its client and Garage come only from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The tests build their applications with Go.
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
          cache-dependency-path: test/support/application/*/go.sum
      # The scripts install these packages only as root.
      - name: Install Wine and the MQTT clients
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends wine wine64 mosquitto-clients
      - run: npm ci --no-audit --no-fund
      - if: ${{ !inputs.vsix-artifact }}
        run: npm run package
      - if: inputs.vsix-artifact
        uses: actions/download-artifact@v8
        with:
          name: ${{ inputs.vsix-artifact }}
      # Provide a display, so that the host tests run in desktop VS Code.
      - run: >-
          xvfb-run --auto-servernum npm run ${{ inputs.script || 'test:full' }} -- --shard ${{ matrix.shard }}/4
          --vsix jetstream-backup.vsix --screenshots
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: results-${{ matrix.shard }}
          path: test-results
