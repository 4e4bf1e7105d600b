import assert from 'node:assert/strict';
import { cpSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { updateDrillFailures } from '../../../src/engine/catalog/logs/drillLog';
import type { RetentionRule } from '../../../src/engine/catalog/retention/retentionSlots';
import { planPruning } from '../../../src/engine/jobs/sets/prune/planPruning';
import { useTempDir } from '../../support/disk/tempDir';
import { writeSet, type FakeStream, type SetOptions } from './catalogSets';

const now = Date.parse('2026-12-23T12:00:00Z');
const fullStream = { first: 1, last: 500 };
const emptyStream = { first: 0, last: 0, messages: 0 };

describe('retention', () => {
  const temp = useTempDir();
  let sets: string[];
  beforeEach(() => (sets = []));

  async function addSet(time: string, streams: Record<string, FakeStream> = { A: fullStream }, options?: SetOptions) {
    sets.push(await writeSet(temp(), time.length === 5 ? `2026-${time}T01:00Z` : time, streams, options));
  }
  const plan = (rule: RetentionRule) => planPruning({ folders: [temp()], rule, now });
  /** Returns the indexes of the sets that a rule keeps, in the order in which they were added. */
  const getKeptIndexes = async (rule: RetentionRule) =>
    (await plan(rule)).flatMap(({ action, directory }) => (action !== 'remove' ? sets.indexOf(directory) : [])).sort();

  it('keeps the newest keepLast backups', async () => {
    for (const day of ['12-20', '12-21', '12-22']) await addSet(day, { A: fullStream, B: fullStream });
    assert.deepEqual(await getKeptIndexes({ keepLast: 2 }), [1, 2]);
  });

  it('keeps every set after a failed drill that it would keep without it', async () => {
    for (const day of ['12-19', '12-20', '12-21', '12-22']) await addSet(day);
    assert.deepEqual(await getKeptIndexes({ keepLast: 2 }), [2, 3]);
    const started = Date.parse('2026-12-21T01:00Z');
    await updateDrillFailures({ directory: sets[2]!, started, finished: started }, [], new Map([['A', 'Rejected.']]));
    assert.deepEqual(await getKeptIndexes({ keepLast: 2 }), [1, 2, 3]);
  });

  it('keeps the last backup of each UTC day, week (starting on Monday) and month', async () => {
    const times = [
      '12-22T23:59:59',
      '12-22T00:00:00',
      '12-21T00:00:00',
      '12-20T23:59:59',
      '12-14T00:00:00',
      '12-13T12:00:00',
    ];
    for (const time of [...times, '11-30T23:59:59', '11-30T00:00:00']) await addSet(`2026-${time}Z`);
    assert.deepEqual(await getKeptIndexes({ daily: 3 }), [0, 2, 3]);
    assert.deepEqual(await getKeptIndexes({ weekly: 3 }), [0, 3, 5]);
    assert.deepEqual(await getKeptIndexes({ monthly: 12 }), [0, 6]);
    assert.deepEqual(await getKeptIndexes({ keepLast: 2, daily: 3, weekly: 3, monthly: 2 }), [0, 1, 2, 3, 5, 6]);
  });

  it('does not let a single-stream backup supersede a backup of the whole account', async () => {
    await addSet('12-21', { A: fullStream, B: fullStream });
    await addSet('12-22', { A: fullStream, B: fullStream });
    await addSet('2026-12-22T02:00Z');
    assert.deepEqual(await getKeptIndexes({ daily: 1 }), [1, 2]);
  });

  it('does not count an unverified backup toward the rule, and keeps it until a newer one is verified', async () => {
    await addSet('12-20', { A: fullStream }, { verified: false });
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [0]);
    await addSet('12-21');
    await addSet('12-22', { A: fullStream }, { verified: false });
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [1, 2]);
  });

  const incompleteBackups: Record<string, [FakeStream, SetOptions]> = {
    messages: [fullStream, { data: false }],
    consumers: [fullStream, { consumers: false }],
    'an offline consumer': [{ ...fullStream, isPartial: true }, {}],
  };
  for (const [missingPart, [stream, options]] of Object.entries(incompleteBackups)) {
    it(`lets a backup without ${missingPart} supersede only backups that are equally incomplete`, async () => {
      await addSet('12-18');
      for (const day of ['12-19', '12-20']) await addSet(day, { A: stream }, options);
      assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [0, 2]);
      await addSet('12-21');
      assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [3]);
    });
  }

  it('keeps a future-dated set without counting it toward the rule', async () => {
    for (const time of ['12-21', '12-22', '2027-12-22T01:00Z']) await addSet(time);
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [1, 2]);
  });

  it('keeps a renamed set, and counts the copies of a set once', async () => {
    for (const day of ['12-01', '12-20', '12-21', '12-22']) await addSet(day);
    const [oldest = '', , , newest = ''] = sets;
    renameSync(oldest, (sets[0] = join(dirname(oldest), 'before migration')));
    cpSync(newest, (sets[4] = join(dirname(newest), `${basename(newest)}-2`)), {
      recursive: true,
      preserveTimestamps: true,
    });
    assert.deepEqual(await getKeptIndexes({ keepLast: 2 }), [0, 2, 3, 4]);
  });

  it('applies the rule separately before and after an open reset, and keeps the backup that revealed the reset', async () => {
    for (const day of ['12-10', '12-11', '12-12']) await addSet(day);
    for (const day of ['12-13', '12-14', '12-15', '12-16']) await addSet(day, { A: emptyStream });
    assert.deepEqual(await getKeptIndexes({ keepLast: 2 }), [1, 2, 3, 5, 6]);
  });

  it('removes a safety backup only if it is over 30 days old and a newer good backup exists', async () => {
    await addSet('10-01');
    await addSet('10-02', { A: fullStream }, { safety: 'purge' });
    await addSet('12-01', { A: fullStream }, { safety: 'purge' });
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [0, 1, 2]);
    await addSet('12-02');
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [2, 3]);
  });

  it('keeps an old safety backup that may hold messages lost in an open reset', async () => {
    await addSet('10-01');
    await addSet('10-02', { A: { first: 1, last: 700 } }, { safety: 'deleteMessage' });
    await addSet('10-03', { A: emptyStream });
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [0, 1, 2]);
  });

  it('keeps an old safety backup if the stream was wiped before its first regular backup', async () => {
    await addSet('10-02', { A: fullStream }, { safety: 'deleteConsumer' });
    await addSet('10-03', { A: emptyStream });
    assert.deepEqual(await getKeptIndexes({ keepLast: 1 }), [0, 1]);
  });

  it('gives a reason for keeping or removing each set', async () => {
    await addSet('10-01', { GONE: fullStream }, { safety: 'delete' });
    await addSet('12-19', { A: fullStream });
    await addSet('12-20', { A: fullStream, B: fullStream });
    await addSet('12-21', { A: emptyStream, OLD: fullStream });
    await addSet('12-22', { A: emptyStream, B: fullStream });
    assert.deepEqual(
      (await plan({ keepLast: 1 })).map(({ why }) => why),
      [
        'The newest verified backup of A and B.',
        'The last backup of OLD before a deletion.',
        'The last good backup of A before a data loss that is still open.',
        'The rule does not keep it, and its streams have newer backups.',
        'A safety backup that is the only copy of GONE.',
      ],
    );
  });
});
