import assert from 'node:assert/strict';
import { RetentionPolicy, type NatsConnection } from 'nats';
import { messageOf } from '../../../src/engine/errors';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import type { Situation } from './accountCases';
import { listStreamNames, settle } from './accountClient';
import type { AccountSite } from './accountSite';
import { describeShape, isVolatile } from './streamShapes';
import type { UsedStream } from './usedStream';

const wrongDelivery = 'delivers wrongly';

export interface AccountFault {
  /** Description of the fault, with its stream. It is the same in every run. */
  name: string;
  detail: string;
  /** Present if the fault is a race that can hit any stream with the same value. */
  race?: string | undefined;
  /** Whether the user has learned of a problem, by the command's exit code or a record of an unfinished operation. */
  isReported: boolean;
}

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
  const failed = commands.filter(({ codes }) => codes.at(-1) !== 0);
  const { operations } = await findOperations(site.location);
  const faults: AccountFault[] = [];
  const check = (
    name: string,
    body: () => unknown,
    isReported = failed.length + operations.length > 0,
    race?: string,
  ) =>
    (async () => await body())().then(
      () => true,
      (error: unknown) => !faults.push({ name, detail: messageOf(error).split('\n')[0]!, isReported, race }),
    );
  /** Runs a step for each stream, and returns the streams that have passed it. */
  const checkEach = async (streams: UsedStream[], fault: string, step: (stream: UsedStream) => Promise<void>) => {
    const passes = await Promise.all(
      streams.map((stream) => {
        const isReported =
          failed.some(({ names }) => names.includes(stream.name)) ||
          operations.some((operation) => operation.stream === stream.name);
        const { retention, role, consumers } = stream.shape;
        // An open upload loses the first messages of about two in three interest streams, and of other ones in each run.
        const isRace = retention === RetentionPolicy.Interest && fault === wrongDelivery;
        const race = isRace ? `${role} ${consumers}` : undefined;
        return check(`${describeShape(stream.shape)} ${fault}`, () => step(stream), isReported, race);
      }),
    );
    return streams.filter((_, index) => passes[index]);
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
    );
  await check('An operation is unfinished', () => assertNone(operations.map(({ stream }) => stream)));
  await check('A temporary stream remains', async () => {
    const names = await settle(() => listStreamNames(nc));
    const expected = [...account.others, ...account.streams.map(({ name }) => name)];
    assertNone(names.filter((name) => !expected.includes(name)));
  });
  const configured = await checkEach(account.streams, 'is missing or changed', (each) => each.checkConfig());
  await checkEach(configured, 'lacks a consumer or its replicas', (each) => each.checkConsumers());
  const open = await checkEach(configured, 'rejects publishers', (each) => each.publish('later', 1));

  const drain = (streams: UsedStream[]) => checkEach(streams, wrongDelivery, (each) => each.drain());
  const movesLeaders = situation.afterward === 'new leaders' && situation.replicas > 1;
  const volatile = open.filter(({ shape }) => !movesLeaders && isVolatile(shape));
  await drain(volatile);
  if (movesLeaders) await checkEach(open, 'keeps its leaders', (each) => each.moveLeaders());
  else await (situation.afterward === 'a crash' ? site.crash() : site.restartFirstServer());
  const lasting = open.filter((stream) => !volatile.includes(stream));
  await drain(await checkEach(lasting, 'rejects publishers afterward', (each) => each.publish('last', 1)));

  const lost = account.streams.filter(({ shape }) => !movesLeaders && isVolatile(shape));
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
