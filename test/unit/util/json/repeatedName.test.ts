import assert from 'node:assert/strict';
import { parseJsonc } from '../../../../src/engine/util/json/jsonc';
import { parseJson } from '../../../../src/engine/util/json/losslessJson';
import { foldName, RepeatedNameError } from '../../../../src/engine/util/json/repeatedName';

describe('duplicate JSON property names', () => {
  const rejected: [name: string, text: string, message: RegExp][] = [
    ['with the same name', '{"a":1,\n"a":1}', /^line 2 has a duplicate property "a"$/],
    ['in another case', '{"max_msgs":-1,\n\n"MAX_MSGS":1}', /^line 3 has both "max_msgs" and "MAX_MSGS"/],
    ['with letters that a server treats as s and k', '{"mask":1,"ma\u017f\u212a":2}', /both "mask" and/],
    ['with an escape', String.raw`{"a\"b":0,"a":1,"\u0041":2}`, /has both "a" and "A"/],
    ['in a nested object', '{"sources":[{"name":"A"},{"external":{"api":"a","Api":"b"}}]}', /both "api" and "Api"/],
    ['after an array and an object', '{"a":[1,{"a":2}],"b":{"a":"}"},"A":3}', /both "a" and "A"/],
    ['next to an integer beyond 2^53', '{"a":9007199254740993,"a":1}', /a duplicate property "a"/],
    ['with the same name in metadata', '{"metadata":{"a":"1","a":"2"}}', /a duplicate property "a"/],
  ];
  for (const [name, text, message] of rejected) {
    it(`rejects a duplicate ${name}`, () => {
      assert.throws(
        () => parseJson(text),
        (error) => error instanceof RepeatedNameError && message.test(error.message),
      );
    });
  }

  it('allows similar names in user-defined maps, in different objects and inside strings', () => {
    const text = String.raw`{"a":{"b":1},"b":{"b":["b","B",{"B":2}]},"c":"\\","metadata":{"a":"\"","A":",\"A\":"},"d":"\",{"}`;
    assert.deepEqual(parseJson(text), JSON.parse(text));
  });

  it('ignores comments when checking for duplicates', () => {
    assert.deepEqual(parseJsonc('{ // "a": {\n "a": 1, /* "a" ] */ "b": "//", }'), { a: 1, b: '//' });
    assert.throws(() => parseJsonc('{\n// "b"\n"a": 1, /* } */ "A": 2 }'), /line 3 has both "a" and "A"/);
  });

  it('does not fold dotless or dotted Turkish i to an ASCII i', () => {
    for (const name of ['straße', 'descrıption', 'DESCRİPTION']) assert.notEqual(foldName(name), 'description');
  });
});
