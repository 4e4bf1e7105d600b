import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commands } from 'vscode';
import type { ExportTgzResult, ExtractToStoreResult, VerifyResult } from '../../src/extension/api';
import { writeStreamFolder } from '../support/streams/streamFolder';

describe('the export and extract commands @quick', () => {
  let folder: string;
  let source: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'extract-'));
    source = join(folder, 'data');
    for (const name of ['A', 'B']) {
      const config = { name, subjects: [name] };
      await writeStreamFolder(join(source, name), { format: 'v1', config, subjects: [name, name] });
    }
    mkdirSync(join(folder, 'store', 'jetstream'), { recursive: true });
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  const exportTgz = (options: object) => commands.executeCommand<ExportTgzResult>('jetstream.exportTgz', options);
  const extract = (options: object) =>
    commands.executeCommand<ExtractToStoreResult>('jetstream.extractToStore', options);

  it('export a stream as a .tgz file that can be verified as a backup', async () => {
    const target = join(folder, 'files');
    const { files } = await exportTgz({ source, target, streams: 'B' });
    assert.deepEqual(files, [join(target, 'stream_B.tgz')]);
    const verified = await commands.executeCommand<VerifyResult>('jetstream.verifyBackup', { source: target });
    assert.deepEqual([verified.whole, verified.archives[0]?.messages], [true, 2]);
  });

  it('extract streams into the data directory of a stopped server', async () => {
    const options = { source, storeDirectory: join(folder, 'store'), account: 'APP', confirm: 'stopped' };
    const { directories, streams } = await extract(options);
    assert.deepEqual(
      streams.map(({ name, outcome, error }) => [name, outcome, error?.message]),
      ['A', 'B'].map((name) => [name, 'extracted', undefined]),
    );
    assert.equal(directories.length, 2);
    for (const each of directories) assert.ok(existsSync(join(each, 'msgs', '1.blk')), each);
  });

  const invalidCalls: [name: string, run: () => Thenable<unknown>, code: string, option?: string][] = [
    ['no target', () => exportTgz({ source }), 'invalidOption', 'target'],
    ['no account', () => extract({ source, storeDirectory: folder }), 'invalidOption', 'account'],
    [
      'no data directory',
      () => extract({ source, storeDirectory: source, account: '$G' }),
      'invalidOption',
      'storeDirectory',
    ],
    ['an unknown option', () => exportTgz({ source, target: folder, force: true }), 'invalidOption', 'force'],
  ];
  for (const [name, run, code, option] of invalidCalls) {
    it(`reject a call with ${name}`, async () => {
      await assert.rejects(Promise.resolve(run()), (error: Error & { code?: string; option?: string }) => {
        assert.deepEqual([error.code, error.option], [code, option], error.message);
        return true;
      });
    });
  }
});
