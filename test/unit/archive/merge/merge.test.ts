import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { layOutMerge } from '../../../../src/engine/archive/merge/mergeLayout';
import { mergeMessages } from '../../../../src/engine/archive/merge/mergeMessages';
import {
  forEachMessage,
  MessageRecord,
  type MessageBatches,
} from '../../../../src/engine/archive/messages/messageSource';
import { assertProperty } from '../../../support/properties';

/** A message, which its time identifies. */
type Entry = { seq: number; time: number; subject: string; rollup?: string };

function toBatches(entries: Entry[]): MessageBatches {
  const toRecord = ({ seq, time, subject, rollup }: Entry) => {
    const headers = Buffer.from(rollup ? `NATS/1.0\r\nNats-Rollup: ${rollup}\r\n\r\n` : '');
    const parts = { subject: Buffer.from(subject), headers, body: Buffer.alloc(0) };
    return MessageRecord.from({ seq: BigInt(seq), nanoseconds: BigInt(time), ...parts });
  };
  return Readable.from([entries.slice(0, 2).map(toRecord), entries.slice(2).map(toRecord)]);
}

async function toEntries(batches: MessageBatches): Promise<Entry[]> {
  const entries: Entry[] = [];
  await forEachMessage(batches, ({ seq, nanoseconds, subjectKey }) => {
    entries.push({ seq: Number(seq), time: Number(nanoseconds), subject: subjectKey });
  });
  return entries;
}

const timesOf = (entries: Entry[]) => entries.map(({ time }) => time);

function toInput(entries: Entry[], lastSeq: number, endTime: number) {
  const read = (first = 0, last = Infinity) => toBatches(entries.filter(({ seq }) => first <= seq && seq <= last));
  return { config: { name: 'S' }, lastSeq, endTime, read };
}

describe('a merge, compared with a plain list', () => {
  // Each history lists whether the stream still has its next message. The live stream forks from the backup's history.
  const history = fc.array(fc.boolean());
  const entriesOf = (kept: boolean[], timeOf: (seq: number) => number) =>
    kept.flatMap((isKept, index) => (isKept ? { seq: index + 1, time: timeOf(index + 1), subject: 'a' } : []));

  it('has each message of both streams once and in order, and a second merge returns nothing', () =>
    assertProperty({ saved: history, current: history, fork: fc.nat(10) }, async ({ saved, current, fork }) => {
      const old = entriesOf(saved, (seq) => seq);
      const live = entriesOf(current, (seq) => (seq <= fork ? seq : 100 + seq));
      const backup = toInput(old, saved.length, saved.length);
      const layout = await layOutMerge(backup, toInput(live, current.length, 200), () => true, 0);
      const merged = await toEntries(layout.read());
      const times = [...new Set(timesOf([...old, ...live]))].sort((a, b) => a - b);
      assert.deepEqual(timesOf(merged), times);
      assert.deepEqual(
        merged.slice(0, times.filter((time) => time <= saved.length).length).filter(({ seq, time }) => seq !== time),
        [],
      );
      assert.ok(merged.every(({ seq }, index) => seq < (merged[index + 1]?.seq ?? layout.lastSeq + 1)));
      for (const { seq, time } of live) assert.equal(merged[times.indexOf(time)]?.seq, layout.toMergedSeq(seq));
      assert.equal((await layOutMerge(backup, toInput(merged, layout.lastSeq, 200), () => true, 0)).returning.count, 0);
    }));

  const sent = fc.array(
    fc.record({ subject: fc.constantFrom('a', 'b'), rollup: fc.constantFrom('', '', '', 'sub', 'all') }),
  );
  it('keeps the messages that a server keeps after rollups and the limit per subject', () =>
    assertProperty({ sent, olderCount: fc.nat(6), limit: fc.nat(3) }, async ({ sent, olderCount, limit }) => {
      const store = (stored: Entry[], entry: Entry) => {
        const rivals = stored.filter(({ subject }) => subject === entry.subject);
        const displaced = limit > 0 && rivals.length === limit ? rivals.slice(0, 1) : [];
        const removed = { all: stored, sub: rivals }[entry.rollup ?? ''] ?? displaced;
        return [...stored.filter((each) => !removed.includes(each)), entry];
      };
      const all = sent.map((each, index) => ({ ...each, seq: index + 1, time: index + 1 }));
      const older = all.slice(0, olderCount).reduce(store, []);
      const config = { name: 'S', allow_rollup_hdrs: true, max_msgs_per_subject: limit };
      const read = await mergeMessages(
        config,
        () => toBatches(older),
        () => toBatches(all.slice(olderCount)),
      );
      assert.deepEqual(timesOf(await toEntries(read())), timesOf(all.reduce(store, [])));
    }));
});
