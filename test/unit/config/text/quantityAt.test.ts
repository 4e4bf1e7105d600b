import assert from 'node:assert/strict';
import { findQuantityAt } from '../../../../src/engine/config/text/quantities';

/** Returns the quantity's meaning at the position marked with `|`, and the text range that it applies to. */
function findQuantityAtMarker(markedText: string): [meaning: string, of: string] | undefined {
  const offset = markedText.indexOf('|');
  const text = markedText.replace('|', '');
  const found = findQuantityAt(text, offset);
  return found && [found.meaning, text.slice(found.offset, found.offset + found.length)];
}

describe('findQuantityAt', () => {
  const cases: [what: string, marked: string, found: [string, string] | undefined][] = [
    ['a value', '{"storage":"file","max_age": 864|00000000000}', ['24 h', '86400000000000']],
    ['a name', '{"storage":"file","max_|age": 0}', ['unlimited', '"max_age"']],
    [
      'a value beyond 2^53',
      '{"storage":"file","first_seq":|9007199254740993}',
      ['sequence 9,007,199,254,740,993', '9007199254740993'],
    ],
    [
      'a nested property',
      '{"storage":"file","consumer_limits":{"inactive_threshold":|5000000000}}',
      ['5 s', '5000000000'],
    ],
    [
      'a property in an array',
      '{"storage":"file","sources":[{"name":"A"},{"opt_start_seq":|12345}]}',
      ['sequence 12,345', '12345'],
    ],
    ['an array element', '{"ack_policy":"all","backoff":[1000000000,|5000000000]}', ['5 s', '5000000000']],
    ['the name of an array', '{"ack_policy":"all","back|off":[1000000000,5000000000]}', ['1 s, 5 s', '"backoff"']],
    ['a shared field in a stream', '{"retention":"limits","max_bytes":|-1}', ['unlimited', '-1']],
    ['a shared field in a consumer', '{"ack_wait":1,"max_bytes":|0}', ['unlimited', '0']],
    ['a value in an incomplete file', '{"storage":"file","max_age": 60|000000000', ['1 min', '60000000000']],
    [
      'a value in a file with a comment',
      '{"storage":"file", // or memory\n"max_age": 60|000000000}',
      ['1 min', '60000000000'],
    ],
    ['a value in a wrapped file', '{"config":{"storage":"file","max_age": 60|000000000}}', ['1 min', '60000000000']],
    ['a value next to a wrapper', '{"config":{"storage":"file"},"state":{"max_age": 60|000000000}}', undefined],
    ['a number that needs no formatting', '{"storage":"file","max_msgs":|7}', undefined],
    ['a string', '{"storage":"file","max_age":"|7"}', undefined],
    ['a fraction', '{"storage":"file","max_age":|1.5}', undefined],
    ['an array that contains a string', '{"ack_policy":"all","back|off":[1000000000,"5s"]}', undefined],
    ['a metadata key named like a field', '{"storage":"file","metadata":{"max_age":|0}}', undefined],
    ['a file from another tool', '{"id":1,"max_bytes":|0}', undefined],
    ['a file with both stream and consumer fields', '{"storage":"file","ack_wait":|0}', undefined],
    ['an array', '[|0]', undefined],
    ['nothing', '|', undefined],
  ];
  for (const [description, markedText, found] of cases) {
    it(`${found === undefined ? 'finds nothing in' : 'finds'} ${description}`, () =>
      assert.deepEqual(findQuantityAtMarker(markedText), found));
  }
});
