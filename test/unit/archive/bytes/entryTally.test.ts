import assert from 'node:assert/strict';
import { EntryTally, isCountInDoubt } from '../../../../src/engine/archive/bytes/entryTally';
import { SequenceSet } from '../../../../src/engine/archive/bytes/sequenceSet';

function add(tally: EntryTally, seq: number, subject: string, header = '', body = ''): void {
  const headers = header && `NATS/1.0\r\n${header}\r\n\r\n`;
  const bytes = Buffer.from(subject + headers + body);
  tally.add(seq, bytes, 0, subject.length, subject.length + headers.length, bytes.length);
}

function fill(count: number, bucket = 'A'): EntryTally {
  const tally = new EntryTally('kv');
  for (let seq = 1; seq <= count; seq++) add(tally, seq, `$KV.${bucket}.key${seq}`);
  return tally;
}

describe('EntryTally', () => {
  it('counts the keys whose latest revision is not a marker', () => {
    const tally = fill(5);
    const markers = ['KV-Operation: DEL', 'KV-Operation: PURGE', 'Nats-Marker-Reason: MaxAge', 'KV-Operation: DEL'];
    for (const [at, header] of markers.entries()) add(tally, 6 + at, `$KV.A.key${at + 1}`, header);
    add(tally, 10, '$KV.A.key4', 'Note: KV-Operation: DEL', '\r\nKV-Operation: DEL');
    assert.equal(tally.summarize().count, 2);
  });

  it('counts neither the chunks of objects nor deleted objects', () => {
    const tally = new EntryTally('object');
    add(tally, 1, '$O.A.C.nuid');
    add(tally, 2, '$O.A.M.YQ==', 'Nats-Rollup: sub', '{"deleted":false}');
    add(tally, 3, '$O.A.M.Yg==', 'Nats-Rollup: sub', '{"deleted": true}');
    assert.equal(tally.summarize().count, 1);
  });

  it('omits the records that a V1 index has removed', () => {
    const tally = fill(5);
    const sequences = new SequenceSet();
    for (const seq of [1, 2, 3, 5]) sequences.add(0, seq);
    tally.retain({ sequences, blocks: new Map([[1, { firstSeq: 2n, lastSeq: 5n }]]) });
    assert.equal(tally.summarize().count, 3);
  });

  it('estimates a large bucket within 3%', () => {
    const { count, sample } = fill(200_000).summarize();
    assert.ok(Math.abs(count - 200_000) < 6000 && sample.length <= 128, `${count}, ${sample.length}`);
  });

  it('keeps the fingerprints that stored sets have, under any bucket name', () => {
    for (const bucket of ['A', 'RENAMED'])
      assert.deepEqual(fill(2, bucket).summarize().sample, [
        [32868, 2],
        [40866, 1],
      ]);
  });

  it('doubts the count after increments have together removed much of the sample', () => {
    let entries = fill(1000).summarize();
    const doubts = [251, 551].map((first) => {
      entries = new EntryTally('kv', { entries, ranges: [[first, 1000]], keepsHistory: false }).summarize();
      return isCountInDoubt(entries);
    });
    assert.deepEqual(doubts, [false, true]);
  });
});
