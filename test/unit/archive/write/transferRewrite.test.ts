import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import type { StreamContent } from '../../../../src/engine/archive/write/streamContent';
import { writeArchiveV2 } from '../../../../src/engine/archive/write/writeArchiveV2';
import type { TransferProgress } from '../../../../src/engine/progress';
import { openOriginal } from '../../../../src/engine/transfer/openOriginal';
import { transferRewrite } from '../../../../src/engine/transfer/transferRewrite';
import type { ArchiveChanges, RewriteTask } from '../../../../src/engine/transfer/threads/rewriteTask';
import { transferVerify } from '../../../../src/engine/transfer/transferVerify';
import { useTempDir } from '../../../support/disk/tempDir';
import { workerFile } from '../../../support/engine/engineRun';
import {
  block,
  buildConsumerFiles,
  buildStreamMetaFiles,
  buildTar,
  createMessages,
  encodeS2,
  toBlockFile,
} from '../makeArchive';

const neverAborted = new AbortController().signal;
const ignoreProgress = () => undefined;
const second = 1_000_000_000n;

function createMessage(seq: bigint, size = 3, nanoseconds = second): MessageRecord {
  const subject = Buffer.from('a.\xff', 'latin1');
  const headers = seq % 2n === 0n ? 'NATS/1.0\r\nb:  c\r\n\r\n' : '';
  return MessageRecord.from({
    seq,
    nanoseconds,
    subject,
    headers: Buffer.from(headers),
    body: Buffer.alloc(size, `${seq}`),
  });
}

