import assert from 'node:assert/strict';
import { checkMode, readArguments } from '../../../src/cli/readArguments';
import type { CommandSpec } from '../../../src/cli/commandSpec';
import { commandTable } from '../../../src/cli/commandTable';
import { flags } from '../../../src/cli/flags';
import { findRequestedText } from '../../../src/cli/usage/help';
import { ProgressDisplay } from '../../../src/cli/progressDisplay';

describe('the help of the command-line tool', () => {
  const pages = Object.entries<CommandSpec>(commandTable).flatMap(([command, spec]) => [
    { args: [command], ...spec },
    ...(spec.modes ?? []).map((mode) => ({ args: [command, `--${mode.flag}`], ...mode })),
  ]);
  const readHelp = (args: string[]) => findRequestedText([...args, '--help']) ?? '';

  for (const { args, examples, description } of pages) {
    it(`describes ${args.join(' ')} with examples that the command accepts`, () => {
      const help = readHelp(args).replaceAll(/ \\\n +|\n/g, ' ');
      assert.ok(help.includes(description), help);
      for (const example of examples) {
        assert.ok(help.includes(example));
        const invocation = readArguments(example.replaceAll("'", '').split(' '));
        checkMode(invocation);
        assert.equal(invocation.command, args[0]);
      }
    });
  }

  const topics = [[], ['connection'], ['storage'], ['output'], ['completion']];
  const readAllPages = () => [...topics, ...pages.map(({ args }) => args)].map(readHelp);

  it('fits every page into 60 lines of 80 columns', () => {
    for (const help of readAllPages()) {
      assert.ok(help.trimEnd().split('\n').length <= 60, help);
      assert.doesNotMatch(help, /.{81}/);
    }
  });

  it('lists every flag on some page', () => {
    const text = readAllPages().join('');
    const isListed = (name: string) => new RegExp(`^  (-., )?--${name} `, 'm').test(text);
    assert.deepEqual(
      Object.keys(flags).filter((name) => !isListed(name)),
      ['help'],
    );
  });

  it('does not mistake the value of a flag for a request for help', () => {
    assert.equal(findRequestedText(['backup', '--name', 'help']), undefined);
  });
});

describe('ProgressDisplay', () => {
  const progress = {
    phase: 'backup' as const,
    fraction: 0.5,
    streamsDone: 1,
    streamsTotal: 2,
    bytes: 1,
    total: 2,
    bytesPerSecond: 0,
    secondsLeft: 64.2,
    active: [],
  };
  const capture = (isTTY: boolean) => {
    const written: string[] = [];
    const display = new ProgressDisplay({ isTTY, columns: 40, write: (text) => written.push(text) });
    display.show(progress);
    display.clear();
    return written;
  };

  it('draws a bar that fits on one line of a terminal, and erases it', function () {
    if (process.env['TERM'] === 'dumb') this.skip();
    assert.deepEqual(capture(true), ['\r\u001b[Kbackup [######------]  50%  1:05 left', '\r\u001b[K']);
  });

  it('writes no control characters to a log', () => assert.deepEqual(capture(false), []));
});
