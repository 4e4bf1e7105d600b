import assert from 'node:assert/strict';
import type { JsonValue } from '../../../../src/engine/model';
import { jsonTexts, parseJsonInSlices, parseReplyInSlices } from '../../../../src/engine/util/json/jsonInSlices';
import { parseJson, parseReplyJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';

/** Repeats `text` until it is longer than one parser slice. */
const long = (text: string) => text.repeat(Math.ceil(150_000 / text.length));
const list = (element: string) => `[${long(`${element},`)}${element}]`;

const parsed = (text: string) => parseJsonInSlices(Buffer.from(text));

async function written(value: object): Promise<string> {
  let text = '';
  for await (const piece of jsonTexts(value, 2)) text += piece;
  return text;
}

describe('JSON in slices', () => {
  const texts: [name: string, text: string][] = [
    ['a short text', '{"a":[1,2,{"b":null}]}'],
    ['an array of objects', list('{"a":[1,2],"b":{"c":"d"}}')],
    ['arrays in an object', `{"x":1,"first":${list('"e"')},"second":${list('[]')},"y":{"z":${list('7')}}}`],
    ['an object with many properties', `{${Array.from({ length: 9000 }, (_, id) => `"k${id}":{"v":${id}}`).join()}}`],
    ['integers beyond 2^53', list('{"seq":18446744073709551615,"near":-9007199254740993}')],
    ['brackets, commas and quotes in strings', list(String.raw`{"a\",[":"]},{\\","b\\":"\u0022"}`)],
    ['multibyte characters', list('"größer, 語, 🐇"')],
    ['one long string in an array', `["${long('a,]')}", 1]`],
    ['deeply nested arrays', `[[[[[${list('[1]')}],2],3],4],5]`],
    ['containers with only whitespace', `{"a":[${long(' ')}],"b":{${long('\n')}}}`],
    ['whitespace between all tokens', `\t{ "a" :\r\n ${list(' [ 1 , 2 ] ')} , "b" : ${list('3')} }\n`],
    ['user-defined metadata keys', `{"metadata":{"a":${list('"x"')},"A":1,"b":${list('{"a":1}')},"B":2}}`],
    ['special property names', `{"__proto__":${list('1')},"constructor":${list('2')},"":${list('3')}}`],
  ];
  for (const [name, text] of texts) {
    it(`parses ${name} like parseJson`, async () => {
      assert.deepEqual(await parsed(text), parseJson(text));
    });
  }

  const wrong: [name: string, text: string][] = [
    ['a trailing comma in an array', `[${long('1,')}]`],
    ['a trailing comma in an object', `{"a":${list('1')},}`],
    ['a leading comma', `[,${long('1,')}1]`],
    ['two commas', `[${long('1,')},${long('1,')}1]`],
    ['a missing comma', `[${long('1,')}1 1]`],
    ['a missing colon', `{"a" ${list('1')}}`],
    ['a missing value', `{"a":,"b":${list('1')}}`],
    ['an unquoted name', `{a:${list('1')}}`],
    ['brackets that do not match', `[${long('{],')}1]`],
    ['a duplicate name', `{"a":${list('1')},"a":${list('2')}}`],
    ['a duplicate name in a different case', `{"a":${list('{"b":1}')},"c":[{"A":${list('2')},"a":3}]}`],
    ['an unterminated array', `{"a":${list('1').slice(0, -1)}}`],
    ['an unterminated string', `["${long('a')}]`],
    ['text after the end', `${list('1')} 2`],
    ['an extra closing bracket', `[${long('1,')}1]]`],
  ];
  for (const [name, text] of wrong) {
    it(`rejects ${name}`, async () => {
      assert.throws(() => parseJson(text), SyntaxError);
      await assert.rejects(parsed(text), SyntaxError);
    });
  }

  it('rejects text that is truncated or is missing a structural character', async () => {
    const json = `{"streams":${list('{"name":"A","state":["1","2"]}')},"files":${list('{"path":"p"}')}}`;
    for (let at = 1; at < json.length; at += 4999) await assert.rejects(parsed(json.slice(0, at)), SyntaxError);
    for (let at = 7; at < json.length; at += 4993) {
      if (/[a-z0-9]/i.test(json[at] ?? '')) continue;
      const text = json.slice(0, at) + json.slice(at + 1);
      assert.throws(() => parseJson(text), SyntaxError);
      await assert.rejects(parsed(text), SyntaxError);
    }
  });

  it('reports the offset of the piece that contains a syntax error', async () => {
    await assert.rejects(parsed(`[${long('1,')}x]`), /in the section that starts at byte \d{5,}\)/);
  });

  it('parses a reply like parseReplyJson, including duplicate names', async () => {
    for (const text of [`{"a":${list('{"b":1,"B":2,"b":9007199254740993}')},"A":${list('1')},"A":2}`, '{"a":1,"a":2}'])
      assert.deepEqual(await parseReplyInSlices(Buffer.from(text)), parseReplyJson(text));
  });

  it('yields to the event loop while parsing a page of streams with a max_age of one year', async () => {
    const metadata = Object.fromEntries(Array.from({ length: 200 }, (_, id) => [`label${id}`, `the value of ${id}`]));
    const streams = Array.from({ length: 256 }, (_, id) => ({ config: { name: `S${id}`, max_age: 365, metadata } }));
    const page = Buffer.from(JSON.stringify({ total: 256, streams }).replaceAll(':365', ':31536000000000000'));
    const read = await assertNonBlocking('reading the page', () => parseReplyInSlices(page));
    assert.deepEqual(read, parseReplyJson(page.toString()));
  });

  it('yields to the event loop while parsing a long array of large integers', async () => {
    const deleted = Array.from({ length: 500_000 }, (_, index) => 9_007_199_254_000_000n + BigInt(index * 1000));
    const bytes = Buffer.from(stringifyJson({ state: { deleted } }));
    const read = await assertNonBlocking('reading', () => parseJsonInSlices(bytes));
    assert.equal(stringifyJson(read), bytes.toString());
  });

  it('serializes like stringifyJson', async () => {
    const elements = Array.from({ length: 1001 }, (_, id) => ({ id, text: 'a\n"b', big: 2n ** 63n, list: [id, {}] }));
    const values: JsonValue[] = [{}, { a: 1, gone: undefined, c: [] }, { elements, more: { elements: [] } }];
    for (const value of values) assert.equal(await written(value as object), `${stringifyJson(value, 2)}\n`);
  });
});
