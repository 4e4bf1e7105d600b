import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { readDecryptions } from '../../../src/engine/catalog/logs/decryptionLog';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { BucketClient } from '../../../src/engine/jobs/entries/bucketClient';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { compareConfiguration } from '../../../src/engine/jobs/configuration/compare/compareLive';
import { exportTgz } from '../../../src/engine/jobs/restore/extract/exportTgz';
import { BackupMessageReader } from '../../../src/engine/jobs/messages/backupMessageReader';
import type { ReplaceRequest } from '../../../src/engine/jobs/restore/replace/replaceStream';
import { discardRestorePlan } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { removeIdleArchives } from '../../../src/engine/jobs/source/fetchArchives';
import { canMount, withFullDisk } from '../../support/disk/fullDisk';
import { otherTestKey, setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { allowPlaintext, finishRun, plainSettings } from '../../support/engine/engineRun';
import { planReplace, runReplace } from '../../support/engine/replaceRun';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { isArchiveDownload, useRemoteBackups } from '../../support/storage/useRemoteBackups';
import { createBigStream } from '../../support/streams/bigStream';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

describe('restoring and browsing a set in object storage', () => {
  const remote = useRemoteBackups();
  const { s3, proxy, temp, url, backUp, archiveOf, flipBit, downloadedStreams, listScratchFolders } = remote;
  const signal = new AbortController().signal;
  const reader = new BackupMessageReader();
  const buckets = new BucketClient();
  const bucket = { kind: 'kv', name: 'settings' } as const;
  afterEach(async () => {
    await Promise.all([reader.dispose(), buckets.dispose()]);
  });

  const plan = (source: string, extra: Partial<ReplaceRequest> = {}) =>
    planReplace(url(), 'ORDERS', { source, safetyFolder: temp('safety') }, { streams: ['ORDERS'], ...extra });
  const readPage = async (source: string, from: bigint) =>
    (await finishRun((ctx) => reader.read({ source, stream: 'ORDERS' }, { from, limit: 1 }, ctx), signal)).result.page;
  const publishOrder = () => withClient(url(), (nc) => nc.jetstream().publish('orders.late', 'late'));

  for (const keys of [[], [testKey]]) {
    describe(keys.length === 0 ? 'without encryption' : 'with encryption @full', () => {
      useKeys(keys, keys);

      it('replaces a stream from one download that its plans share, and removes the copy', async () => {
        const set = await backUp();
        const original = await readStream(url(), 'ORDERS');
        await publishOrder();
        await discardRestorePlan((await plan(set)).plan);
        assert.equal((await runReplace(await plan(set))).replaced?.now, 'replaced');
        assert.deepEqual(await readStream(url(), 'ORDERS'), { ...original, lastSeq: original.lastSeq + 1 });
        assert.deepEqual([downloadedStreams(), listScratchFolders()], [['ORDERS'], []]);
        assert.ok(!proxy().requests.some(({ key }) => key.includes('EVENTS')));
        assert.equal((await readDecryptions(dirname(set))).length, keys.length);
      });

      it('restores the messages up to a sequence under a new name', async () => {
        const set = await backUp();
        const original = await readStream(url(), 'ORDERS');
        const overrides = { config: { subjects: ['cut'] } };
        const planned = await plan(set, {
          existing: 'fail',
          renameTo: 'CUT',
          overrides,
          filter: { until: { seq: 30n } },
        });
        assert.equal((await runReplace(planned)).outcome, 'restored');
        assert.deepEqual((await readStream(url(), 'CUT')).messages, original.messages.slice(0, 30));
        assert.deepEqual(listScratchFolders(), []);
        await deleteStream(url(), 'CUT');
      });

      it('reads concurrent pages of messages from one download', async () => {
        const set = await backUp();
        const pages = await Promise.all([readPage(set, 7n), readPage(set, 400n)]);
        assert.deepEqual(
          pages.map(({ messages }) => messages[0]?.seq),
          [7n, 400n],
        );
        await reader.dispose();
        assert.deepEqual([downloadedStreams(), listScratchFolders()], [['ORDERS'], []]);
      });

      it('reads a key, and its history across sets, keeping only the browsed copy', async () => {
        const location = await s3.newLocation();
        const older = await backUp(location);
        const source = await backUp(location);
        const { value } = (await finishRun((ctx) => buckets.read({ source, bucket }, { name: 'colour' }, ctx), signal))
          .result;
        assert.equal(Buffer.from(value).toString(), 'colour 5');
        const request = { bucket, name: 'colour', source, catalog: { locations: [location], context: 'test' } };
        for (let round = 0; round < 2; round++) {
          const { revisions, unreadable } = (await finishRun((ctx) => buckets.readHistory(request, ctx), signal))
            .result;
          assert.deepEqual([revisions.length, revisions[0]?.sources, unreadable], [3, [source, older], []]);
        }
        await finishRun((ctx) => buckets.list({ source, bucket }, { limit: 10 }, ctx), signal);
        await buckets.dispose();
        assert.deepEqual([downloadedStreams(), listScratchFolders()], [['KV_settings', 'KV_settings'], []]);
      });

      it('exports a stream as a tgz file', async () => {
        const request = { source: await backUp(), streams: ['ORDERS'], target: temp('out'), parallel: 2 };
        const [file = ''] = (await finishRun((ctx) => exportTgz(request, allowPlaintext(ctx)), signal)).result.files;
        assert.match(execFileSync('tar', ['tzf', file]).toString(), /msgs\/1\.blk/);
        assert.equal((await remote.verify(file)).result.archives[0]?.messages, 500);
        assert.deepEqual([downloadedStreams(), listScratchFolders()], [['ORDERS'], []]);
      });

      it('reports and reverts drift without a download or a key', async () => {
        const request = { settings: plainSettings(url()), source: await backUp() };
        setKeys([], []);
        const readDrift = async () =>
          (await finishRun((ctx) => compareConfiguration(request, ctx), signal)).result.pairs.filter(
            ({ compared }) => compared.state !== 'same',
          );
        await withClient(url(), (_, jsm) => jsm.streams.update('EVENTS', { description: 'changed' }));
        assert.equal((await readDrift()).length, 1);
        const { result } = await finishRun(
          (ctx) => planConfiguration({ ...request, updateStreams: true }, ctx),
          signal,
        );
        await finishRun(
          (ctx) => applyConfiguration({ ...request, confirmed: [], undoFolder: temp('undo') }, result, ctx),
          signal,
        );
        assert.deepEqual([await readDrift(), downloadedStreams()], [[], []]);
      });
    });
  }

  it('deletes no stream if the copy has expired and the set was pruned since the plan @quick', async () => {
    const set = await backUp();
    const original = await readStream(url(), 'ORDERS');
    const planned = await plan(set);
    await removeIdleArchives();
    await remote.deleteSet(set);
    await assert.rejects(runReplace(planned), { code: 'changedMeanwhile' });
    assert.deepEqual([await readStream(url(), 'ORDERS'), listScratchFolders()], [original, []]);
  });

  it('finishes a restore from its copy if the set is pruned after the plan', async () => {
    const set = await backUp();
    const planned = await plan(set);
    await remote.deleteSet(set);
    assert.equal((await runReplace(planned)).replaced?.now, 'replaced');
  });

  it('downloads again if the temporary folder was cleaned after the plan', async () => {
    const set = await backUp();
    const planned = await plan(set);
    await plan(set, { streams: ['EVENTS'] });
    rmSync(temp('tmp', listScratchFolders()[0] ?? ''), { recursive: true });
    assert.equal((await runReplace(planned)).replaced?.now, 'replaced');
    assert.deepEqual([downloadedStreams(), listScratchFolders()], [['EVENTS', 'ORDERS', 'ORDERS'], []]);
    await removeIdleArchives();
  });

  it('rejects and records a damaged archive under its address', async () => {
    const set = await backUp();
    const archive = await archiveOf(set, 'ORDERS');
    await flipBit(archive);
    const { error } = (await plan(set)).plan.streams[0] ?? {};
    assert.deepEqual([error?.code, error?.message.startsWith(archive)], ['archiveMismatch', true]);
    assert.equal((await new VerificationLog().read(set, 'failures')).length, 1);
    await assert.rejects(readPage(set, 1n), { code: 'archiveMismatch' });
    assert.deepEqual(listScratchFolders(), []);
  });

  it('creates no plan and records no damage if the store denies a download', async () => {
    const set = await backUp();
    proxy().inject((request) => (isArchiveDownload(request) ? 'denied' : undefined));
    await assert.rejects(plan(set), { code: 'storageDenied' });
    assert.deepEqual([await new VerificationLog().read(set), listScratchFolders()], [[], []]);
  });

  describe('with the wrong key', () => {
    useKeys([testKey], []);

    it('names the address, records no damage, and downloads nothing without any key', async () => {
      const set = await backUp();
      const archive = await archiveOf(set, 'ORDERS');
      for (const keys of [[], [otherTestKey]]) {
        setKeys([], keys);
        const { error } = (await plan(set)).plan.streams[0] ?? {};
        assert.deepEqual([error?.code, error?.message.startsWith(`${archive} is encrypted`)], ['keyRequired', true]);
        await assert.rejects(readPage(set, 1n), error ?? {});
        assert.equal(downloadedStreams().length, keys.length);
      }
      assert.deepEqual([await new VerificationLog().read(set), await readDecryptions(dirname(set))], [[], []]);
    });
  });

  it('restores and compares a backup of the NATS CLI that was copied into the bucket', async () => {
    const source = await s3.newLocation();
    const original = await readStream(url(), 'ORDERS');
    await runNatsCliOrThrow(['--server', url(), 'stream', 'backup', 'ORDERS', temp('account', 'ORDERS')]);
    await remote.copyIn(temp('account'), source);
    const { pairs } = (
      await finishRun(
        (ctx) => compareConfiguration({ settings: plainSettings(url()), source, streams: ['ORDERS'] }, ctx),
        signal,
      )
    ).result;
    assert.deepEqual(
      pairs.map(({ compared }) => compared.state),
      ['same', 'same', 'same'],
    );
    await deleteStream(url(), 'ORDERS');
    assert.equal((await runReplace(await plan(source))).outcome, 'restored');
    assert.deepEqual([await readStream(url(), 'ORDERS'), listScratchFolders()], [original, []]);
  });

  if (canMount()) {
    it('downloads nothing unless all selected archives fit, and frees idle copies first', async () => {
      const streams = ['BIG1', 'BIG2'];
      for (const name of streams) await createBigStream(url(), { name, megabytes: 3 });
      const set = await backUp();
      for (const name of streams) await deleteStream(url(), name);
      await withFullDisk(temp('small'), 5, async (folder) => {
        process.env['TMPDIR'] = folder;
        await assert.rejects(plan(set, { streams }), { code: 'diskFull', message: /Not enough disk space/ });
        assert.deepEqual(downloadedStreams(), []);
        for (const name of streams)
          assert.equal((await plan(set, { streams: [name] })).plan.streams[0]?.action, 'restore');
        await removeIdleArchives();
      });
    });
  }

  it('stops downloading the configuration files once a comparison is canceled', async () => {
    const names = Array.from({ length: 60 }, (_, index) => `MANY${index}`);
    await withClient(url(), (_, jsm) => Promise.all(names.map((name) => jsm.streams.add({ name }))));
    const request = { source: await backUp(), settings: plainSettings(url()) };
    await withClient(url(), (_, jsm) => Promise.all(names.map((name) => jsm.streams.delete(name))));
    const isDownload = ({ method, key }: { method: string; key: string }) =>
      method === 'GET' && key.includes('/config/stream_MANY');
    const abort = new AbortController();
    proxy().inject((each) => void (isDownload(each) && abort.abort()));
    await assert.rejects(
      finishRun((ctx) => compareConfiguration(request, ctx), abort.signal),
      { code: 'cancelled' },
    );
    // The downloads of the first comparison would be ahead of these.
    await finishRun((ctx) => compareConfiguration(request, ctx), signal);
    const canceled = proxy().requests.filter(isDownload).length - names.length;
    assert.ok(canceled > 0 && canceled < names.length / 2, `${canceled} downloads`);
  });

  it('compares a stream of a large set without listing the folders of the others', async () => {
    const names = Array.from({ length: 340 }, (_, index) => `MANY${index}`);
    await withClient(url(), (_, jsm) => Promise.all(names.map((name) => jsm.streams.add({ name }))));
    const source = await backUp();
    await withClient(url(), (_, jsm) => Promise.all(names.map((name) => jsm.streams.delete(name))));
    const request = { source, streams: ['ORDERS'], settings: plainSettings(url()) };
    const { result } = await finishRun((ctx) => compareConfiguration(request, ctx), signal);
    assert.deepEqual([result.pairs[0]?.compared.state, result.problems], ['same', []]);
    assert.equal(proxy().requests.filter(({ query }) => query.get('prefix')?.includes('MANY')).length, 0);
  });
});
