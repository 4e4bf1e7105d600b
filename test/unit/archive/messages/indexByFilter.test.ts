import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { indexByFilter } from '../../../../src/engine/archive/messages/indexByFilter';
import { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import { filtersOverlap } from '../../../../src/engine/config/names/subjects';
import { assertProperty, joinedFrom, subjectFilter } from '../../../support/properties';

const messageOn = (subject: string) =>
  MessageRecord.from({
    seq: 1n,
    nanoseconds: 1n,
    subject: Buffer.from(subject),
    headers: Buffer.alloc(0),
    body: Buffer.from('.a'),
  });

describe('indexByFilter', () => {
  const items = fc.array(fc.array(subjectFilter, { maxLength: 2 }), { minLength: 10 });

  it('finds each item whose filters match exactly once', () =>
    assertProperty({ items, subject: joinedFrom(['a', '\0a', 'a*', 'ü'], '.') }, ({ items, subject }) => {
      const found = indexByFilter([...items.keys()], (position) => items[position]!)(messageOn(subject));
      const expected = items.flatMap((filters, position) => (filtersOverlap(filters, [subject]) ? position : []));
      assert.deepEqual(
        found.toSorted((a, b) => a - b),
        expected,
      );
    }));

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
