import assert from 'node:assert/strict';
import type { StreamRestoreResult } from '../../../../src/engine';
import { layOutLine } from '../../../../src/extension/editors/page/pageLine';
import { renderResultPage } from '../../../../src/extension/editors/resultText';
import type { ResultPage } from '../../../../src/extension/services/documents/resultPages';

describe('the restore result document', () => {
  const counts = { messages: 1, bytes: 10, firstSeq: '1', lastSeq: '1', consumers: 1 };
  const createRestoredStream = (name: string, overrides: Partial<StreamRestoreResult> = {}) => ({
    result: {
      name,
      restoredAs: name,
      outcome: 'restored',
      compared: 'equal',
      expected: counts,
      actual: counts,
      differences: [],
      explained: [],
      leftBehind: 'nothing',
      ...overrides,
    } as StreamRestoreResult,
  });
  const renderLines = async (
    streams: ResultPage['streams'],
    incomplete: StreamRestoreResult[] = [],
    gaps: readonly string[] = [],
  ) =>
    (
      await renderResultPage({
        context: 'prod',
        from: 'the latest backup of prod',
        at: new Date(2026, 10, 23, 12),
        streams,
        lacking: incomplete,
        gaps,
      } as ResultPage)
    ).map((line) => layOutLine(line).text);

  it('names the source backup, then describes each stream', async () => {
    const lines = await renderLines([createRestoredStream('A'), createRestoredStream('B', { restoredAs: 'COPY' })]);
    assert.equal(lines[0], 'Restored to context prod at 2026-11-23 12:00:00 from the latest backup of prod.');
    assert.deepEqual(
      lines.filter((line) => line.startsWith('Information')),
      ['Information for Stream A', 'Information for Stream COPY, named B in the backup'],
    );
  });

  it('starts with the warning about the streams that a server crash can lose', async () => {
    const unprotected = createRestoredStream('A', { mayBeLostInCrash: true });
    for (const streams of [[unprotected], [unprotected, createRestoredStream('B')]])
      assert.match((await renderLines(streams))[2] ?? '', /^Wait two minutes before you publish to A, .*restore again/);
  });

  it("has the advice of a stream in that stream's section", async () => {
    const lines = await renderLines([createRestoredStream('A', { advice: [{ text: 'Check its limits.' }] })]);
    assert.ok(lines.indexOf('Check its limits.') > lines.indexOf('Information for Stream A'));
  });

  it("has the command that resets a follower's consumer", async () => {
    const reset = { kind: 'resetConsumer', subject: '$JS.hub.API.CONSUMER.RESET.ORDERS.standby', seq: '21' } as const;
    const lines = await renderLines([createRestoredStream('STANDBY', { steps: [reset] })]);
    assert.ok(lines.includes(`  nats request '${reset.subject}' '{"seq":21}' --context prod`), lines.join('\n'));
  });

  it('counts the messages that a merge found in neither the backup nor the stream', async () => {
    const omitted = { filtered: 0, superseded: 0, expired: 0 };
    const gap = { first: '101', last: '120', messages: 20 };
    const merged = { unit: 'message', returned: 100, kept: 1, omitted, redelivered: 0, gap } as const;
    const lines = await renderLines([createRestoredStream('A', { merged })]);
    assert.match(lines.join('\n'), /Sequences 101 to 120 are in neither .* up to 20 messages cannot return/);
    const single = createRestoredStream('A', {
      merged: { ...merged, gap: { first: '101', last: '101', messages: 1 } },
    });
    assert.match((await renderLines([single])).join('\n'), /Sequence 101 is in neither/);
  });

  it('starts with the number of streams that match the backup, and lists those that differ or were not restored', async () => {
    assert.equal(
      (await renderLines([createRestoredStream('A'), createRestoredStream('B')]))[2],
      'Matches the backup: 2 streams.',
    );
    const incomplete = [
      createRestoredStream('C', { outcome: 'cancelled' }).result,
      createRestoredStream('D', { outcome: 'failed', error: { code: 'stalled', message: 'It stalled.' } }).result,
    ];
    const lines = await renderLines(
      [createRestoredStream('A'), createRestoredStream('B', { compared: 'notCompared' })],
      incomplete,
    );
    assert.deepEqual(lines.slice(1, lines.indexOf('Information for Stream A')).filter(Boolean), [
      'Restored and verified against the backup: only 1 of 4 streams.',
      'Restored, but different or not compared: B.',
      'Not restored:',
      '  C: canceled',
      '  D: It stalled.',
      'Stream  Messages  Consumers  Result',
      'A              1          1  matches the backup',
      'B              1          1  not compared',
    ]);
  });

  it('does not report a match if the set lacks streams', async () => {
    const lines = await renderLines([createRestoredStream('A'), createRestoredStream('B')], [], ['C is left out.']);
    assert.deepEqual(lines.filter(Boolean).slice(1, 4), [
      'The restore is incomplete.',
      'C is left out.',
      'Restored and verified against the backup: only 2 streams.',
    ]);
  });

  it('gives a long name a line of its own, so that the table stays narrow', async () => {
    const name = 'LONG'.repeat(30);
    const lines = await renderLines([createRestoredStream('A'), createRestoredStream(name)]);
    assert.deepEqual(lines.slice(4, 8), [
      'Stream  Messages  Consumers  Result',
      'A              1          1  matches the backup',
      name,
      '               1          1  matches the backup',
    ]);
  });

  it('uses the singular for a count of one', async () => {
    const differences = [{ kind: 'messages' as const, what: 'messages', expected: '2', actual: '1' }];
    const lines = await renderLines([
      createRestoredStream('A'),
      createRestoredStream('B', { compared: 'differs', differences }),
    ]);
    assert.ok(
      lines.includes('Matches the backup: messages, bytes, sequences and 1 consumer, including consumer positions.'),
    );
    assert.ok(lines.includes('Compared with the backup: 1 difference.'));
  });
});
