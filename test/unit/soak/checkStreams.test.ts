import assert from 'node:assert/strict';
import { compareBackedUpStream, compareRestoredStream } from '../../soak/checkStreams';
import type { Outage } from '../../soak/deployment';
import type { StreamContents } from '../../soak/streamContents';

/** Builds a stream with one key for each sequence, and with the consumer C if it has an ack floor. */
function buildContents(sequences: number[], floor?: number): StreamContents {
  return {
    created: '',
    messages: new Map(sequences.map((seq) => [seq, `hash ${seq}`])),
    latestSeqBySubject: new Map(sequences.map((seq) => [`key-${seq}`, seq])),
    consumers: new Map(floor === undefined ? [] : [['C', floor]]),
  };
}

const toAccount = (stream: StreamContents) => new Map([['S', stream]]);
const all = [1, 2, 4, 5];
const before = toAccount(buildContents(all, 2));

describe("the soak's comparison of a restored stream", () => {
  const compare = (copy: StreamContents, outage: Outage, compared: 'equal' | 'differs' | 'notCompared') =>
    compareRestoredStream({ name: 'S', compared }, { before, after: toAccount(copy), outage });

  it('reports a missing message even if the result reports a difference after an outage', () => {
    assert.equal(compare(buildContents([1, 2, 4], 2), 'killed', 'differs'), '1 of 4 messages are missing or changed');
  });

  it('accepts a missing consumer only if it is reported after an outage', () => {
    assert.equal(compare(buildContents(all), 'killed', 'differs'), undefined);
    assert.equal(compare(buildContents(all), 'none', 'differs'), 'consumer C is missing');
    assert.equal(compare(buildContents(all), 'killed', 'equal'), 'consumer C is missing');
  });

  it('accepts a lower ack floor only after a kill, or if it is reported after a suspension', () => {
    const copy = buildContents(all, 1);
    assert.equal(compare(copy, 'killed', 'equal'), undefined);
    assert.equal(compare(copy, 'suspended', 'notCompared'), undefined);
    assert.equal(compare(copy, 'suspended', 'equal'), 'consumer C is at 1 instead of 2');
    assert.equal(compare(copy, 'none', 'notCompared'), 'consumer C is at 1 instead of 2');
  });

  it('accepts a higher ack floor only if it passes no message', () => {
    assert.equal(compare(buildContents(all, 3), 'none', 'equal'), undefined);
    assert.equal(compare(buildContents(all, 4), 'killed', 'differs'), 'consumer C is at 4 instead of 2');
  });
});

describe("the soak's comparison of a backup", () => {
  const incomplete = { name: 'S', error: { code: 'timeout', message: 'consumer C did not respond' } } as const;

  it('accepts a missing consumer only if the error names it after an outage', () => {
    const copy = buildContents(all);
    const observed = { before, after: before, outage: 'suspended' } as const;
    assert.equal(compareBackedUpStream(copy, incomplete, observed), undefined);
    assert.equal(compareBackedUpStream(copy, incomplete, { ...observed, outage: 'none' }), 'consumer C is missing');
    assert.equal(compareBackedUpStream(copy, { name: 'S' }, observed), 'consumer C is missing');
  });

  it('accepts a missing key of a busy bucket only if it was rewritten and the backup is incomplete', () => {
    const original = buildContents(all);
    const latestSeqBySubject = new Map([...original.latestSeqBySubject, ['key-1', 6]]);
    const after = toAccount({ ...original, latestSeqBySubject });
    const observed = { before, after, outage: 'none', busyBucket: 'S' } as const;
    const problem = '1 of 4 keys are missing or changed';
    assert.equal(compareBackedUpStream(buildContents([2, 4, 5]), incomplete, observed), undefined);
    assert.equal(compareBackedUpStream(buildContents([1, 4, 5]), incomplete, observed), problem);
    assert.equal(compareBackedUpStream(buildContents([2, 4, 5]), { name: 'S' }, observed), problem);
  });
});
