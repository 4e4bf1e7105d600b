import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { formatNextSteps } from '../../src/cli/formatNextStep';
import { readArguments } from '../../src/cli/readArguments';
import type { NextStep } from '../../src/engine';
import { quoteInSentence, redact, ShellCommand, stringifyRedacted } from '../../src/engine/helpers';
import { buildRunbook } from '../../src/engine/jobs/recovery/runbook/runbook';
import { rememberSecrets } from '../../src/engine/redact';
import { layOutLine } from '../../src/extension/editors/page/pageLine';
import { renderRunbook } from '../../src/extension/editors/runbookText';
import type { RunbookPage } from '../../src/extension/services/recovery/runbooks';
import { useTempDir } from '../support/disk/tempDir';
import { assertProperty } from '../support/properties';
import { skipUnderWine } from '../support/skipUnderWine';
import { createStream, createTopology } from './jobs/recovery/pictures';
import { buildReport } from './jobs/recovery/runbooks';

describe('a printed command', () => {
  const temp = useTempDir();
  const password = 'paste4me';
  const pieces =
    `$(echo\${IFS}RAN) \`echo\` ' " ’ ; & # ! \\ ~ {a,b} ? - @ token= token: :v1 a:b@c ${password} é`.split(' ');
  const name = fc
    .array(fc.constantFrom(...pieces, ' ', '\n', '\u202e', '\u200b', '\u001b', '\u{e0001}'), {
      minLength: 1,
      maxLength: 5,
    })
    .map((list) => list.join(''));
  /** Returns the words that bash passes to the program of a line. */
  const readBack = (line: string) =>
    execFileSync('bash', ['--norc', '-c', `printf '%s\\0' ${line}`], { encoding: 'utf8', cwd: temp() })
      .split('\0')
      .slice(0, -1);
  before(function () {
    skipUnderWine(this, 'a POSIX shell');
    rememberSecrets([password]);
  });

  it("is read back by bash with any names, from the tool's JSON", async () => {
    const check = async ({ stream, other }: { stream: string; other: string }) => {
      const steps: NextStep[] = [
        { kind: 'restoreEntries', stream: 'S', keys: [stream, other] },
        { kind: 'stepDown', stream, consumer: other },
      ];
      const invocation = readArguments(['assess', '--context', password, '--directory', temp()]);
      const printed = JSON.parse(stringifyRedacted(await formatNextSteps(invocation, steps))) as { command: string }[];
      const [own = [], nats = []] = printed.map(({ command }) => readBack(command));
      const { flags } = readArguments(own.slice(1));
      assert.deepEqual([flags.key, flags.context], [[stream, other], password]);
      const rest = [stream, other].some((each) => /^[-@]/.test(each))
        ? ['--context', password, '--', stream, other]
        : [stream, other, '--context', password];
      assert.deepEqual(nats, ['nats', 'consumer', 'cluster', 'step-down', ...rest]);
      for (const { command } of printed) assert.doesNotMatch(command, /\p{C}/u);
    };
    await assertProperty({ stream: name, other: name }, check, 60);
  });

  it('is read back by bash with any names, from a runbook in VS Code', async () => {
    const check = async ({ stream, context }: { stream: string; context: string }) => {
      const report = buildReport(createTopology('n1 n2 n3-'), createStream('n3-', { name: `S${stream}` }));
      const page = { context, runbook: await buildRunbook({ ...report, context }) } as RunbookPage;
      const { text = '' } =
        renderRunbook(page)
          .map((line) => layOutLine(line, redact))
          .find(({ style }) => style === 'code') ?? {};
      assert.deepEqual(readBack(text), ['nats', 'stream', 'rm', `S${stream}`, '--context', context]);
    };
    await assertProperty({ stream: name, context: name }, check, 60);
  });

  it('has a placeholder for a key, and for a URL with credentials', () => {
    const command = new ShellCommand(['x', `SU${'A'.repeat(56)}`, 'https://user:hunter2@host', 'https://host']);
    assert.equal(command.toString(), "x '<KEY>' '<URL>' https://host");
  });

  it('has a placeholder for a configuration with a secret', async () => {
    const invocation = readArguments(['repair', '--context', 'prod', '--config', '{"metadata":{"token":"abc"}}']);
    const [step] = await formatNextSteps(invocation, [{ kind: 'repair' }]);
    assert.match(String(step?.command), / --config '<FILE>' /);
  });

  it('is advised in a sentence only with words that redaction cannot make harmful', async () => {
    await assertProperty({ word: name }, ({ word }) => {
      const quoted = quoteInSentence(word) ?? '';
      assert.equal(redact(quoted), quoted);
      assert.doesNotMatch(quoted, /[$`;&|()<>\n]/);
    });
  });
});
