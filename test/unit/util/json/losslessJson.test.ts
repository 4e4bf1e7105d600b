import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { parseJsonc } from '../../../../src/engine/util/json/jsonc';
import { parseJsonInSlices } from '../../../../src/engine/util/json/jsonInSlices';
import { parseJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';
import { assertProperty, jsonValue } from '../../../support/properties';

describe('JSON with 64-bit integers', () => {
  it('is read back exactly by each parser', () =>
    assertProperty({ value: jsonValue, indent: fc.nat(2) }, ({ value, indent }) => {
      for (const parse of [parseJson, parseJsonc]) assert.deepEqual(parse(stringifyJson(value, indent)), value);
    }));

  // Spaces make the text longer than a slice wherever they are inserted, which may be inside a token.
  const edit = { at: fc.nat(60), removed: fc.nat(1), added: fc.constantFrom('', '', ...',:"[]{}\\') };
  it('is accepted or rejected in slices as it is in one piece @full', () =>
    assertProperty(
      { value: jsonValue, spacesAt: fc.nat(60), ...edit },
      async ({ value, spacesAt, at, removed, added }) => {
        const characters = [...stringifyJson([value, { value }])];
        characters.splice(at, removed, added);
        const text = characters.toSpliced(spacesAt % characters.length, 0, ' '.repeat(66_000)).join('');
        const outcomeOf = (parse: (text: string) => unknown) =>
          Promise.resolve(text)
            .then(parse)
            .catch((error: Error) => error instanceof SyntaxError || error);
        assert.deepEqual(await outcomeOf((each) => parseJsonInSlices(Buffer.from(each))), await outcomeOf(parseJson));
      },
    ));

  it('omits undefined properties', () => {
    assert.equal(stringifyJson({ a: undefined, b: 1 }), '{"b":1}');
  });
});
