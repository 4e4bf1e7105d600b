import assert from 'node:assert/strict';
import { listQuantities } from '../../../../src/engine/config/text/quantities';

/** Formats each quantity as its text, its label and its replacement. */
function describeQuantities(text: string, isConfiguration = true): string[] {
  return listQuantities(text, isConfiguration).map(({ offset, length, label, replacement }) =>
    [text.slice(offset, offset + length), label, replacement].filter((part) => part !== undefined).join(' | '),
  );
}

describe('listQuantities', () => {
  it('labels the numbers of a stream, including nested fields and objects in arrays', () => {
    const text = `{"max_age": 604800000000000, "max_bytes": 9223372036854775807, "max_msgs": -1, "duplicate_window": 0,
      "consumer_limits": {"inactive_threshold": 90000000000}, "sources": [{"name": "A", "opt_start_seq": 12345}]}`;
    assert.deepEqual(describeQuantities(text), [
      '604800000000000 | 7 d',
      '9223372036854775807 | 8192 PiB',
      '-1 | unlimited',
      '0',
      '90000000000 | 1 min 30 s',
      '12345',
    ]);
  });

  it("gives the number for each text in a consumer's array", () => {
    assert.deepEqual(describeQuantities('{"durable_name": "7d", "backoff": ["1s", 5000000000, "1m", "soon"]}'), [
      '"1s" | 1 s | 1000000000',
      '5000000000 | 5 s',
      '"1m" | 1 min | 60000000000',
    ]);
  });

  it('reads a quantity that was typed without quotes, instead of labeling its digits', () => {
    assert.deepEqual(describeQuantities('{"max_age": 7d, // a week\n "max_bytes": 1 GB, "duplicate_window": 7x}'), [
      '7d | 7 d | 604800000000000',
      '1 GB | 1.0 GiB | 1073741824',
    ]);
  });

  it('ignores metadata and unknown fields', () => {
    assert.deepEqual(describeQuantities('{"metadata": {"max_age": "7d"}, "other": {"max_age": 5}}'), []);
  });

  it('reads a file with any name only if it has an identifying field', () => {
    assert.deepEqual(describeQuantities('{"name": "cache", "max_age": 3600}', false), []);
    const wrapped = '{"config": {"subjects": ["a"], "max_bytes": 2048}, "state": {"first_seq": 5000}}';
    assert.deepEqual(describeQuantities(wrapped, false), ['2048 | 2.0 KiB']);
  });

  it('returns nothing for text that is nested too deeply to parse', () => {
    assert.deepEqual(describeQuantities(`{"backoff": ${'['.repeat(100_000)}`), []);
  });
});
