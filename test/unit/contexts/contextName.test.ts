import assert from 'node:assert/strict';
import { checkContextName, findContextNameProblem } from '../../../src/engine/contexts/contextName';

describe('context name validation', () => {
  for (const name of ['prod', 'prod.eu', 'two words', 'münchen', '.hidden', 'a*b>c']) {
    it(`accepts ${JSON.stringify(name)}`, () => assert.equal(findContextNameProblem(name, 'linux'), undefined));
  }

  for (const name of ['', '..', 'a..b', 'a/b', 'a\\b', 'a\0b', 'x'.repeat(221), 'ü'.repeat(111)]) {
    it(`rejects ${JSON.stringify(name.slice(0, 20))} (${name.length} characters)`, () => {
      assert.throws(() => checkContextName(name), { code: 'invalidOption', option: 'name' });
    });
  }

  for (const name of ['a:b', 'a*', 'what?', 'a\tb', 'dot.', 'space ']) {
    it(`rejects ${JSON.stringify(name)} on Windows but not on Linux`, () => {
      assert.equal(findContextNameProblem(name, 'win32'), 'is not a valid file name on Windows');
      assert.equal(findContextNameProblem(name, 'linux'), undefined);
    });
  }
});
