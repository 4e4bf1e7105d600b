import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { DataRestorePoint } from '../../../../src/engine/catalog/restorePoint';
import { readNecessaryPoints } from '../../../../src/engine/jobs/entries/readNecessaryPoints';
import { assertProperty } from '../../../support/properties';

type Action = 'put' | 'putOther' | 'purge' | 'expire' | 'deleteLast' | 'recreate' | 'backUp' | 'backUpUnreadable';

interface Stored {
  key: string;
  revision: bigint;
  /** Distinguishes the revisions of a recreated bucket. */
  id: number;
}

/** Plays a bucket's history, and returns its restore points with the revisions of the key in each, newest first. */
function play(actions: readonly Action[], history: number, allowsDeletion: boolean) {
  const points = new Map<DataRestorePoint, Stored[] | undefined>();
  let messages: Stored[] = [];
  let lastSeq = 0n;
  let created = 0;
  for (const [time, action] of actions.entries()) {
    const own = messages.filter(({ key }) => key === (action === 'putOther' ? 'other' : 'key'));
    if (action === 'put' || action === 'putOther') {
      messages = messages.filter((each) => own.length < history || each !== own[0]);
      messages.push({ key: action === 'put' ? 'key' : 'other', revision: ++lastSeq, id: time });
    } else if (action === 'purge') messages = messages.filter((each) => !own.includes(each));
    else if (action === 'expire') messages = messages.slice(1);
    else if (action === 'deleteLast') messages = messages.filter((each) => !allowsDeletion || each !== own.at(-1));
    else if (action === 'recreate') [messages, lastSeq, created] = [[], 0n, time];
    else {
      const seq = String(lastSeq);
      const sample = {
        messages: messages.length,
        lastSeq: seq,
        serverLastSeq: seq,
        created: String(created),
        config: { max_msgs_per_subject: history },
      };
      const point = { stream: 'KV_A', time, sample, isComplete: true, verdict: { survivedSince: created } };
      points.set(point as unknown as DataRestorePoint, action === 'backUp' ? own : undefined);
    }
  }
  return new Map([...points].reverse());
}

describe('readNecessaryPoints', () => {
  const action = fc.constantFrom<Action>(
    'put',
    'put',
    'putOther',
    'putOther',
    'backUp',
    'backUp',
    'backUp',
    'purge',
    'expire',
    'deleteLast',
    'recreate',
    'backUpUnreadable',
  );

  it('finds every revision that any readable point has, and reads no point twice', () =>
    assertProperty(
      {
        actions: fc.array(action, { maxLength: 60, size: 'max' }),
        history: fc.integer({ min: 1, max: 3 }),
        allowsDeletion: fc.boolean(),
      },
      async ({ actions, history, allowsDeletion }) => {
        const points = play(actions, history, allowsDeletion);
        const read: DataRestorePoint[] = [];
        await readNecessaryPoints([...points.keys()], (point) => {
          read.push(point);
          const revisions = points.get(point);
          return Promise.resolve(revisions && { revisions, config: { name: 'KV_A', deny_delete: !allowsDeletion } });
        });
        const listIds = (some: Iterable<DataRestorePoint>) =>
          new Set([...some].flatMap((point) => points.get(point)?.map(({ id }) => id) ?? []));
        assert.deepEqual(listIds(read), listIds(points.keys()));
        assert.equal(new Set(read).size, read.length);
      },
    ));
});