describe('transferRewrite', () => {
  const temp = useTempDir();

  const createTask = (from: string, to: string, changes: ArchiveChanges): RewriteTask => ({
    kind: 'rewrite',
    archivePath: temp(from),
    path: temp(to),
    stream: 'S',
    sent: { name: 'S' },
    changes,
  });
  const rewrite = (from: string, to: string, changes: ArchiveChanges) =>
    transferRewrite(createTask(from, to, changes), ignoreProgress, neverAborted, workerFile);

  async function writeOriginal(messages: MessageRecord[], content: Partial<StreamContent> = {}): Promise<void> {
    const chunks: Buffer[] = [];
    const last = messages.at(-1) ?? { seq: 0n, nanoseconds: 0n };
    const source = () => Readable.from([messages]);
    await writeArchiveV2({ config: { name: 'S' }, messages: source, last, consumers: [], ...content }, (bytes) =>
      chunks.push(Buffer.from(bytes)),
    );
    writeFileSync(temp('original'), Buffer.concat(chunks));
  }

  async function readArchive(name: string) {
    const archive = await openOriginal(createTask(name, '', {}), ignoreProgress, neverAborted, workerFile);
    const messages: MessageRecord[] = [];
    for await (const batch of archive.readMessages(1)) messages.push(...batch.map((message) => message.with()));
    return { ...archive, messages, sequences: messages.map(({ seq }) => Number(seq)) };
  }

  it('preserves messages and the last sequence through both formats, across gaps of any size', async () => {
    const sequences = [5n, 6n, 9n, 1010n, 2012n, 2n ** 32n - 2n, 2n ** 32n + 2n, 2n ** 52n];
    const messages = sequences.map((seq, index) => createMessage(seq, [0, 5_000_000, 300_000][index] ?? 3));
    await writeOriginal(messages, { last: { seq: 2n ** 52n + 5n, nanoseconds: 2n * second } });
    const { copy, state } = await rewrite('original', 'v1', { format: 'v1' });
    assert.deepEqual([copy.summary.format, copy.summary.hasGaps, copy.summary.hasTombstones], ['v1', undefined, false]);
    assert.deepEqual([state['bytes'], state['last_ts']], [copy.summary.bytes, '1970-01-01T00:00:02Z']);
    await rewrite('v1', 'v2', { format: 'v2' });
    const result = await readArchive('v2');
    assert.deepEqual([result.messages, result.summary.lastSeq], [messages, 2n ** 52n + 5n]);
  });

  for (const format of ['v1', 'v2'] as const) {
    it(`returns what a verification of the private ${format} copy returns`, async () => {
      await writeOriginal([1n, 2n, 3n].map((seq) => createMessage(seq)));
      const { copy, dropped } = await rewrite('original', 'copy', { format, filter: { until: { seq: 2n } } });
      const task = { ...createTask('copy', '', {}), kind: 'verify' as const };
      assert.deepEqual(copy, { ...(await transferVerify(task, ignoreProgress, neverAborted)), sha256: undefined });
      assert.deepEqual([copy.summary.messages, dropped, copy.summary.lastSeq], [2, 1, 3n]);
      if (process.platform !== 'win32') assert.equal(statSync(temp('copy')).mode & 0o777, 0o600);
    });

    it(`removes only the dropped messages from the consumer states of a ${format} copy`, async () => {
      const pending = [2n, 4n].map((seq) => ({ seq, consumerSeq: seq + 3n, nanoseconds: seq * second }));
      const redelivered = [2n, 4n].map((seq) => ({ seq, count: 2n }));
      const positions = { delivered: { consumer: 7n, stream: 4n }, ackFloor: { consumer: 1n, stream: 1n } };
      const consumers = [
        { name: 'SOME', config: {}, state: { ...positions, pending, redelivered } },
        { name: 'NONE', config: {}, state: { ...positions, pending: pending.slice(1), redelivered: [] } },
      ];
      await writeOriginal(
        [1n, 2n, 3n, 4n].map((seq) => createMessage(seq)),
        { consumers },
      );
      await rewrite('original', 'copy', { format, filter: { until: { seq: 3n } } });
      assert.deepEqual(
        (await readArchive('copy')).consumers.map(({ state }) => state),
        [
          { ...positions, pending: pending.slice(0, 1), redelivered: redelivered.slice(0, 1) },
          { ...positions, ackFloor: positions.delivered, pending: [], redelivered: [] },
        ],
      );
    });
  }

  it('applies a time to each message if the clock went back', async () => {
    await writeOriginal([1n, 3n, 2n, 4n].map((time, index) => createMessage(BigInt(index + 1), 1, time * second)));
    await rewrite('original', 'copy', { filter: { until: { time: '1970-01-01T00:00:02Z' } } });
    assert.deepEqual((await readArchive('copy')).sequences, [1, 3]);
  });

  it('omits deleted messages of a gzip archive without an index, and rewinds a consumer that is ahead', async () => {
    const records = [
      ...createMessages(1, 4),
      { seq: 2, kind: 'tombstone' as const },
      { seq: 5, kind: 'erased' as const },
    ];
    const files = [
      ...(await buildStreamMetaFiles('S')),
      toBlockFile(1, await block('S', 1, records)),
      ...(await buildConsumerFiles('S', 'C', [22, 2, 9, 9, 9, 9, 0, 0])),
    ];
    writeFileSync(temp('original'), gzipSync(buildTar(files)));
    const { original, copy } = await rewrite('original', 'copy', {});
    assert.deepEqual([original.exact, copy.summary.created], [false, original.created]);
    const { sequences, summary } = await readArchive('copy');
    assert.deepEqual([sequences, summary.lastSeq, summary.ahead], [[1, 3, 4], 5n, undefined]);
    assert.equal(summary.consumers[0]?.position.delivered.stream, 5n);
  });

  it('reports the V1 copy of a stream with limits as exact only if the original is', async () => {
    const files = [
      ...(await buildStreamMetaFiles('S', { max_msgs: 9 })),
      toBlockFile(1, await block('S', 1, createMessages(1, 2))),
    ];
    writeFileSync(temp('inexact'), encodeS2(buildTar(files)));
    assert.equal((await rewrite('inexact', 'first', {})).copy.summary.exact, false);
    await writeOriginal([createMessage(1n)]);
    const task = { ...createTask('original', 'second', { format: 'v1' }), config: { name: 'S', max_msgs: 9 } };
    assert.equal((await transferRewrite(task, ignoreProgress, neverAborted, workerFile)).copy.summary.exact, true);
  });

  it('continues after the announced last sequence if a V1 archive ends before it', async () => {
    writeFileSync(temp('original'), encodeS2(buildTar(await buildStreamMetaFiles('S'))));
    const task = { ...createTask('original', 'copy', {}), state: { last_seq: 122 } };
    assert.equal((await transferRewrite(task, ignoreProgress, neverAborted, workerFile)).copy.summary.lastSeq, 122n);
  });

  it('copies a 64 MiB message to V2, and explains why V1 cannot hold it @full', async () => {
    const messages = [createMessage(1n), createMessage(2n, 64 * 1024 * 1024), createMessage(3n)];
    await writeOriginal(messages);
    await rewrite('original', 'v2', {});
    assert.deepEqual((await readArchive('v2')).messages, messages);
    await assert.rejects(rewrite('original', 'v1', { format: 'v1' }), {
      code: 'limitExceeded',
      message: /^Message 2 of stream S is too large for file storage/,
    });
  });

  it('reports rising progress, and stops if it is canceled while writing', async () => {
    await writeOriginal([1n, 2n, 3n, 4n, 5n].map((seq) => createMessage(seq, 1_500_000)));
    const reported: TransferProgress[] = [];
    await transferRewrite(createTask('original', 'first', {}), (each) => reported.push(each), neverAborted, workerFile);
    const shares = reported.map(({ bytes, total }) => bytes / total);
    assert.deepEqual([shares, shares.at(-1)], [[...shares].sort((a, b) => a - b), 1]);
    const controller = new AbortController();
    const cancelLate = ({ bytes, total }: TransferProgress) => void (bytes > 0.7 * total && controller.abort());
    const canceled = transferRewrite(createTask('original', 'second', {}), cancelLate, controller.signal, workerFile);
    await assert.rejects(canceled, { code: 'cancelled' });
  });

  it('rejects an original with an unexpected hash, and never overwrites a file', async () => {
    await writeOriginal([createMessage(1n)]);
    const task = { ...createTask('original', 'copy', {}), sha256: '0' };
    await assert.rejects(transferRewrite(task, ignoreProgress, neverAborted, workerFile), { code: 'archiveMismatch' });
    writeFileSync(temp('copy'), 'kept');
    await assert.rejects(rewrite('original', 'copy', {}), { code: 'fileAccess' });
    assert.equal(readFileSync(temp('copy'), 'utf8'), 'kept');
  });
});
