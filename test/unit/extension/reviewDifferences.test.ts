import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { BackupError, type StreamDifferences } from '../../../src/engine';
import { buildReviewView } from '../../../src/extension/commands/restore/review/buildReviewView';
import { parseReviewMessage } from '../../../src/extension/commands/restore/review/parseReviewMessage';
import type { RestoreReview } from '../../../src/extension/commands/restore/review/restoreReview';
import { eventually } from '../../support/eventually';
import { openReview } from './openReview';

describe('the differences in the restore review', () => {
  const same = { fields: [], changedConsumers: [], missingConsumers: [], extraConsumers: [], problem: undefined };
  const toResult = (streams: string[], found: Record<string, Partial<StreamDifferences>> = {}) =>
    new Map(streams.map((name) => [name, { ...same, ...found[name] }]));
  const namesOf = (count: number) => Array.from({ length: count }, (_, index) => `S${index}`);
  const readView = (review: RestoreReview) => setImmediate().then(() => buildReviewView(review));
  const readTexts = async (review: RestoreReview) =>
    (await readView(review)).rows.slice(1).map(({ comparison }) => comparison?.text);

  /** Opens a review whose comparisons the test finishes. */
  function openPending(names: string[], scenario: Parameters<typeof openReview>[1] = {}) {
    const requests: {
      streams: string[];
      signal: AbortSignal;
      finish: (result: ReturnType<typeof toResult>) => void;
    }[] = [];
    const opened = openReview(names, {
      existing: names,
      compare: (_, streams, signal) => new Promise((finish) => requests.push({ streams, signal, finish })),
      ...scenario,
    });
    return { ...opened, requests };
  }

  it('counts and finds only the streams that differ or could not be compared', async () => {
    const found = {
      S1: { fields: ['max_age', 'max_msgs'] },
      S2: { fields: ['max_age'], changedConsumers: ['A'] },
      S3: { missingConsumers: ['A'] },
      S4: { extraConsumers: ['A'] },
      S59: { problem: 'No reply.' },
    };
    const names = namesOf(60);
    const { review } = openPending(names, { compare: (_, streams) => Promise.resolve(toResult(streams, found)) });
    review.apply({ kind: 'action', row: 'all', value: 'update' });
    const { rows, status, list } = await readView(review);
    assert.equal(list?.onlyDifferences?.label, 'Only with configuration differences');
    assert.deepEqual([rows[1]?.comparison?.text, rows[1]?.comparison?.linkLabel], ['Same configuration', undefined]);
    assert.match(status.text, /changes to 4 streams .* nothing to update in 56 streams/);
    const sent = { kind: 'list', query: '', hasOnlyWarnings: false, hasOnlyDifferences: true, page: 0 };
    const message = parseReviewMessage(sent, names.length);
    assert.ok(message?.kind === 'list');
    review.apply(message);
    assert.deepEqual(await readTexts(review), [
      '2 fields differ',
      '1 field and 1 consumer differ',
      '1 consumer missing',
      '1 extra consumer',
      'Not compared',
    ]);
  });

  it('counts every stream while its comparison is pending, and keeps the displayed plan valid afterward', async () => {
    const { review, requests } = openPending(['A', 'B']);
    review.apply({ kind: 'action', row: 'all', value: 'update' });
    const { status, button, revision } = await readView(review);
    assert.deepEqual([status.isBusy, button.isEnabled], [false, true]);
    assert.match(status.text, /changes to 2 streams/);
    requests[0]?.finish(toResult(['A', 'B']));
    assert.equal((await readView(review)).status.text, 'There is nothing to update in 2 streams.');
    // The server may have changed since the comparison, so the plan gets every stream.
    assert.equal(review.approve(revision)?.updates.length, 2);
  });

  it('announces a configuration plan only for the streams that an update may change', async () => {
    const { review, requests } = openPending(['A', 'B']);
    review.apply({ kind: 'action', row: 'all', value: 'update' });
    assert.match(JSON.stringify(await readView(review)), /plan opens next/);
    requests[0]?.finish(toResult(['A', 'B'], { B: { extraConsumers: ['C'] } }));
    assert.doesNotMatch(JSON.stringify(await readView(review)), /plan opens next/);
  });

  it('counts every stream if the comparison fails, and keeps the links to the diffs', async () => {
    const compare = () => Promise.reject(new BackupError('timeout', 'No reply.'));
    const { review } = openPending(['A', 'B'], { compare });
    review.apply({ kind: 'action', row: 'all', value: 'update' });
    const { rows, status, button } = await readView(review);
    const expected = { text: 'Not compared', tooltip: 'No reply.', linkLabel: 'Not compared (diff of A)' };
    assert.deepEqual([rows[1]?.comparison, button.isEnabled], [expected, true]);
    assert.match(status.text, /changes to 2 streams/);
  });

  it('discards a comparison that started before a refresh', async () => {
    const { review, requests } = openPending(['A', 'B']);
    await setImmediate();
    await review.refresh();
    requests[0]?.finish(toResult(['A', 'B']));
    assert.deepEqual(await readTexts(review), ['Comparing…', 'Comparing…']);
    await review.close();
    assert.deepEqual(
      requests.map(({ signal }) => signal.aborted),
      [true, true],
    );
  });

  it('compares a stream again if its row switches to another backup', async () => {
    const compare = (source: string, streams: string[]) =>
      Promise.resolve(toResult(streams, source === '/older' ? { B: { fields: ['max_age'] } } : {}));
    const { review } = openPending(['A', 'B'], { compare });
    await setImmediate();
    review.switchBackup(review.rows[1]!, { from: { source: '/older', name: 'older' }, backedUp: undefined });
    assert.deepEqual(await readTexts(review), ['Same configuration', '1 field differs']);
  });

  it('compares no stream that is missing, lost or unchanged', async () => {
    const scenario = {
      existing: ['A', 'LOST', 'SAME'],
      live: { LOST: { isLost: true } },
      unchanged: new Set(['SAME']),
    };
    const { review, requests } = openPending(['A', 'MISSING', 'LOST', 'SAME'], scenario);
    review.apply({ kind: 'action', row: 'all', value: 'replace' });
    assert.deepEqual(await readTexts(review), ['Comparing…', undefined, undefined, undefined]);
    assert.deepEqual(requests[0]?.streams, ['A']);
  });

  it('compares many streams only after the planning', async () => {
    const existing = namesOf(101);
    const started: number[] = [];
    const { review } = openPending([...existing, 'MISSING'], {
      existing,
      compare: () => new Promise(() => started.push(review.planner.pendingCount)),
    });
    await eventually(() => assert.notEqual(started.length, 0));
    assert.deepEqual(started, [0]);
  });
});
