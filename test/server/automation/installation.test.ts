import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packCheckout, runNpm, runOrThrow } from '../../support/cli/installTool';
import { useTempDir } from '../../support/disk/tempDir';
import { withNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { createSampleStreams, deleteStream, readStream } from '../../support/streams/sampleStreams';

describe('the installed command-line tool', () => {
  const folder = useTempDir();
  const install = (...args: string[]) =>
    runNpm(['install', '--global', '--prefix', folder('prefix'), ...args], folder());

  async function assertBacksUpAndRestores(): Promise<void> {
    // Use the Node.js that started `npm test`. In CI, that is the oldest supported version.
    const node = process.env['npm_node_execpath'] ?? process.execPath;
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      const env = { PATH: [folder('prefix', 'bin'), dirname(node)].join(delimiter), HOME: folder(), NATS_URL: url };
      const run = (...args: string[]) => runOrThrow('jetstream-backup', [...args, '--name', 'prod'], folder(), env);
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

  it('backs up and restores after an offline install of the tarball @quick', async () => {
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

  it('backs up and restores after an install from a git URL', async function () {
    this.timeout(10 * 60_000);
    await install('--prefer-offline', `git+${pathToFileURL(await createRepository()).href}`);
    await assertBacksUpAndRestores();
  });
});
