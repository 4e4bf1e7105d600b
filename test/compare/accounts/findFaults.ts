import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { messageOf } from '../../../src/engine/errors';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import type { Situation } from './accountCases';
import { listStreamNames, settle } from './accountClient';
import type { AccountSite } from './accountSite';
import type { AccountFault } from './judgeAccount';
import { describeShape, isVolatile } from './streamShapes';
import type { UsedStream } from './usedStream';

/** Time in milliseconds from the end of the command to a crash. A longer one would let a metadata snapshot hide its faults. */
const crashDelayMs = 5000;

export interface CommandRun {
  label: string;
  /** Names of the selected streams. */
  names: string[];
  /** Exit code of each attempt. Null if it hung. */
  codes: (number | null)[];
}

/** An account after the situation's command. */
export interface UsedAccount {
  situation: Situation;
  site: AccountSite;
  nc: NatsConnection;
  streams: UsedStream[];
  /** Names of the account's other streams. */
  others: string[];
  commands: CommandRun[];
  /** Command line of the account's regular backup. */
  backup: string[];
}

/**
 * Continues after a command as production does, and returns all that differs from the ideal. Unlike `checkAftermath`, it
 * continues after a fault, because a limit that the release has too must not hide a regression in another stream.
 */
export async function findFaults(account: UsedAccount): Promise<AccountFault[]> {
  const { situation, site, nc, commands } = account;
  const crashTime = situation.afterward === 'a crash' ? Date.now() + crashDelayMs : undefined;
  const failed = commands.filter(({ codes }) => codes.at(-1) !== 0);
  const { operations } = await findOperations(site.location);
  const faults: AccountFault[] = [];
  const check = (
    name: string,
    body: () => unknown,
    isReported = failed.length + operations.length > 0,
    kind: AccountFault['kind'] = 'other',
  ) =>
    (async () => await body())().then(
      () => true,
      (error: unknown) => !faults.push({ name, kind, detail: messageOf(error).split('\n')[0]!, isReported }),
    );
  const isReportedFor = ({ name }: UsedStream) =>
    failed.some(({ names }) => names.includes(name)) || operations.some(({ stream }) => stream === name);
  const checkStream = (stream: UsedStream, fault: string, step: () => Promise<void>, kind?: 'outage') =>
    check(`${describeShape(stream.shape)} ${fault}`, step, isReportedFor(stream), kind);
  const drain = async (stream: UsedStream) => {
    for (const fault of await stream.drain()) faults.push({ ...fault, isReported: isReportedFor(stream) });
  };

  for (const { label, codes } of commands) {
    await check(`${label} fails at first`, () => assert.ok(codes[0] === 0, `exit code ${codes[0]}`), true);
    await check(`${label} fails`, () => assert.ok(codes.at(-1) === 0, `exit code ${codes.at(-1)}`));
  }
  // A command that cannot work must find that out before it pauses a stream.
  if (situation.withheld !== undefined && failed.length > 0)
    await check(
      'A failing command rejects publishers',
      () => assert.doesNotMatch(site.transcript.join(), /Publishers were rejected/),
      false,
      'outage',
    );
  await check('An operation is unfinished', () => assertNone(operations.map(({ stream }) => stream)));
  await check('A temporary stream remains', async () => {
    const names = await settle(() => listStreamNames(nc));
    const expected = [...account.others, ...account.streams.map(({ name }) => name)];
    assertNone(names.filter((name) => !expected.includes(name)));
  });
  const restarts = crashTime !== undefined || situation.replicas === 1;
  const lost = account.streams.filter(({ shape }) => restarts && isVolatile(shape));
  const lasting: UsedStream[] = [];
  await Promise.all(
    account.streams.map(async (each) => {
      each.deadline = crashTime;
      if (!(await checkStream(each, 'is missing or changed', () => each.checkConfig(), 'outage'))) return;
      const [, isOpen] = await Promise.all([
        checkStream(each, 'lacks a consumer or its replicas', () => each.checkConsumers()),
        checkStream(each, 'rejects publishers', () => each.publish('later', 1), 'outage'),
      ]);
      if (isOpen && lost.includes(each)) await drain(each);
      else if (isOpen) lasting.push(each);
      each.deadline = undefined;
    }),
  );

  if (crashTime !== undefined) {
    await delay(Math.max(0, crashTime - Date.now()));
    site.transcript.push(`# The servers crash ${Date.now() - crashTime + crashDelayMs} ms after the command`);
    await site.crash();
  } else if (restarts) await site.restartFirstServer();
  await Promise.all(
    lasting.map(async (each) => {
      // After a crash, the replica that got the upload could otherwise lead, and hide what the others lack.
      if (situation.replicas > 1) await checkStream(each, 'keeps its leaders', () => each.moveLeaders());
      if (await checkStream(each, 'rejects publishers afterward', () => each.publish('last', 1), 'outage'))
        await drain(each);
    }),
  );

  const selection = lost.flatMap(({ name }) => ['--exclude', name]);
  for (const command of [account.backup, ['status']])
    await check(`The next ${command[0]} fails`, async () => {
      const { code } = await site.runAsAdmin([...command, ...selection]);
      assert.ok(code === 0, `exit code ${code}`);
    });
  return faults;
}

function assertNone(names: readonly string[]): void {
  assert.ok(names.length === 0, names.join(', '));
}
