import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isBackupError, type ErrorCode } from '../../../../src/engine/errors';
import { extractToStore } from '../../../../src/engine/jobs/restore/extract/extractToStore';
import type { ExtractToStoreRequest } from '../../../../src/engine/jobs/restore/extract/extractRequest';
import type { ExtractedStream } from '../../../../src/engine/results/runResults';
import { detectFolderUsage } from '../../../../src/engine/serverStore/assertServerStopped';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';
import { writeStreamFolder, type SyntheticBackup } from '../../../support/streams/streamFolder';
import { encodeS2, buildStreamMetaFiles, buildTar } from '../../archive/makeArchive';

const neverAborted = new AbortController().signal;

describe('extractToStore', () => {
  const temp = useTempDir();
  const streams = () => temp('store', 'jetstream', '$G', 'streams');
  const commonOptions = { parallel: 1 };

  beforeEach(() => mkdirSync(temp('store', 'jetstream'), { recursive: true }));

  async function extract(
    overrides: Partial<ExtractToStoreRequest> = {},
    signal = neverAborted,
  ): Promise<ExtractedStream[]> {
    const destination = { storeDirectory: temp('store'), account: '$G', confirm: 'stopped' };
    return (
      await finishRun(
        (ctx) => extractToStore({ source: temp('S'), ...destination, ...commonOptions, ...overrides }, ctx),
        signal,
      )
    ).result.streams;
  }

  const createBackup = (backup: Partial<SyntheticBackup> = {}, folder = 'S') =>
    writeStreamFolder(temp(folder), {
      format: 'v1',
      config: { name: folder, subjects: ['s'] },
      subjects: ['s'],
      ...backup,
    });

  async function assertRejected(
    code: ErrorCode,
    text: RegExp,
    overrides: Partial<ExtractToStoreRequest> = {},
  ): Promise<void> {
    const [stream] = await extract(overrides);
    assert.equal(stream?.error?.code, code, stream?.error?.message);
    assert.match(stream.error.message, text);
    assert.deepEqual(readdirSync(temp('store', 'jetstream')), []);
  }

  it('converts a V2 archive, and reports the settings that the server cannot load', async () => {
    const config = { name: 'S', subjects: ['s'], storage: 'memory', allow_msg_ttl: true };
    const consumer = { durable_name: 'C', mem_storage: true, filter_subjects: ['s'] };
    await createBackup({ format: 'v2', config, consumers: [{ name: 'C', config: consumer }] });
    const [stream] = await extract({ serverVersion: '2.9.10' });
    assert.deepEqual(stream?.warnings, [
      'it had memory storage and now has file storage, because a server loads only files.',
      'consumers with memory storage now have file storage, because a server loads only files: C.',
      'settings that nats-server 2.9.10 does not support were removed: allow_msg_ttl.',
      'settings of consumer C that nats-server 2.9.10 does not support were removed: filter_subjects.',
    ]);
    const readFieldNames = (...path: string[]) =>
      Object.keys(JSON.parse(readFileSync(join(streams(), 'S', ...path, 'meta.inf'), 'utf8')) as object);
    assert.deepEqual(readFieldNames(), ['Created', 'name', 'subjects', 'storage']);
    assert.deepEqual(readFieldNames('obs', 'C'), ['Created', 'Name', 'durable_name']);
  });

  it('writes nothing from an archive with paths that escape the target folder', async () => {
    await createBackup();
    for (const path of ['../../../../evil', '/evil', 'obs/../../../evil/o.dat']) {
      const files = [...(await buildStreamMetaFiles('S', { subjects: ['s'] })), { path, content: 'evil' }];
      writeFileSync(temp('S', 'stream.tar.s2'), encodeS2(buildTar(files)));
      await assertRejected(
        'archiveDamaged',
        /NATS servers do not write a file with this name|has the invalid \w+ name/,
      );
    }
    assert.deepEqual(readdirSync(temp()).sort(), ['S', 'store']);
    assert.equal(existsSync('/evil'), false);
  });

  it('extracts a stream whose messages have all expired, with a warning', async () => {
    await createBackup({ config: { name: 'S', subjects: ['s'], max_age: 3600e9 }, times: [Date.now() - 7200e3] });
    const [stream] = await extract();
    assert.equal(stream?.outcome, 'extracted', stream?.error?.message);
    assert.match(stream.warnings.join(), /max_age is 1 h: 1 of 1 message .* expired\..* To keep them/);
  });

  it('rejects an override of max_age that would delete every message', async () => {
    await createBackup({ config: { name: 'S', subjects: ['s'] }, times: [Date.now() - 7200e3] });
    const [stream] = await extract({ config: { max_age: 3600e9 } });
    assert.equal(stream?.error?.code, 'invalidOption');
    assert.match(stream.error.message, /would delete all messages immediately, because max_age is 1 h/);
  });

  it('rejects a stream that the server would skip at startup', async () => {
    await createBackup({ config: { name: 'A/B', subjects: ['s'] } });
    await assertRejected('notSupported', /its name contains a slash/);
    await createBackup();
    assert.equal((await extract())[0]?.outcome, 'extracted');
    await createBackup({ config: { name: 'T', subjects: ['*'] } }, 'T');
    const [other] = await extract({ source: temp('T') });
    assert.match(other?.error?.message ?? '', /uses subject \*, which overlaps s of stream S/);
    const [changed] = await extract({ source: temp('T'), config: { subjects: ['t'] } });
    assert.equal(changed?.outcome, 'extracted', changed?.error?.message);
    assert.deepEqual(readdirSync(streams()).sort(), ['S', 'T']);
  });

  it('uses the server version detected from the data directory, unless one is specified', async () => {
    mkdirSync(temp('store', 'jetstream', '$G', 'streams', 'OLD', 'msgs'), { recursive: true });
    writeFileSync(temp('store', 'jetstream', '$G', 'streams', 'OLD', 'msgs', '1.idx'), '');
    await createBackup({ config: { name: 'S', subjects: ['s'], allow_msg_ttl: true } });
    const warning = /nats-server 2\.9\.0 does not support were removed: allow_msg_ttl/;
    assert.match((await extract())[0]?.warnings.join() ?? '', warning);
    await createBackup({ config: { name: 'T', subjects: ['t'], allow_msg_ttl: true } }, 'T');
    assert.deepEqual((await extract({ source: temp('T'), serverVersion: '2.14.9' }))[0]?.warnings, []);
  });

  it('leaves the data directory empty if the extraction is canceled', async () => {
    await createBackup();
    const abortController = new AbortController();
    abortController.abort();
    assert.equal((await extract({}, abortController.signal))[0]?.outcome, 'cancelled');
    assert.deepEqual(readdirSync(temp('store', 'jetstream')), []);
  });

  it('fails if another process has a file open in the data directory', async function () {
    if (process.platform !== 'linux') this.skip();
    await createBackup();
    const file = openSync(temp('store', 'jetstream', 'x'), 'w');
    // Files opened by this process are ignored, because they belong to other streams that it is extracting.
    assert.deepEqual((await detectFolderUsage(temp('store', 'jetstream'))).openBy, []);
    const other = spawn('sleep', ['60'], { stdio: [file, 'ignore', 'ignore'] });
    try {
      await once(other, 'spawn');
      const { openBy } = await detectFolderUsage(temp('store', 'jetstream'));
      assert.deepEqual(openBy, [`sleep (process ${other.pid})`]);
      const isInUseError = (error: unknown) =>
        isBackupError(error) && /is in use by .*Stop every process that has files open there/.test(error.message);
      await assert.rejects(extract(), isInUseError);
    } finally {
      other.kill();
      closeSync(file);
    }
  });
});
