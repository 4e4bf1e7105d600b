import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { formatOverview } from '../../../src/cli/usage/help';
import { readArguments } from '../../../src/cli/readArguments';
import { exitCodes } from '../../../src/engine';
import { repositoryRoot } from '../../support/servers/tools';

describe('readArguments', () => {
  const invalidCases: [string[], RegExp][] = [
    [[], /must be one of: backup, restore/],
    [['constructor'], /Unknown command 'constructor'. The command must be one of/],
    [['backup', 'ORDERS'], /--stream/],
    [['backup', '--stream', 'ORD.*'], /"ORD\.\*", which is invalid because it contains a dot/],
    [['status', '--exclude', '* *'], /"\* \*"/],
    [['backup', '--steam', 'A'], /--steam/],
    [['backup', '--context', ''], /--context must not be empty/],
    [['restore', '--context', 'a', '--context', 'b'], /more than once/],
    [['backup', '--parallel', '9'], /1 to 8/],
    [['verify', '--stream', 'A'], /no option --stream/],
    [['verify', 'a', 'b'], /one source/],
    [['copy', 'a'], /needs one source and one target/],
    [['backup', '--context', 'a', '--no-context'], /either --context or --no-context/],
    [['backup', '--name', '../a'], /--name/],
    [['backup', '--exclude', 'a b*'], /--exclude/],
    [['backup', '--directory', 'gs://bucket'], /"--directory" cannot be a URL that starts with gs:\/\//],
    [['backup', '--directory', 's3://key:secret@bucket'], /^(?!.*secret).*no valid bucket name/],
    [['copy', 'set', 's3:/bucket'], /s3:\/\/bucket\/prefix/],
    [['list', '--directory', 's3://bucket/a/../b'], /empty name/],
    [['export', 's3://bucket/config'], /Specify a path on this computer\./],
    [['export', '--s3-region', 'eu-west-1'], /no option --s3-region/],
    [['verify', ''], /must not be empty/],
    [['backup', '--directory=${workspaceFolder}/b'], /Cannot expand \$\{workspaceFolder\} .* "--directory"/],
  ];
  for (const [args, message] of invalidCases) {
    it(`rejects ${JSON.stringify(args)}`, () => {
      assert.throws(() => readArguments(args), { code: 'invalidOption', message });
    });
  }

  it('has the defaults that the manual states', () => {
    const { directory, parallel, data, consumers, allowPrograms } = readArguments(['backup']);
    assert.deepEqual(
      { directory, parallel, data, consumers, allowPrograms },
      { directory: resolve('jetstream-backups'), parallel: 2, data: true, consumers: true, allowPrograms: false },
    );
  });

  it('expands ~ in the directory and the source', () => {
    const { directory, source } = readArguments(['verify', '--directory=~/x', '~/y']);
    assert.deepEqual([directory, source], [join(homedir(), 'x'), join(homedir(), 'y')]);
  });

  it('does not expand ~ after ./', () => {
    assert.equal(readArguments(['verify', './~/x']).source, resolve('~', 'x'));
  });

  it('has every exit code listed in the help text and the documentation', () => {
    const page = readFileSync(join(repositoryRoot, 'docs', 'reference', 'exit-codes.md'), 'utf8');
    for (const [status, code] of Object.entries(exitCodes)) {
      for (const text of [formatOverview(), page]) assert.match(text, new RegExp(`\\b${code}\\W+${status}\\b`));
    }
  });
});
