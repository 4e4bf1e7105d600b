# Publishes the version in package.json. See docs/development/releasing.md for the prerequisites.
name: Release

on:
  workflow_dispatch:
    inputs:
      channel:
        description: Release channel. A pre-release reaches only users who have opted in.
        type: choice
        options: [pre-release, release]
        default: pre-release

permissions:
  contents: read

concurrency: release

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Check that the version is new and in the changelog
        run: |
          version=$(jq -r .version package.json)
          if ! grep -qxF "## $version" CHANGELOG.md; then
            echo "::error::CHANGELOG.md has no heading '## $version'."
            exit 1
          fi
          if grep -qiE '^#+ +\[?Unreleased' CHANGELOG.md; then
            echo "::error::CHANGELOG.md still has an 'Unreleased' section. Move its entries to '## $version'."
            exit 1
          fi
          if git ls-remote --exit-code --tags origin "v$version"; then
            echo "::error::$version is published already. Raise the version in package.json."
            exit 1
          fi
      # The channel is written into the VSIX, so the file that is tested is the file that is published.
      - run: xvfb-run --auto-servernum bash .ci/run ${{ inputs.channel == 'pre-release' && '--pre-release' || '' }}
      - uses: actions/upload-artifact@v7
        with:
          name: vsix
          path: jetstream-backup.vsix
          if-no-files-found: error
      # Without scripts, npm packs the bundle that was tested.
      - run: npm pack --ignore-scripts
      - name: Run the tool from its tarball, outside the checkout
        working-directory: ${{ runner.temp }}
        run: npx --yes --offline "file:$(echo "$GITHUB_WORKSPACE"/jetstream-backup-*.tgz)" --version
      - uses: actions/upload-artifact@v7
        with:
          name: tarball
          path: jetstream-backup-*.tgz
          if-no-files-found: error

  full:
    needs: build
    uses: ./.github/workflows/full.yml
    with:
      vsix-artifact: vsix

  # One job per destination, so that a failed upload can be rerun separately.
  marketplace:
    name: Visual Studio Marketplace
    needs: full
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: marketplaces
    # The job exchanges its OpenID Connect token for a short-lived Marketplace token.
    # Azure DevOps is retiring the global personal access tokens.
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: vsix
      # If the publisher cannot use trusted publishing, use Microsoft Entra ID:
      # 1. Create a managed identity with a federated credential for this repository's environment "marketplaces".
      # 2. Add the identity to the publisher as a member with the Contributor role.
      # 3. Set the environment's variables AZURE_CLIENT_ID and AZURE_TENANT_ID.
      - if: vars.AZURE_CLIENT_ID != ''
        uses: azure/login@v3
        with:
          client-id: ${{ vars.AZURE_CLIENT_ID }}
          tenant-id: ${{ vars.AZURE_TENANT_ID }}
          allow-no-subscriptions: true
      - run: npx --yes --ignore-scripts @vscode/vsce@4.1.1 publish "$AUTHENTICATION" --packagePath jetstream-backup.vsix
        env:
          AUTHENTICATION: ${{ vars.AZURE_CLIENT_ID != '' && '--azure-credential' || '--oidc' }}

  open-vsx:
    name: Open VSX
    needs: full
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: marketplaces
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: vsix
      - run: npx --yes --ignore-scripts ovsx@1.4.0 publish jetstream-backup.vsix
        env:
          OVSX_PAT: ${{ secrets.OVSX_PAT }}

  # npm allows trusted publishing only for a package that exists, so this job fails in the first release:
  # 1. Download the run's artifact "tarball", and publish it from your own account with
  #    npm publish ./jetstream-backup-<version>.tgz
  # 2. In the package's settings on npm, add a trusted publisher for this repository, the workflow release.yml and the
  #    environment "marketplaces". Under "Allowed actions", select "npm publish", because this job does not stage releases.
  # 3. Choose "Re-run failed jobs". The job finds its file on npm, and the release continues.
  npm:
    needs: full
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: marketplaces
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: tarball
      # The first version is published by hand, so the job accepts that npm already has this very file.
      - run: |
          tarball=$(echo ./jetstream-backup-*.tgz)
          version=$(tar -xOf "$tarball" package/package.json | jq -r .version)
          published=$(npm view "jetstream-backup@$version" dist.shasum || true)
          if [ "$published" != "$(sha1sum "$tarball" | cut -d ' ' -f 1)" ]; then
            npm publish "$tarball" --ignore-scripts --tag ${{ inputs.channel == 'pre-release' && 'next' || 'latest' }}
          fi

  tag:
    needs: [marketplace, open-vsx, npm]
    runs-on: ubuntu-latest
    timeout-minutes: 5
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: vsix
      - uses: actions/download-artifact@v8
        with:
          name: tarball
      - run: |
          version=$(jq -r .version package.json)
          awk -v heading="## $version" '/^## / { inside = ($0 == heading); next } inside' CHANGELOG.md > notes.md
          gh release create "v$version" jetstream-backup.vsix "jetstream-backup-$version.tgz" \
            --target "$GITHUB_SHA" --notes-file notes.md --prerelease=${{ inputs.channel == 'pre-release' }}
        env:
          GH_TOKEN: ${{ github.token }}
