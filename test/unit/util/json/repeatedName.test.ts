import assert from 'node:assert/strict';
import { parseJsonc } from '../../../../src/engine/util/json/jsonc';
import { parseJson } from '../../../../src/engine/util/json/losslessJson';
import { foldName, RepeatedNameError } from '../../../../src/engine/util/json/repeatedName';

describe('duplicate JSON property names', () => {
  const refused: [name: string, text: string, message: RegExp][] = [
    ['by the same name', '{"a":1,\n"a":1}', /^line 2 has "a" a second time$/],
    ['in another case', '{"max_msgs":-1,\n\n"MAX_MSGS":1}', /^line 3 has "MAX_MSGS" beside "max_msgs"/],
    ['with letters that a server takes for s and k', '{"mask":1,"ma\u017f\u212a":2}', /beside "mask"/],
    ['with an escape', String.raw`{"a\"b":0,"a":1,"\u0041":2}`, /has "A" beside "a"/],
    ['deep inside', '{"sources":[{"name":"A"},{"external":{"api":"a","Api":"b"}}]}', /"Api" beside "api"/],
    ['behind a list and an object', '{"a":[1,{"a":2}],"b":{"a":"}"},"A":3}', /"A" beside "a"/],
    ['beside an integer beyond 2^53', '{"a":9007199254740993,"a":1}', /"a" a second time/],
    ['by the same name in metadata', '{"metadata":{"a":"1","a":"2"}}', /"a" a second time/],
  ];
  for (const [name, text, message] of refused) {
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
    assert.throws(() => parseJsonc('{\n// "b"\n"a": 1, /* } */ "A": 2 }'), /line 3 has "A" beside "a"/);
  });

  it('does not fold dotless or dotted Turkish i to an ASCII i', () => {
    for (const name of ['straße', 'descrıption', 'DESCRİPTION']) assert.notEqual(foldName(name), 'description');
  });
});
