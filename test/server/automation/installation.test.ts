import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packCheckout, runNpm, runOrThrow, runPackageCommand } from '../../support/cli/installTool';
import { useTempDir } from '../../support/disk/tempDir';
import { withNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { createSampleStreams, deleteStream, readStream } from '../../support/streams/sampleStreams';

describe('the installed command-line tool', () => {
  const folder = useTempDir();
  const install = (...args: string[]) =>
    runNpm(['install', '--global', '--prefix', folder('prefix'), ...args], folder());

  async function assertBacksUpAndRestores(): Promise<void> {
    // Use the Node.js that started `npm test`. In the main CI job, that is the oldest supported version.
    const node = process.env['npm_node_execpath'] ?? process.execPath;
    const commands = process.platform === 'win32' ? folder('prefix') : folder('prefix', 'bin');
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      const env = { PATH: [commands, dirname(node)].join(delimiter), HOME: folder(), NATS_URL: url };
      const run = (...args: string[]) =>
        runPackageCommand('jetstream-backup', [...args, '--name', 'prod'], folder(), env);
      await createSampleStreams(url);
      const original = await readStream(url, 'ORDERS');
      await run('backup');
      await deleteStream(url, 'ORDERS');
      await run('restore', '--stream', 'ORDERS', '--yes');
      assert.deepEqual(await readStream(url, 'ORDERS'), original);
    });
  }

  /** Commits the working tree's files to a new repository, so that the test covers uncommitted changes. */
  async function createRepository(): Promise<string> {
    const repository = folder('repository');
    const git = (cwd: string, ...args: string[]) => runOrThrow('git', args, cwd, { PATH: process.env['PATH'] });
    const files = (
      await git(
        repositoryRoot,
        '-c',
        'safe.directory=*',
        'ls-files',
        '-z',
        '--cached',
        '--others',
        '--exclude-standard',
      )
    ).split('\0');
    mkdirSync(repository);
    for (const file of files) {
      const source = join(repositoryRoot, file);
      if (file !== '' && !file.startsWith('test/') && existsSync(source)) cpSync(source, join(repository, file));
    }
    await git(repository, 'init');
    await git(repository, 'add', '.');
    await git(
      repository,
      '-c',
      'user.name=test',
      '-c',
      'user.email=test@example.com',
      'commit',
      '--quiet',
      '-m',
      'Test',
    );
    return repository;
  }

  it('backs up and restores after an offline install of the tarball', async () => {
    const { tarball, files } = await packCheckout(folder());
    assert.deepEqual(files.filter((path) => !/^(dist|docs)\//.test(path)).sort(), [
      'LICENSE',
      'README.md',
      'package.json',
    ]);
    // With an empty cache, the install fails if the package has a dependency.
    await install('--ignore-scripts', '--offline', '--cache', folder('empty-cache'), tarball);
    await assertBacksUpAndRestores();
  });

  it("backs up and restores after the pipeline example's install from a URL", async () => {
    const { tarball } = await packCheckout(folder());
    const server = createServer((_, response) => response.end(readFileSync(tarball))).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/jetstream-backup.tgz`;
    const flags = readInstallFlags('examples/github-actions.yaml');
    await install(...flags, '--cache', folder('empty-cache'), url).finally(() => server.close());
    await assertBacksUpAndRestores();
  });

  it('backs up and restores after an install from a git URL', async function () {
    this.timeout(10 * 60_000);
    const flags = readInstallFlags('reference/command-line.md');
    await install(...flags, '--prefer-offline', `git+${pathToFileURL(await createRepository()).href}`);
    await assertBacksUpAndRestores();
  });
});

/** Returns the other flags of the first `npm install --global` in a file of the manual. */
function readInstallFlags(path: string): string[] {
  const text = readFileSync(join(repositoryRoot, 'docs', path), 'utf8');
  const [, flags = ''] =
    /npm install --global((?: --\S+)*)/.exec(text) ?? assert.fail(`${path} has no install command`);
  return flags.split(' ').slice(1);
}
