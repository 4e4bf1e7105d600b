import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { copyFileSync, cpSync, mkdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { gzipSync } from 'node:zlib';
import { headers, type JetStreamManager, type NatsConnection } from 'nats';
import {
  BackupMessageReader,
  inspectSource,
  readLiveMessages,
  type MessagePage,
  type MessageQuery,
} from '../../../src/engine';
import { S2Decoder } from '../../../src/engine/archive/s2/s2Stream';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { withFault } from '../../support/faults/withFault';
import { eachServerTiered } from '../../support/servers/eachServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

/**
 * Creates the test streams. LOG has several blocks and every kind of deletion, and KEYS has lost messages to its
 * limits.
 */
async function createTestStreams(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  const js = nc.jetstream();
  await jsm.streams.add({ name: 'LOG', subjects: ['log.>'] });
  await jsm.streams.add({ name: 'KEYS', subjects: ['key.*'], max_msgs_per_subject: 2, max_msgs: 9 });
  await jsm.streams.add({ name: 'EMPTY', subjects: ['empty'] });
  await jsm.consumers.add('LOG', { durable_name: 'READER' });
  for (let seq = 1; seq <= 160; seq++) {
    const messageHeaders = headers();
    messageHeaders.set('Number', String(seq));
    const isLarge = seq % 8 === 0;
    const subject = seq === 77 ? 'log.rare.é' : isLarge ? 'log.large' : `log.${seq % 3}`;
    const body = isLarge ? randomBytes(600_000) : 'text '.repeat(seq % 5);
    await js.publish(subject, body, seq % 7 < 3 ? { headers: messageHeaders } : {});
  }
  await jsm.streams.purge('LOG', { seq: 20 });
  await jsm.streams.purge('LOG', { filter: 'log.2', seq: 60 });
  for (const seq of [30, 31, 40, 99, 112, 113, 159, 160]) await jsm.streams.deleteMessage('LOG', seq, seq % 2 === 0);
  for (let seq = 1; seq <= 60; seq++) await js.publish(`key.${seq % 7 === 0 ? seq : seq % 2}`, String(seq));
}

/** Normalizes a page's timestamps, because the server omits trailing zeros. */
function normalizeTimestamps({ messages, hasOlder, hasNewer }: MessagePage): MessagePage {
  const trimTrailingZeros = (time: string) => time.replace(/(\.\d*?)0*Z$/, '$1Z').replace('.Z', 'Z');
  return { hasOlder, hasNewer, messages: messages.map((each) => ({ ...each, time: trimTrailingZeros(each.time) })) };
}

eachServerTiered('a page of messages in a backup', (server, version) => {
  const temp = useSuiteTempDir();
  const reader = new BackupMessageReader();
  let api: JetStreamApi;
  let set: string;
  before(async () => {
    await withClient(server().url, createTestStreams);
    const settings = plainSettings(server().url);
    api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
    set = (await runBackup(backupRequest(settings, temp('sets')))).result.directory ?? '';
  });
  after(() => Promise.all([reader.dispose(), api?.connection.close()]));

  const findArchivePath = async (stream: string, source = set) =>
    (await inspectSource(source)).streams.find(({ name }) => name === stream)?.archivePath ?? '';
  const readPage = async (stream: string, query: Partial<MessageQuery> = {}, source = set, signal = neverAborted) =>
    (await finishRun((ctx) => reader.read({ source, stream }, { limit: 3, ...query }, ctx), signal)).result;
  const assertMatchesLive = async (stream: string, query: Partial<MessageQuery> = {}, source = set) => {
    const { page } = await readPage(stream, query, source);
    assert.deepEqual(
      normalizeTimestamps(page),
      normalizeTimestamps(await readLiveMessages(api, stream, { limit: 3, ...query })),
    );
    return page.messages;
  };

  it('matches the live stream and omits messages that were deleted, purged or removed by limits @quick', async () => {
    for (const stream of ['LOG', 'KEYS', 'EMPTY']) {
      const messages = await assertMatchesLive(stream, { from: 0n, limit: 200 });
      assert.equal(messages.length, (await api.streamInfo(stream)).state.messages);
      await assertMatchesLive(stream);
    }
  });

  it('can be selected by subject, sequence and time', async () => {
    const [message] = await assertMatchesLive('LOG', { from: 100n });
    const positions = [{}, { before: 115n }, { before: 20n }, { from: 29n }, { from: 159n }];
    for (const position of positions)
      for (const subject of ['>', '*.2', 'log.*.é']) await assertMatchesLive('LOG', { ...position, subject });
    for (const subject of ['log', 'log.rare', 'log.1.>'])
      assert.deepEqual(await assertMatchesLive('LOG', { subject }), []);
    assert.equal((await assertMatchesLive('LOG', { since: message?.time ?? '' }))[0]?.seq, 100n);
    for (const since of ['1999-01-01T00:00:00Z', '2999-01-01T00:00:00+01:00'])
      await assertMatchesLive('KEYS', { since });
  });

  it('reads only part of the archive once it is indexed', async () => {
    await readPage('LOG');
    const { size } = statSync(await findArchivePath('LOG'));
    for (const query of [{}, { subject: 'log.rare.*' }]) {
      const { bytesRead } = await readPage('LOG', query);
      assert.ok(bytesRead > 0 && bytesRead < size / 2, `${bytesRead} of ${size} bytes`);
    }
    assert.equal((await readPage('LOG', { subject: 'log.none' })).bytesRead, 0);
  });

  it('can be read from every supported source layout', async () => {
    const archive = await findArchivePath('KEYS');
    cpSync(dirname(archive), temp('account', 'KEYS'), { recursive: true });
    mkdirSync(temp('flat'));
    copyFileSync(archive, temp('flat', 'stream_KEYS.tgz'));
    const otherSources = [temp('account'), temp('account', 'KEYS'), temp('flat'), temp('flat', 'stream_KEYS.tgz')];
    for (const source of [dirname(archive), ...otherSources]) await assertMatchesLive('KEYS', {}, source);
    await assert.rejects(readPage('OTHER'), { code: 'streamNotFound', message: /no messages for stream OTHER/ });
    if (hasArchiveV2(version)) return;
    const tar: Buffer[] = [];
    new S2Decoder((plain) => tar.push(Buffer.from(plain))).write(readFileSync(await findArchivePath('LOG')));
    writeFileSync(temp('flat', 'stream_LOG.tgz'), gzipSync(Buffer.concat(tar), { level: 0 }));
    await assertMatchesLive('LOG', { subject: 'log.2', limit: 20 }, temp('flat'));
  });

  it('cannot be read after the archive is damaged, even if its size and modification time are unchanged', async () => {
    const source = temp('damaged');
    cpSync(dirname(await findArchivePath('KEYS')), source, { recursive: true });
    const path = await findArchivePath('KEYS', source);
    const intact = readFileSync(path);
    const overwriteArchiveAndRead = (bytes: Uint8Array) => {
      writeFileSync(path, bytes);
      utimesSync(path, 1000, 1000);
      return readPage('KEYS', {}, source);
    };
    await overwriteArchiveAndRead(intact);
    await assert.rejects(overwriteArchiveAndRead(intact.subarray(0, -5)), {
      code: 'archiveTruncated',
      message: /"KEYS" is incomplete/,
    });
    const flipped = intact.map((byte, at) => (at === 15 ? byte ^ 1 : byte));
    await assert.rejects(overwriteArchiveAndRead(flipped), {
      code: 'archiveDamaged',
      message: /cannot be read: .*checksum.*Verify/,
    });
    assert.equal((await overwriteArchiveAndRead(intact)).page.messages.length, 3);
  });

  it('reports indexing progress and does not cache a canceled index', async () => {
    await reader.dispose();
    const cancel = new AbortController();
    const archive = await findArchivePath('LOG');
    const effect = () => Promise.resolve(cancel.abort());
    await withFault({ calls: ['read'], place: archive, nth: 5, everyPiece: true, effect }, () =>
      assert.rejects(readPage('LOG', {}, set, cancel.signal), { code: 'cancelled' }),
    );
    const { events, result } = await finishRun((ctx) => reader.read({ source: set, stream: 'LOG' }, { limit: 1 }, ctx));
    const first = events.find((event) => event.kind === 'progress')?.progress;
    assert.deepEqual([first?.phase, first?.total], ['verify', statSync(archive).size]);
    assert.equal(result.page.messages[0]?.seq, 158n);
  });
});
