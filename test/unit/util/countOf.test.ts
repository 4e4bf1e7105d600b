import assert from 'node:assert/strict';
import { countOf } from '../../../src/engine/util/text/format';

describe('countOf', () => {
  const cases: [count: number | bigint, noun: string, expected: string][] = [
    [0, 'message', '0 messages'],
    [1, 'message', '1 message'],
    [1n, 'message', '1 message'],
    [12345, 'message', '12,345 messages'],
    [2, 'entry', '2 entries'],
    [1, 'entry', '1 entry'],
    [7, 'day', '7 days'],
    [1234.0417, 'day', '1,234.0417 days'],
    [3, 'more stream', '3 more streams'],
  ];
  for (const [count, noun, expected] of cases) {
    it(`formats a count and a noun as "${expected}"`, () => assert.equal(countOf(count, noun), expected));
  }
});
