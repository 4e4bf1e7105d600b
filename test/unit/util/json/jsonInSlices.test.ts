import assert from 'node:assert/strict';
import type { JsonValue } from '../../../../src/engine/model';
import {
  stringifyJsonInSlices,
  parseJsonInSlices,
  parseReplyInSlices,
} from '../../../../src/engine/util/json/jsonInSlices';
import { parseJson, parseReplyJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';

/** Repeats `text` until it is longer than one parser slice. */
const repeatPastSlice = (text: string) => text.repeat(Math.ceil(150_000 / text.length));
const buildLongArray = (element: string) => `[${repeatPastSlice(`${element},`)}${element}]`;

const parseText = (text: string) => parseJsonInSlices(Buffer.from(text));

async function serializeInSlices(value: object): Promise<string> {
  let text = '';
  for await (const piece of stringifyJsonInSlices(value, 2)) text += piece;
  return text;
}

describe('JSON in slices @full', () => {
  const texts: [name: string, text: string][] = [
    ['an array of objects', buildLongArray('{"a":[1,2],"b":{"c":"d"}}')],
    [
      'arrays in an object',
      `{"x":1,"first":${buildLongArray('"e"')},"second":${buildLongArray('[]')},"y":{"z":${buildLongArray('7')}}}`,
    ],
    ['an object with many properties', `{${Array.from({ length: 9000 }, (_, id) => `"k${id}":{"v":${id}}`).join()}}`],
    ['one long string in an array', `["${repeatPastSlice('a,]')}", 1]`],
    ['deeply nested arrays', `[[[[[${buildLongArray('[1]')}],2],3],4],5]`],
    ['containers with only whitespace', `{"a":[${repeatPastSlice(' ')}],"b":{${repeatPastSlice('\n')}}}`],
    [
      'whitespace between all tokens',
      `\t{ "a" :\r\n ${buildLongArray(' [ 1 , 2 ] ')} , "b" : ${buildLongArray('3')} }\n`,
    ],
    [
      'user-defined metadata keys',
      `{"metadata":{"a":${buildLongArray('"x"')},"A":1,"b":${buildLongArray('{"a":1}')},"B":2}}`,
    ],
    [
      'special property names',
      `{"__proto__":${buildLongArray('1')},"constructor":${buildLongArray('2')},"":${buildLongArray('3')}}`,
    ],
  ];
  for (const [name, text] of texts) {
    it(`parses ${name} like parseJson`, async () => {
      assert.deepEqual(await parseText(text), parseJson(text));
    });
  }

  const invalidTexts: [name: string, text: string][] = [
    ['a trailing comma in an array', `[${repeatPastSlice('1,')}]`],
    ['a trailing comma in an object', `{"a":${buildLongArray('1')},}`],
    ['a leading comma', `[,${repeatPastSlice('1,')}1]`],
    ['two commas', `[${repeatPastSlice('1,')},${repeatPastSlice('1,')}1]`],
    ['two commas around a space', `[${buildLongArray('1')}, ,${buildLongArray('1')}]`],
    ['a missing comma', `[${repeatPastSlice('1,')}1 1]`],
    ['a missing colon', `{"a" ${buildLongArray('1')}}`],
    ['a missing value', `{"a":,"b":${buildLongArray('1')}}`],
    ['an unquoted name', `{a:${buildLongArray('1')}}`],
    ['brackets that do not match', `[${repeatPastSlice('{],')}1]`],
    ['a duplicate name', `{"a":${buildLongArray('1')},"a":${buildLongArray('2')}}`],
    [
      'a duplicate name in a different case',
      `{"a":${buildLongArray('{"b":1}')},"c":[{"A":${buildLongArray('2')},"a":3}]}`,
    ],
    ['an unterminated array', `{"a":${buildLongArray('1').slice(0, -1)}}`],
    ['an unterminated string', `["${repeatPastSlice('a')}]`],
    ['text after the end', `${buildLongArray('1')} 2`],
    ['an extra closing bracket', `[${repeatPastSlice('1,')}1]]`],
  ];
  for (const [name, text] of invalidTexts) {
    it(`rejects ${name}`, async () => {
      assert.throws(() => parseJson(text), SyntaxError);
      await assert.rejects(parseText(text), SyntaxError);
    });
  }

  it('reports the offset of the piece that contains a syntax error', async () => {
    await assert.rejects(parseText(`[${repeatPastSlice('1,')}x]`), /in the section that starts at byte \d{5,}\)/);
  });

  it('parses a reply like parseReplyJson, including duplicate names', async () => {
    for (const text of [
      `{"a":${buildLongArray('{"b":1,"B":2,"b":9007199254740993}')},"A":${buildLongArray('1')},"A":2}`,
      '{"a":1,"a":2}',
    ])
      assert.deepEqual(await parseReplyInSlices(Buffer.from(text)), parseReplyJson(text));
  });

  it('yields to the event loop while parsing a page of streams with a max_age of one year @full', async () => {
    const metadata = Object.fromEntries(Array.from({ length: 200 }, (_, id) => [`label${id}`, `the value of ${id}`]));
    const streams = Array.from({ length: 256 }, (_, id) => ({ config: { name: `S${id}`, max_age: 365, metadata } }));
    const page = Buffer.from(JSON.stringify({ total: 256, streams }).replaceAll(':365', ':31536000000000000'));
    const read = await assertNonBlocking('reading the page', () => parseReplyInSlices(page));
    assert.deepEqual(read, parseReplyJson(page.toString()));
  });

  it('yields to the event loop while parsing a long array of large integers @full', async () => {
    const deleted = Array.from({ length: 500_000 }, (_, index) => 9_007_199_254_000_000n + BigInt(index * 1000));
    const bytes = Buffer.from(stringifyJson({ state: { deleted } }));
    const read = await assertNonBlocking('reading', () => parseJsonInSlices(bytes));
    assert.equal(stringifyJson(read), bytes.toString());
  });

  it('serializes like stringifyJson', async () => {
    const elements = Array.from({ length: 1001 }, (_, id) => ({ id, text: 'a\n"b', big: 2n ** 63n, list: [id, {}] }));
    const values: JsonValue[] = [{}, { a: 1, gone: undefined, c: [] }, { elements, more: { elements: [] } }];
    for (const value of values) assert.equal(await serializeInSlices(value as object), `${stringifyJson(value, 2)}\n`);
  });
});
