import assert from 'node:assert/strict';
import { JsonComplexityGuard } from '../../../../src/engine/util/json/jsonComplexityGuard';
import { parseJsonInSlices } from '../../../../src/engine/util/json/jsonInSlices';
import { parseJson } from '../../../../src/engine/util/json/losslessJson';

const megabyte = 1024 * 1024;

describe('JsonComplexityGuard', () => {
  const pathologicalTexts: [name: string, text: string][] = [
    ['opening brackets alone', '['.repeat(8 * megabyte)],
    ['arrays nested too deeply', `${'['.repeat(101)}${']'.repeat(101)}`],
    ['empty arrays', `[${'[],'.repeat(2 * megabyte)}[]]`],
    ['empty objects', `{"a":[${'{},'.repeat(2 * megabyte)}{}]}`],
    ['nothing but digits', `[${'1,'.repeat(4 * megabyte)}1]`],
  ];
  for (const [name, text] of pathologicalTexts) {
    it(`rejects before parsing: ${name}`, async () => {
      const expectedError = {
        name: 'SyntaxError',
        message: /nested more than 100 levels deep|too many .* for its size/,
      };
      assert.throws(() => parseJson(text), expectedError);
      await assert.rejects(parseJsonInSlices(Buffer.from(text)), expectedError);
    });
  }

  it('measures strings and numbers correctly wherever the text is split', () => {
    const limits = { maxEntries: 3, maxValues: 10, maxStringBytes: 8 };
    const scanInPieces = (text: string, length: number) => {
      const guard = new JsonComplexityGuard(text.length, limits);
      for (let at = 0; at < text.length; at += length) guard.scan(text.slice(at, at + length));
    };
    for (let length = 1; length < 15; length++) {
      scanInPieces(String.raw`["\\\",,,,","\\",${'1'.repeat(1000)}]`, length);
      assert.throws(() => scanInPieces(String.raw`["\\\",,,,,"]`, length), /a string of more than 8 bytes/);
      assert.throws(() => scanInPieces(String.raw`["\\",1,2,3]`, length), /more than 3 entries/);
      assert.throws(() => scanInPieces(`["",${'1'.repeat(1001)}]`, length), /more than 1,000 digits/);
    }
  });

  it('accepts large JSON that contains real data @full', async () => {
    const brackets = `"${'[{,'.repeat(megabyte)}\\"["`;
    const pending = Array.from({ length: 200_000 }, (_, id) => `"${id}":{"Sequence":${id},"Timestamp":0}`);
    for (const text of [brackets, `{${pending.join()}}`, `${'['.repeat(100)}${']'.repeat(100)}`]) {
      assert.deepEqual(await parseJsonInSlices(Buffer.from(text)), parseJson(text));
    }
  });
});
