import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { formatNextSteps } from '../../../src/cli/formatNextStep';
import { readArguments } from '../../../src/cli/readArguments';
import type { NextStep } from '../../../src/engine';
import { useTempDir } from '../../support/disk/tempDir';
import { skipUnderWine } from '../../support/skipUnderWine';

describe('the command line of a next step', () => {
  const temp = useTempDir();
  const format = async (step: NextStep, ...args: string[]) =>
    (await formatNextSteps(readArguments([...args, '--directory', temp()]), [step]))[0]?.command.toString() ?? '';
  /** Lets a shell split a command line, and the tool parse the words. */
  const parse = (line: string) =>
    readArguments(
      execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
        .split('\0')
        .slice(1, -1),
    );

  const stream = `-it's$(x)`;
  const steps: NextStep[] = [
    { kind: 'repair', streams: [stream] },
    { kind: 'acceptLoss', streams: [stream] },
    { kind: 'restore', source: '/a set', streams: [stream], existing: 'merge' },
    { kind: 'restoreConsumer', stream, consumer: 'c' },
    { kind: 'restoreConsumer', stream, consumer: 'c', until: '0', needsStartSequence: true },
    { kind: 'restoreEntries', stream, source: '/a set' },
    { kind: 'resolve', stream, resolution: 'finish', location: '/safety' },
    { kind: 'backUp', streams: [stream] },
    { kind: 'promoteMirror', stream: 'A', mirror: stream },
    { kind: 'salvage' },
    { kind: 'saveConfiguration' },
  ];
  it('is accepted by the parser for every kind of step, with unchanged names', async function () {
    skipUnderWine(this, 'a POSIX shell');
    const options = ['--context', 'prod', '--creds', 'a.creds', '--identity', 'key', '--recipients-file', 'keys'];
    for (const step of steps) {
      const line = await format(step, 'restore', ...options, '--safety-directory', temp(), '--s3-region', 'eu');
      const { flags } = parse(line.replace(/<[A-Z ]+>/g, 'filled'));
      assert.equal(flags.context, 'prod', line);
      assert.equal(Object.values(flags).flat().includes(stream), Object.values(step).flat().includes(stream), line);
    }
  });

  it('continues an interrupted run with the options of that run only', async () => {
    const options = { config: '{"max_age":0}', tags: ['ssd'], until: '7', nextSequence: '' };
    const step: NextStep = { kind: 'restore', source: '/set', streams: ['A'], existing: 'replace', options };
    const line = await format(step, 'restore', '--resolve', 'finish', '--next-sequence', '900');
    const expected = `restore /set --stream A --existing replace --until 7 --tag ssd --config '{"max_age":0}' `;
    assert.ok(line.startsWith(`jetstream-backup ${expected}`), line);
  });

  it('removes a server through the system context, or a placeholder for it', async () => {
    const step: NextStep = { kind: 'removeServer', server: 'n3' };
    const command = 'nats server cluster peer-remove n3 --context';
    assert.equal(await format(step, 'assess', '--context', 'prod', '--system-context', 'sys'), `${command} sys`);
    assert.equal(await format(step, 'assess', '--context', 'prod'), `${command} '<SYSTEM-CONTEXT>'`);
  });

  it('has a placeholder for each secret', async () => {
    for (const [flags, expected] of [
      ['--user two --password hunter2', "--user two --password '<PASSWORD>'"],
      ['--user hunter2', "--user '<TOKEN>'"],
      ['--token hunter2', "--token '<TOKEN>'"],
      ['--jwt hunter2 --seed hunter2', "--jwt '<JWT>' --seed '<SEED>'"],
      ['--server nats://two:hunter2@host', "--server '<SERVER URL>'"],
      ['--token-file /dev/fd/63', "--token-file '<FILE>'"],
    ] as const) {
      const line = await format({ kind: 'backUp' }, 'assess', '--context', 'prod', ...flags.split(' '));
      assert.ok(line.endsWith(`--context prod ${expected}`), line);
    }
  });

  it('is rejected until the placeholder of a folder is replaced', async function () {
    skipUnderWine(this, 'a POSIX shell');
    const line = await format({ kind: 'saveConfiguration' }, 'drift', '--context', 'prod');
    assert.throws(() => parse(line), /<FOLDER> is a placeholder/);
  });

  it('keeps the placement and the next sequence of a repair', async function () {
    skipUnderWine(this, 'a POSIX shell');
    for (const step of [{ kind: 'repair' }, { kind: 'restore', existing: 'replace' }] as const) {
      const { flags } = parse(
        await format(step, 'repair', '--context', 'prod', '--replicas', '1', '--next-sequence', '900'),
      );
      assert.deepEqual([flags.replicas, flags['next-sequence']], ['1', '900']);
    }
  });

  it('does not guess the server of backups that were selected by name', async () => {
    assert.match(await format({ kind: 'repair' }, 'status', '--name', 'prod'), /--name prod .* <CONNECTION OPTIONS>$/);
  });

  it('repeats the private key for the resolution of an operation', async () => {
    const step = { kind: 'resolve', stream: 'A', resolution: 'roll-back', location: temp() } as const;
    assert.match(await format(step, 'restore', '--context', 'prod', '--identity', 'key.txt'), / --identity key\.txt /);
  });
});
