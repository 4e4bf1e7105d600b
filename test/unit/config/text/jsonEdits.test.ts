import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { editKeepingComments } from '../../../../src/engine/config/text/editKeepingComments';
import { copyMemberIntoText } from '../../../../src/engine/config/text/jsonEdits';
import { withoutComments } from '../../../../src/engine/config/text/parseIgnoringComments';
import { parseJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';
import { assertProperty, jsonValue } from '../../../support/properties';

describe('copying a property into a JSON text', () => {
  const key = fc.constantFrom('a', 'b', 'c');
  const object = fc.dictionary(key, jsonValue, { noNullPrototype: true });
  const comments = fc.array(fc.constantFrom('', ' // §"', ' /* § */', ' /* §\n */', '\n# §', '\n/* §\n// */'));
  const style = { indent: fc.nat(2), lineEnd: fc.constantFrom('\n', '\r\n'), comments };

  it('changes only that property, and keeps every comment', () =>
    assertProperty({ old: object, from: object, key, ...style }, ({ old, from, key, indent, lineEnd, comments }) => {
      const lines = stringifyJson(old, indent).split('\n');
      const text = lines
        .map((line, index) => line + (comments[index] ?? ''))
        .join('\n')
        .replaceAll('\n', lineEnd);
      const edited = editKeepingComments(text, (json) => copyMemberIntoText(json, [key], from, {}));
      const expected = Object.entries({ ...old, [key]: from[key] }).filter(([, value]) => value !== undefined);
      assert.deepEqual(parseJson(withoutComments(edited)), Object.fromEntries(expected));
      assert.equal(edited.split('§').length, text.split('§').length);
    }));
});
