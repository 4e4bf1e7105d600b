import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import type { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import type { MessageFilter } from '../../../../src/engine/model';
import { openOriginal } from '../../../../src/engine/transfer/openOriginal';
import type { RewriteTask } from '../../../../src/engine/transfer/threads/rewriteTask';
import { transferRewrite } from '../../../../src/engine/transfer/transferRewrite';
import { useTempDir } from '../../../support/disk/tempDir';
import { workerFile } from '../../../support/engine/engineRun';
import { block, buildIndexFile, buildStreamMetaFiles, buildTar, encodeS2, toBlockFile } from '../makeArchive';
import type { TestFile, TestRecord } from '../makeArchive';

const neverAborted = new AbortController().signal;
const ignoreProgress = () => undefined;
const second = 1_000_000_000n;

/** Returns ten messages of about 1.5 MB in total. Message `n` has the timestamp `n` seconds. */
function createTenMessages(first: number): TestRecord[] {
  return Array.from({ length: 10 }, (_, index) => first + index).map((seq) => ({
    seq,
    subject: `a.${seq % 2}`,
    body: randomBytes(150_000),
    time: BigInt(seq) * second,
    ...(seq % 3 === 0 && { headers: 'NATS/1.0\r\nb: c\r\n\r\n' }),
  }));
}

describe('rewriting a V1 archive with large blocks', () => {
  const temp = useTempDir();

  const createTask = (name: string, filter: MessageFilter = {}): RewriteTask => ({
    kind: 'rewrite',
    archivePath: temp(name),
    path: temp('copy'),
    stream: 'S',
    sent: { name: 'S' },
    changes: { filter },
  });

  async function writeOriginal(blocks: Record<number, TestRecord[]>, chunkSize: number, ...others: TestFile[]) {
    const files = [...(await buildStreamMetaFiles('S')), ...others];
    for (const [number, records] of Object.entries(blocks))
      files.push(toBlockFile(Number(number), await block('S', Number(number), records)));
    writeFileSync(temp('original'), encodeS2(buildTar(files), chunkSize));
  }

  async function readArchive(name: string) {
    const archive = await openOriginal(createTask(name), ignoreProgress, neverAborted, workerFile);
    const messages: MessageRecord[] = [];
    for await (const batch of archive.readMessages(1)) messages.push(...batch.map((message) => message.with()));
    return { messages, summary: archive.summary, reusable: archive.reusableBlocks.map(({ number }) => number) };
  }

  async function assertCopyKeeps(filter: MessageFilter, isKept: (message: MessageRecord) => boolean): Promise<void> {
    const original = await readArchive('original');
    const { state } = await transferRewrite(createTask('original', filter), ignoreProgress, neverAborted, workerFile);
    const { messages, summary } = await readArchive('copy');
    assert.deepEqual(messages, original.messages.filter(isKept));
    assert.deepEqual(
      [summary.lastSeq, summary.hasGaps, summary.hasTombstones],
      [original.summary.lastSeq, undefined, false],
    );
    assert.deepEqual([state['messages'], state['bytes']], [messages.length, summary.bytes]);
  }

  const threeBlocks = () => ({ 4: createTenMessages(1), 5: createTenMessages(11), 9: createTenMessages(21) });

  for (const chunkSize of [4096, 300_001]) {
    it(`copies the blocks before the cut under their own numbers, from chunks of ${chunkSize} bytes @full`, async () => {
      await writeOriginal(threeBlocks(), chunkSize);
      await assertCopyKeeps({ until: { seq: 29n } }, ({ seq }) => seq <= 29n);
      assert.deepEqual((await readArchive('copy')).reusable.slice(0, 2), [4, 5]);
    });
  }

  it('drops the last message of a block that is one nanosecond too new @full', async () => {
    const blocks = threeBlocks();
    const cut = 1_795_479_819n * second;
    blocks[5][9]!.time = cut + 1n;
    await writeOriginal(blocks, 300_001);
    await assertCopyKeeps(
      { until: { time: new Date(Number(cut / 1_000_000n)).toISOString() } },
      ({ seq }) => seq !== 20n,
    );
  });

  it('applies a subject filter to every block', async () => {
    await writeOriginal(threeBlocks(), 300_001);
    await assertCopyKeeps({ subjects: ['a.1'] }, ({ seq }) => seq % 2n === 1n);
  });

  it('copies no block with a deleted message, a gap or a tombstone between its messages', async () => {
    const tombstone = (seq: number): TestRecord => ({ seq, kind: 'tombstone' });
    const withTombstone = createTenMessages(31);
    withTombstone.splice(5, 0, tombstone(1));
    const blocks = {
      1: createTenMessages(1),
      2: createTenMessages(11),
      3: createTenMessages(21).filter(({ seq }) => seq !== 25),
      4: withTombstone,
      5: [tombstone(15), ...createTenMessages(41), tombstone(16)],
    };
    await writeOriginal(blocks, 300_001);
    assert.deepEqual((await readArchive('original')).reusable, [5]);
    await assertCopyKeeps({}, () => true);
  });

  it('does not bring back messages that only the index marks as expired', async () => {
    const blocks = { 1: createTenMessages(1), 2: createTenMessages(11) };
    const first = await block('S', 1, blocks[1].slice(1));
    const last = await block('S', 2, blocks[2]);
    const index = await buildIndexFile('S', {
      messages: 19,
      bytes: first.length + last.length,
      first: 2,
      last: 20,
      lastBlock: 2,
      lastContent: last,
      blocks: [
        { index: 1, bytes: first.length, first: 2, last: 10 },
        { index: 2, bytes: last.length, first: 11, last: 20 },
      ],
    });
    await writeOriginal(blocks, 300_001, index);
    assert.deepEqual((await readArchive('original')).reusable, [2]);
    await assertCopyKeeps({}, ({ seq }) => seq >= 2n);
  });

  it('encodes a block again if earlier blocks have taken its number @full', async () => {
    const split = [1, 2000, 4000].map((seq) => ({ seq, subject: 'a' }));
    await writeOriginal({ 1: split, 2: createTenMessages(4001), 7: createTenMessages(4011) }, 300_001);
    assert.deepEqual((await readArchive('original')).reusable, [2, 7]);
    await assertCopyKeeps({}, () => true);
  });
});
