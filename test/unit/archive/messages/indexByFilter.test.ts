import assert from 'node:assert/strict';
import { indexByFilter } from '../../../../src/engine/archive/messages/indexByFilter';
import { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import { filtersOverlap } from '../../../../src/engine/config/names/subjects';
import { SeededRandom } from '../../../support/mutation/seededRandom';

const messageOn = (subject: string) =>
  MessageRecord.from({
    seq: 1n,
    nanoseconds: 1n,
    subject: Buffer.from(subject),
    headers: Buffer.alloc(0),
    body: Buffer.from('.a'),
  });

describe('indexByFilter', () => {
  it('finds each item whose filters match exactly once, for random filters and subjects', () => {
    // A leading zero byte does not change the hash of a token.
    const literals = ['a', '\0a', 'ab', 'ü', 'a*'];
    for (let seed = 1; seed <= 200; seed++) {
      const random = new SeededRandom(seed);
      const several = <T>(min: number, create: () => T) => Array.from({ length: min + random.intBelow(3) }, create);
      const createFilter = () =>
        [...several(0, () => random.pick([...literals, '*'])), random.pick([...literals, '*', '>'])].join('.');
      const items = several(10, () => several(0, createFilter));
      const find = indexByFilter([...items.keys()], (position) => items[position]!);
      for (const subject of several(20, () => several(1, () => random.pick(literals)).join('.'))) {
        const expected = items.flatMap((filters, position) => (filtersOverlap(filters, [subject]) ? position : []));
        assert.deepEqual(
          find(messageOn(subject)).toSorted((a, b) => a - b),
          expected,
          `seed ${seed}, ${subject}`,
        );
      }
    }
  });

  it('reads a message no more often for thousands of other filters', () => {
    const countReads = (length: number) => {
      const filters = Array.from({ length }, (_, index) => `*.${index}.>`);
      let reads = 0;
      const get = (message: MessageRecord, field: keyof MessageRecord) => {
        reads++;
        return message[field];
      };
      assert.deepEqual(indexByFilter(filters, (each) => [each])(new Proxy(messageOn('devices.7.state'), { get })), [
        '*.7.>',
      ]);
      return reads;
    };
    assert.equal(countReads(5000), countReads(10));
  });
});
