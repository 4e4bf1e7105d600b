import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { helpText } from '../../../src/cli/help';
import { readArguments } from '../../../src/cli/readArguments';
import { exitCodes } from '../../../src/engine';
import { repositoryRoot } from '../../support/servers/tools';

describe('readArguments', () => {
  const invalidCases: [string[], RegExp][] = [
    [[], /must be backup, verify or drift/],
    [['constructor'], /must be backup/],
    [['backup', 'ORDERS'], /--stream/],
    [['backup', '--steam', 'A'], /--steam/],
    [['backup', '--context', ''], /--context must not be empty/],
    [['backup', '--context', 'a', '--context', 'b'], /more than once/],
    [['backup', '--parallel', '9'], /1 to 8/],
    [['verify', '--stream', 'A'], /no option --stream/],
    [['verify', 'a', 'b'], /one source/],
    [['verify', ''], /must not be empty/],
  ];
  for (const [args, message] of invalidCases) {
    it(`rejects ${JSON.stringify(args)}`, () => {
      assert.throws(() => readArguments(args), { code: 'invalidOption', message });
    });
  }

  it('has every exit code listed in the help text and the documentation', () => {
    assert.equal(readArguments(['verify', '-h']), 'help');
    const page = readFileSync(join(repositoryRoot, 'docs', 'automation.md'), 'utf8');
    for (const [status, code] of Object.entries(exitCodes)) {
      for (const text of [helpText, page]) assert.match(text, new RegExp(`\\b${code}\\W+${status}\\b`));
    }
  });
});
