import assert from 'node:assert/strict';
import { checkMode, readArguments } from '../../../src/cli/readArguments';

describe('the modes of restore', () => {
  const check = (line: string) => checkMode(readArguments(['restore', ...line.split(' ')]));
  const rejections = {
    '--consumer c --replicas 1 --tag a': /--consumer cannot be combined with --replicas or --tag/,
    '--consumer c --key k': /--consumer cannot be combined with --key/,
    'set --resolve finish': /--resolve cannot be combined with a source/,
    '--from-mirror M --stream A': /--from-mirror cannot be combined with --stream/,
    '--start-sequence': /applies only with --consumer/,
    '--revision 2': /applies only with --key/,
  };
  for (const [line, message] of Object.entries(rejections))
    it(`reject ${line}`, () => assert.throws(() => check(line), { code: 'invalidOption', message }));

  it('accept the flags that release fb52ec9 accepted in every mode', () => {
    const shared = '--as-of=1 --parallel=1 --confirm=A --safety-directory=s --identity=i --recipient=r --dry-run -y';
    for (const mode of ['--consumer c', '--resolve finish', '--from-mirror M'])
      assert.doesNotThrow(() => check(`${mode} ${shared}`));
  });
});
