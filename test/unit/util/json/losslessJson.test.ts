import assert from 'node:assert/strict';
import { parseJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';

describe('losslessJson', () => {
  it('round-trips integers above 2^53', () => {
    const text =
      '{"max":9223372036854775807,"min":-9223372036854775808,"small":42,"ratio":0.5,"list":[18446744073709551615]}';
    assert.equal(stringifyJson(parseJson(text)), text);
    assert.deepEqual(parseJson('{"seq":9007199254740993}'), { seq: 9007199254740993n });
  });

  it('detects a large integer at any position but leaves numeric strings unchanged', () => {
    for (const text of ['9007199254740993', '-9007199254740993', '[9007199254740993]', '[1, 9007199254740993]']) {
      assert.equal(stringifyJson(parseJson(text)), text.replace(' ', ''));
    }
    assert.deepEqual(parseJson('{"a":"9007199254740993","b":1e3,"c":-0.25}'), {
      a: '9007199254740993',
      b: 1000,
      c: -0.25,
    });
  });

  it('omits undefined properties', () => {
    assert.equal(stringifyJson({ a: undefined, b: 1 }), '{"b":1}');
  });
});
