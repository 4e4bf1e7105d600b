import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { exportTgz, planRestore, verifyBackup } from '../../../src/engine';
import { hasStoredStream } from '../../../src/engine/backupSet/read/storeDirectory';
import { updateDrillFailures } from '../../../src/engine/catalog/logs/drillLog';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { readRestorePoints } from '../../support/engine/catalogRun';
import { runDrill } from '../../support/engine/drillRun';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { writeDamagedStore } from '../../support/salvage/damagedStore';
import { useStoreSite } from '../../support/salvage/storeSite';
import { withNatsServer } from '../../support/servers/natsServer';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { newestV1Version } from '../../support/servers/tools';
import { withDamagedStream } from '../../support/streams/damagedStream';
import { withClient } from '../../support/streams/sampleStreams';

const version = newestV1Version;

describe('a salvaged set and its store', () => {
  const site = useStoreSite(version);
  const { run } = useTool();
  let store: string;
  let location: string;
  let set: string;
  before(async () => {
    location = site.newFolder();
    store = await writeDamagedStore(site, (url) => runBackup(backupRequest(plainSettings(url), location)));
    set = (await site.salvage(store, { backupFolder: location })).directory ?? '';
  });
  const verify = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx))).result;
  const pack = (folder: string, ...names: string[]) => {
    const file = join(site.newFolder(), 'packed.tar.gz');
    execFileSync('tar', ['-czf', file, '-C', folder, ...names]);
    return file;
  };

  it('is listed as salvaged, and verifies', async () => {
    for (const selection of [[], ['--stream', 'S']]) {
      const { out } = await run(0, 'list', '--directory', location, '--name', 'test', ...selection);
      assert.match(out, /salvaged/);
      assert.doesNotMatch(out, /safety/);
    }
    await run(0, 'verify', set);
  });

  it('is offered by a restore without a source, and has its problems in its own plan', () =>
    withNatsServer({ version }, async ({ url }) => {
      const restore = ['restore', '--server', url, '--directory', location, '--dry-run'];
      const offered = await run(3, ...restore, '--name', 'test');
      assert.match(offered.out + offered.log, /A salvaged set has newer messages of stream S, up to sequence 20/);
      assert.ok((offered.out + offered.log).includes(`restore ${set}`), offered.out + offered.log);
      const { out, log } = await run(0, ...restore, set);
      assert.match(out + log, /Salvaged from a store directory: Lost 1 sequence: 15\./);
    }));

  it('passes a drill without a recorded server version, which clears an earlier failure', async () => {
    const backupFolder = site.newFolder();
    const directory = (await site.salvage(store, { backupFolder })).directory ?? '';
    const { started, finished } = await readManifest(directory);
    const times = { started: Date.parse(started), finished: Date.parse(finished) };
    await updateDrillFailures({ directory, ...times }, [], new Map([['S', 'Rejected.']]));
    assert.equal((await readRestorePoints(backupFolder)).size, 0);
    const { streams, backups, notes } = await runDrill(directory, version);
    assert.deepEqual([streams[0]?.outcome, backups[0]?.backupVersion], ['passed', undefined]);
    assert.deepEqual(notes, [
      `The backup does not record its server version, so the drill uses nats-server ${version}.`,
    ]);
    assert.equal((await readRestorePoints(backupFolder)).size, 1);
  });

  it('is not the base of an increment', () =>
    withNatsServer({ version }, async ({ url }) => {
      const backupFolder = site.newFolder();
      const directory = (await site.salvage(store, { backupFolder })).directory ?? '';
      await run(0, 'restore', directory, '--server', url, '--yes');
      await withClient(url, (nc) => nc.jetstream().publish('s', Buffer.from('later')));
      const { result } = await runBackup(backupRequest(plainSettings(url), backupFolder, { incremental: true }));
      assert.deepEqual([result.streams[0]?.messages, result.streams[0]?.increment], [20, undefined]);
    }));

  it('points to salvage for each form of a store', async () => {
    const volume = site.newFolder();
    mkdirSync(join(volume, 'config'));
    cpSync(store, join(volume, 'data', 'var', 'lib', 'nats'), { recursive: true });
    const stream = streamFolderOf(store, 'S');
    const sources = [
      ...[store, volume, dirname(stream), stream],
      ...[pack(store, '.'), pack(volume, 'data'), pack(dirname(stream), 'S'), pack(stream, '.')],
      pack(stream, ...readdirSync(stream).sort()),
    ];
    for (const source of sources) {
      const expected = { code: 'notABackup', message: /store directory.*Salvage it/ };
      await assert.rejects(verify(source), expected, source);
      const request = restoreRequest(plainSettings('nats://nats.invalid:1'), source);
      await assert.rejects(
        finishRun((ctx) => planRestore(request, ctx)),
        expected,
        source,
      );
    }
    const { out, log } = await run(1, 'verify', store);
    assert.match(out + log, /run:\n {2}jetstream-backup salvage \//);
  });

  it('still verifies an exported snapshot', async () => {
    const request = { source: set, target: site.newFolder(), parallel: 1 };
    const { result } = await finishRun((ctx) => exportTgz(request, ctx));
    assert.equal((await verify(result.files[0] ?? '')).whole, true);
  });

  it('ends the search in a large folder, but finds a store next to one', async () => {
    const root = site.newFolder();
    for (let index = 0; index < 600; index++) mkdirSync(join(root, `a${index}`));
    cpSync(store, join(root, 'z', 'nested'), { recursive: true });
    assert.equal(await hasStoredStream(root), false);
    cpSync(store, root, { recursive: true });
    assert.equal(await hasStoredStream(root), true);
  });

  it('points to salvage if a backup fails on a damaged record', () =>
    withDamagedStream({ version, messages: 100 }, async ({ url, damage }) => {
      await damage(50, 'body');
      const { result } = await runBackup(backupRequest(plainSettings(url), site.newFolder()));
      assert.match(result.streams[0]?.error?.message ?? '', /before you restart the server/);
      assert.deepEqual(result.streams[0]?.error?.steps, [{ kind: 'salvage' }]);
    }));
});
