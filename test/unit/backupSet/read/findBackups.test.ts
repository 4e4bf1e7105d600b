import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import {
  findBackups,
  type FindBackupsOptions,
  type FoundBackup,
} from '../../../../src/engine/backupSet/read/findBackups';
import { useTempDir } from '../../../support/disk/tempDir';
import { skipUnderWine } from '../../../support/skipUnderWine';
import { archiveBytes, buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('findBackups', () => {
  const temp = useTempDir();

  async function find(options: FindBackupsOptions = {}): Promise<FoundBackup[]> {
    const found: FoundBackup[] = [];
    for await (const backup of findBackups(temp(), options)) found.push(backup);
    return found;
  }

  /** Returns the kind of each backup and its path relative to the searched folder. */
  const kindsAndPaths = (found: FoundBackup[]) => found.map(({ kind, path }) => `${kind} ${relative(temp(), path)}`);

  function createStreamFolder(...parts: string[]): void {
    mkdirSync(temp(...parts), { recursive: true });
    writeFileSync(temp(...parts, 'backup.json'), JSON.stringify({ config: { name: 'ORDERS' }, state: {} }));
    writeFileSync(temp(...parts, 'stream.tar.s2'), archiveBytes);
  }

  it('finds archives next to configuration files, as the old NATS CLI wrote them', async () => {
    createStreamFolder('old');
    writeFileSync(temp('old', 'stream_ORDERS.json'), '{}');
    mkdirSync(temp('tgz'));
    writeFileSync(temp('tgz', 'stream_A.tgz'), archiveBytes);
    writeFileSync(temp('tgz', 'stream_B.tgz'), archiveBytes);
    mkdirSync(temp('other'));
    writeFileSync(temp('other', 'module.tgz'), archiveBytes);
    assert.deepEqual(await find(), [
      { kind: 'flatFolder', path: temp('old'), archives: 1, configurations: 1 },
      { kind: 'flatFolder', path: temp('tgz'), archives: 2, configurations: 0 },
    ]);
  });

  it('finds sets with their statistics and recognizes a set that is being written', async () => {
    const set = await startSampleSet(temp(), ['A', 'B', 'C']);
    await writeStreamData(set, 'A');
    await writeStreamData(set, 'B');
    const path = await set.finish(buildManifestContent(['A', 'B', 'C'], { C: 'failed' }));
    const running = await startSampleSet(temp(), ['A']);
    const found = await find();
    assert.deepEqual(found, [
      { kind: 'partial', path: running.path, abandoned: false },
      {
        kind: 'set',
        path,
        summary: {
          context: 'local',
          started: '2026-11-23T12:00:00.789Z',
          finished: '2026-11-23T12:00:04.000Z',
          serverVersion: '2.14.9',
          outcomes: { backedUp: 2, configurationOnly: 0, failed: 1, cancelled: 0 },
          isIncomplete: true,
          partial: 0,
          verified: 2,
          messages: 6,
          bytes: 240,
          archiveBytes: 2 * archiveBytes.length,
        },
      },
    ]);
    await running.discard();
  });

  it('finds configuration folders and undo folders next to sets', async () => {
    const write = (...parts: string[]) => {
      mkdirSync(temp(...parts.slice(0, -1)), { recursive: true });
      writeFileSync(temp(...parts), '{}');
    };
    for (const name of ['stream_A.json', 'stream_A_consumer_C.json', 'stream_A_consumer_D.json', 'notes.json']) {
      write('prod', 'config', name);
    }
    for (const time of ['2026-11-23T12-00-00Z', '2026-11-23T12-00-00Z-2', '2026-11-23T12-00-00Z-10']) {
      write('prod', 'undo', time, 'stream_A.json');
    }
    write('old', 'stream_B.json');
    mkdirSync(temp('other', 'undo'), { recursive: true });
    const set = await startSampleSet(temp(), ['A']);
    await writeStreamData(set, 'A');
    const path = await set.finish(buildManifestContent(['A']));
    const found = (await find()).filter((each) => each.path !== path);
    assert.deepEqual(found, [
      { kind: 'configurationFolder', path: temp('old'), streams: 1, consumers: 0 },
      { kind: 'configurationFolder', path: temp('prod', 'config'), streams: 1, consumers: 2 },
      {
        kind: 'undoFolder',
        path: temp('prod', 'undo'),
        saved: ['2026-11-23T12-00-00Z-10', '2026-11-23T12-00-00Z-2', '2026-11-23T12-00-00Z'],
      },
    ]);
  });

  it('finds NATS CLI backups, and treats a folder as an account only if each subfolder is named after its stream', async () => {
    createStreamFolder('one', 'deep', 'ORDERS');
    mkdirSync(temp('one', 'deep', 'MEMORY'));
    assert.deepEqual(await find(), [{ kind: 'accountFolder', path: temp('one', 'deep'), streamFolders: 1 }]);
    createStreamFolder('one', 'deep', 'ORDERS-before-migration');
    assert.deepEqual(kindsAndPaths(await find()), [
      `streamFolder ${join('one', 'deep', 'ORDERS')}`,
      `streamFolder ${join('one', 'deep', 'ORDERS-before-migration')}`,
    ]);
    createStreamFolder('one', 'deep');
    assert.deepEqual(kindsAndPaths(await find()), [`streamFolder ${join('one', 'deep')}`]);
  });

  it('still searches other subfolders if a stream folder is directly in the backup folder', async () => {
    createStreamFolder('ORDERS');
    createStreamFolder('prod', 'x', 'ORDERS');
    assert.deepEqual(kindsAndPaths(await find()), ['streamFolder ORDERS', `accountFolder ${join('prod', 'x')}`]);
  });

  it('respects the depth limit and skips .git, node_modules and link loops', async function () {
    skipUnderWine(this, 'symbolic links and junctions');
    createStreamFolder('1', '2', '3', 'ORDERS');
    createStreamFolder('.git', 'ORDERS');
    createStreamFolder('node_modules', 'x', 'ORDERS');
    symlinkSync(temp(), temp('1', 'round'), 'junction');
    assert.deepEqual(kindsAndPaths(await find({ depth: 3 })), []);
    assert.deepEqual(kindsAndPaths(await find({ depth: 4 })), [`accountFolder ${join('1', '2', '3')}`]);
  });

  it('reports a damaged manifest and still finds the other sets', async () => {
    const set = await startSampleSet(temp('z'), ['A']);
    await writeStreamData(set, 'A');
    await set.finish(buildManifestContent(['A']));
    mkdirSync(temp('a'));
    writeFileSync(temp('a', 'manifest.json'), '{"kind":"jetstream-backup-set","version":1}');
    mkdirSync(temp('b'));
    writeFileSync(temp('b', 'manifest.json'), '{"name":"a web app"}');
    const found = await find();
    assert.deepEqual(
      found.map((each) => [each.kind, 'problem' in each ? each.problem.code : undefined]),
      [
        ['damaged', 'archiveDamaged'],
        ['set', undefined],
      ],
    );
  });

  it('finds nothing in a folder that does not exist', async () => {
    for await (const found of findBackups(temp('gone'))) assert.fail(found.path);
  });

  it('fails with the code cancelled if the signal is aborted', async () => {
    const abort = new AbortController();
    abort.abort();
    await assert.rejects(find({ signal: abort.signal }), { code: 'cancelled' });
  });
});
