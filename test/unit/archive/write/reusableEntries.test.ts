import assert from 'node:assert/strict';
import { statSync, writeFileSync } from 'node:fs';
import type { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import type { TransferProgress } from '../../../../src/engine/progress';
import { openOriginal } from '../../../../src/engine/transfer/openOriginal';
import type { CombineTask } from '../../../../src/engine/transfer/threads/incrementTasks';
import type { RewriteTask } from '../../../../src/engine/transfer/threads/rewriteTask';
import { transferCombine } from '../../../../src/engine/transfer/transferCombine';
import { transferRewrite } from '../../../../src/engine/transfer/transferRewrite';
import { useTempDir } from '../../../support/disk/tempDir';
import { workerFile } from '../../../support/engine/engineRun';
import { buildV2Archive, createStateEntry, encodeS2, type TestEntry } from '../makeArchive';

const neverAborted = new AbortController().signal;
const ignoreProgress = () => undefined;
const mib = 1024 * 1024;

/** Returns messages of 1 MiB, of which sixteen make a block. */
function createMessages(first: number, last: number): TestEntry[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index).map((seq) => ({
    seq,
    name: `a.${seq % 2}`,
    body: String(seq).padEnd(mib, 'x'),
    time: BigInt(seq) * 1_000_000_000n,
    ...(seq % 3 === 0 && { headers: 'NATS/1.0\r\nb: c\r\n\r\n' }),
  }));
}

describe('rewriting a large V2 archive @full', function () {
  this.timeout(60_000);
  const temp = useTempDir();

  function writeArchive(name: string, messages: TestEntry[]) {
    const state = { messages: messages.length, first_seq: messages[0]!.seq, last_seq: messages.at(-1)!.seq };
    writeFileSync(temp(name), encodeS2(buildV2Archive([createStateEntry(state), ...messages]), 300_001));
  }

  async function readArchive(name: string) {
    const task = { archivePath: temp(name), stream: 'S' };
    const archive = await openOriginal(task, ignoreProgress, neverAborted, workerFile);
    const messages: MessageRecord[] = [];
    for await (const batch of archive.readMessages(1)) messages.push(...batch.map((message) => message.with()));
    return { messages, summary: archive.summary };
  }

  function rewrite(changes: RewriteTask['changes'], storage: 'file' | 'memory' = 'file') {
    const paths = { archivePath: temp('original'), path: temp('copy') };
    const task: RewriteTask = { kind: 'rewrite', ...paths, stream: 'S', sent: { name: 'S', storage }, changes };
    return transferRewrite(task, ignoreProgress, neverAborted, workerFile);
  }

  /** Merges the given ranges of the named archives into the file `copy`. */
  function merge(
    rangesByName: Record<string, number[][]>,
    state: CombineTask['state'],
    emit: (progress: TransferProgress) => void = ignoreProgress,
  ) {
    const config = { name: 'S' };
    const links = Object.entries(rangesByName).map(([name, ranges]) => ({ archivePath: temp(name), ranges }));
    const task = { kind: 'combine', stream: 'S', config, sent: config, state, links, path: temp('copy'), format: 'v2' };
    return transferCombine(task as unknown as CombineTask, emit, neverAborted, workerFile);
  }

  /** The original is stored without compression, and its messages compress to almost nothing. */
  const countCopiedBlocks = () => Math.round(statSync(temp('copy')).size / (16 * mib));

  it('copies the blocks before the cut, and counts each dropped message once', async () => {
    writeArchive('original', createMessages(1, 40));
    const { state, dropped, firstDroppedSeq } = await rewrite({ filter: { until: { seq: 37n } } });
    const { messages, summary } = await readArchive('copy');
    assert.deepEqual(messages, (await readArchive('original')).messages.slice(0, 37));
    assert.deepEqual([dropped, firstDroppedSeq, countCopiedBlocks()], [3, 38n, 2]);
    assert.deepEqual(
      [state['messages'], state['bytes'], state['first_ts'], state['num_deleted'], state['num_subjects']],
      [37, summary.bytes, '1970-01-01T00:00:01Z', 3n, 2],
    );
  });

  it('keeps the gaps of a block @full', async () => {
    writeArchive('original', [...createMessages(1, 20), ...createMessages(22, 49)]);
    const { state } = await rewrite({});
    const { messages, summary } = await readArchive('copy');
    assert.deepEqual(messages, (await readArchive('original')).messages);
    assert.deepEqual([state['messages'], state['bytes'], countCopiedBlocks()], [48, summary.bytes, 2]);
  });

  it('copies nothing into a V1 archive @full', async () => {
    writeArchive('original', createMessages(1, 20));
    const { copy } = await rewrite({ format: 'v1' });
    assert.deepEqual([copy.summary.messages, countCopiedBlocks()], [20, 0]);
  });

  it('declares the size in memory for a memory stream @full', async () => {
    const messages = createMessages(1, 20);
    writeArchive('original', messages);
    const { state } = await rewrite({}, 'memory');
    const sizes = messages.map(({ name, headers = '' }) => 16 + name.length + headers.length + mib);
    assert.equal(
      state['bytes'],
      sizes.reduce((sum, size) => sum + size),
    );
  });

  it('reports progress up to the end of a merge that reads its blocks only once', async () => {
    writeArchive('base', createMessages(1, 48));
    const state = { messages: 48, num_subjects: 2, first_seq: 1, last_seq: 48, last_ts: '1970-01-01T00:00:48Z' };
    const reported: number[] = [];
    await merge({ base: [[1, 48]] }, state, ({ bytes }) => reported.push(bytes));
    assert.equal(reported.indexOf(statSync(temp('base')).size), reported.length - 1);
  });

  it('merges a chain without the deleted messages of its base, and copies the other blocks', async () => {
    writeArchive('base', createMessages(1, 48));
    writeArchive('increment', createMessages(49, 50));
    const base = [
      [3, 34],
      [36, 48],
    ];
    const state = { messages: 47, num_subjects: 2, first_seq: 3, last_seq: 50, last_ts: '1970-01-01T00:00:50Z' };
    const merged = await merge({ base, increment: [[49, 50]] }, state);
    const all = [...(await readArchive('base')).messages, ...(await readArchive('increment')).messages];
    const expected = all.filter(({ seq }) => seq >= 3n && seq !== 35n);
    assert.deepEqual((await readArchive('copy')).messages, expected);
    assert.ok('copy' in merged);
    assert.deepEqual(
      [merged.state['num_subjects'], merged.state['bytes'], countCopiedBlocks()],
      [2, merged.copy.summary.bytes, 1],
    );
  });
});
