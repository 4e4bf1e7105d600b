import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { inspectSource } from '../../../src/engine/backupSet/read/inspectSource';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { readDecompressedTar } from '../../support/disk/readDecompressedTar';
import { eachServer } from '../../support/servers/eachServer';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { backUpWithOldNatsCli } from '../../support/servers/natsCli';
import { withNatsServer } from '../../support/servers/natsServer';
import {
  deleteStream,
  createSampleStreams,
  readStream,
  withClient,
  type RestorableStreamState,
} from '../../support/streams/sampleStreams';
import { useSuiteTempDir, useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';

const streams = ['EVENTS', 'KV_settings', 'ORDERS'];
const oldestVersion = natsServerVersions[0] ?? '';
/**
 * Streams whose archives the tests arrange in legacy folder layouts. KV_settings is excluded because the tests use only
 * its configuration.
 */
const archivedStreams = ['EVENTS', 'ORDERS'];

describe('old backups', () => {
  const fixtureDir = useSuiteTempDir();
  const original = new Map<string, RestorableStreamState>();
  /** Folder that contains a backup of the oldest server version, written by the legacy NATS CLI. */
  const legacyBackupFolder = fixtureDir('old');
  /** Returns the path of a stream's raw V1 archive from the oldest server. */
  const rawArchivePath = (stream: string) => fixtureDir('raw', 'data', stream, 'stream.tar.s2');

  before(async () => {
    await withNatsServer({ version: oldestVersion }, async ({ url }) => {
      await createSampleStreams(url);
      for (const stream of streams) original.set(stream, await readStream(url, stream));
      await backUpWithOldNatsCli(url, legacyBackupFolder);
      const { result } = await runBackup(backupRequest(plainSettings(url), fixtureDir('sets')));
      renameSync(result.directory ?? '', fixtureDir('raw'));
    });
  });

  eachServer('restore', (server) => {
    const temp = useTempDir();
    const settings = () => plainSettings(server().url);

    async function plan(source: string) {
      const request = { settings: settings(), source, updateStreams: false };
      return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    }

    /**
     * Applies the configuration in a backup source. Returns the created streams and consumers and the problems in the
     * plan.
     */
    async function restoreConfiguration(source: string): Promise<{ created: string[]; problems: string[] }> {
      const planned = await plan(source);
      const request = { settings: settings(), confirmed: [], undoFolder: temp('undo') };
      const { applied, failed } = (await finishRun((ctx) => applyConfiguration(request, planned, ctx))).result;
      assert.deepEqual(failed, []);
      for (const { differences } of applied) assert.deepEqual(differences, []);
      const created = applied.map(({ action, stream, consumer }) => `${action} ${stream}/${consumer ?? ''}`);
      return { created, problems: planned.problems.map(({ message }) => message) };
    }

    async function assertRestores(source: string, count: number): Promise<void> {
      const { result } = await runRestore(restoreRequest(settings(), source));
      assert.equal(result.streams.length, count);
      for (const { name, outcome, differences, error } of result.streams) {
        assert.equal(outcome, 'restored', error?.message);
        assert.deepEqual(differences, []);
        assert.deepEqual(await readStream(server().url, name), original.get(name), name);
      }
    }

    afterEach(async () => {
      await withClient(server().url, async (_, jsm) => {
        for (const { config } of await jsm.streams.list().next()) await jsm.streams.delete(config.name);
      });
    });

    it('creates streams and consumers from the envelopes of the legacy NATS CLI', async () => {
      const { created, problems } = await restoreConfiguration(legacyBackupFolder);
      assert.deepEqual(created, [
        'create EVENTS/',
        'create KV_settings/',
        'create ORDERS/',
        'create ORDERS/DISPATCH',
        'create ORDERS/NEW',
      ]);
      assert.deepEqual(problems, []);
    });

    it('restores only the last stream of a flat folder, because the other streams have no data', async () => {
      const source = await inspectSource(legacyBackupFolder);
      const streamsWithData = source.streams.map(({ name }) => name);
      assert.deepEqual([source.kind, streamsWithData.length], ['flatFolder', 1]);
      assert.deepEqual([...streamsWithData, ...(source.configurationOnly ?? [])].sort(), streams);
      await assertRestores(legacyBackupFolder, 1);
      const { plan: restorePlan } = await runRestore(
        restoreRequest(settings(), legacyBackupFolder, { streams: source.configurationOnly ?? [] }),
      );
      for (const { action, error } of restorePlan.streams) {
        assert.equal(action, 'refused');
        assert.match(error?.message ?? '', /only the configuration of stream/);
      }
    });

    it('accepts stream_*.tgz compressed with S2 or gzip, with or without a configuration file', async () => {
      mkdirSync(temp('tgz'));
      mkdirSync(temp('alone'));
      for (const stream of archivedStreams)
        copyFileSync(join(legacyBackupFolder, `stream_${stream}.json`), temp('tgz', `stream_${stream}.json`));
      copyFileSync(join(legacyBackupFolder, 'stream_KV_settings.json'), temp('tgz', 'stream_KV_settings.json'));
      copyFileSync(rawArchivePath('EVENTS'), temp('tgz', 'stream_EVENTS.tgz'));
      writeFileSync(temp('tgz', 'stream_ORDERS.tgz'), gzipSync(readDecompressedTar(rawArchivePath('ORDERS'))));
      await assertRestores(temp('tgz'), archivedStreams.length);
      for (const stream of archivedStreams) await deleteStream(server().url, stream);
      copyFileSync(temp('tgz', 'stream_ORDERS.tgz'), temp('alone', 'stream_ORDERS.tgz'));
      copyFileSync(rawArchivePath('EVENTS'), temp('alone', 'stream_EVENTS.tgz'));
      await assertRestores(temp('alone'), archivedStreams.length);
      for (const stream of archivedStreams) await deleteStream(server().url, stream);
      await assertRestores(temp('alone', 'stream_ORDERS.tgz'), 1);
    });

    it('rejects an archive that is named after another stream', async () => {
      const source = temp('stream_X.tgz');
      copyFileSync(rawArchivePath('ORDERS'), source);
      const { plan: restorePlan } = await runRestore(restoreRequest(settings(), source));
      const nameMismatchPattern = /stream_X\.tgz is named for stream X, but it contains stream ORDERS/;
      assert.match(restorePlan.streams[0]?.error?.message ?? '', nameMismatchPattern);
      const verified = await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx));
      assert.match(verified.result.archives[0]?.problems[0]?.message ?? '', nameMismatchPattern);
    });

    it('accepts a gzip archive whose tar is padded with zeros', async () => {
      const tar = readDecompressedTar(rawArchivePath('ORDERS'));
      const padded = Buffer.concat([tar, Buffer.alloc(-tar.length & 10239), Buffer.alloc(3 * 1024 * 1024)]);
      writeFileSync(temp('stream_ORDERS.tgz'), gzipSync(padded));
      await assertRestores(temp(), 1);
    });

    it('rejects damaged archives without uploading them', async () => {
      const intactArchive = gzipSync(readDecompressedTar(rawArchivePath('ORDERS')));
      const damages: [name: string, bytes: Buffer, code: string][] = [
        ['cut', intactArchive.subarray(0, intactArchive.length - 100), 'archiveTruncated'],
        ['flipped', flipBit(intactArchive, intactArchive.length >> 1), 'archiveDamaged'],
        ['checksum', flipBit(intactArchive, intactArchive.length - 6), 'archiveDamaged'],
        ['short', gzipSync(readDecompressedTar(rawArchivePath('ORDERS')).subarray(0, -2048)), 'archiveTruncated'],
        ['empty', gzipSync(Buffer.alloc(0)), 'archiveTruncated'],
        ['cut S2', readFileSync(rawArchivePath('ORDERS')).subarray(0, -20), 'archiveTruncated'],
        ['text', Buffer.from('no archive'), 'archiveDamaged'],
      ];
      for (const [name, bytes, code] of damages) {
        writeFileSync(temp('stream_ORDERS.tgz'), bytes);
        const { plan: restorePlan } = await runRestore(restoreRequest(settings(), temp()));
        assert.deepEqual(
          restorePlan.streams.map(({ action, error }) => [action, error?.code]),
          [['refused', code]],
          `${name}: ${restorePlan.streams[0]?.error?.message}`,
        );
        const request = { source: temp(), parallel: 1 };
        assert.equal((await finishRun((ctx) => verifyBackup(request, ctx))).result.whole, false, name);
      }
      assert.deepEqual(await listStreamNames(server().url), []);
    });

    it('restores the configuration of consumers that exist only in the archive', async () => {
      mkdirSync(temp('alone'));
      writeFileSync(temp('alone', 'stream_ORDERS.tgz'), gzipSync(readDecompressedTar(rawArchivePath('ORDERS'))));
      const expected = ['create ORDERS/', 'create ORDERS/DISPATCH', 'create ORDERS/NEW'];
      assert.deepEqual((await restoreConfiguration(temp('alone'))).created, expected);
      await deleteStream(server().url, 'ORDERS');
      mkdirSync(temp('data'));
      mkdirSync(temp('data', 'ORDERS'));
      for (const file of readdirSync(fixtureDir('raw', 'data', 'ORDERS'))) {
        copyFileSync(fixtureDir('raw', 'data', 'ORDERS', file), temp('data', 'ORDERS', file));
      }
      for (const source of [temp('data', 'ORDERS'), temp('data')]) {
        assert.deepEqual((await restoreConfiguration(source)).created, expected);
        await deleteStream(server().url, 'ORDERS');
      }
      writeFileSync(temp('data', 'ORDERS', 'stream.tar.s2'), readFileSync(rawArchivePath('ORDERS')).subarray(0, -20));
      const { created, problems } = await restoreConfiguration(temp('data'));
      assert.deepEqual(created, expected.slice(0, 1));
      assert.match(problems.join(), /Cannot read the consumers of stream ORDERS from /);
    });
  });

  eachServer('written by the legacy NATS CLI', (server, version) => {
    it('can be created and restored on every server version', async () => {
      await createSampleStreams(server().url);
      const folder = fixtureDir(`old ${version}`);
      await backUpWithOldNatsCli(server().url, folder);
      const { streams: backedUpStreams } = await inspectSource(folder);
      const [stream] = backedUpStreams;
      assert.ok(stream && existsSync(stream.archivePath ?? ''));
      const before = await readStream(server().url, stream.name);
      await deleteStream(server().url, stream.name);
      const { result, plan } = await runRestore(restoreRequest(plainSettings(server().url), folder));
      assert.deepEqual(
        result.streams.map(({ outcome }) => outcome),
        ['restored'],
        JSON.stringify(result.streams),
      );
      assert.deepEqual(await readStream(server().url, stream.name), before);
      assert.equal(plan.streams[0]?.upload?.summary.format, hasArchiveV2(version) ? 'v2' : 'v1');
      assert.match(plan.streams[0]?.warnings.map(textOfWarning).join() ?? '', /contains only the configuration of/);
    });
  });
});

function flipBit(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ 0x10, at);
  return copy;
}

async function listStreamNames(url: string): Promise<string[]> {
  return await withClient(url, async (_, jsm) => (await jsm.streams.list().next()).map(({ config }) => config.name));
}
