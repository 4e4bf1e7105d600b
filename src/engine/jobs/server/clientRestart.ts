import { isSourcingConsumer, isUsersFollowerConsumer } from '../../config/names/serverOwned';
import type { ConsumerInfo } from '../../model';
import { joinFirstNames } from '../../util/text/format';

const maxListedConsumers = 10;

/** Advice for every restore that takes the place of a stream which clients may have been reading. */
export const clientRestartAdvice =
  'After the restore, restart the clients that consume or watch the restored streams, or they can miss messages.';

/** Advice for the result of a restore, whose plan has given the reasons. */
export const clientRestartReminder = 'Now restart the clients that consume or watch the restored streams.';

/** Returns the names of the consumers that a client is reading from. */
export function listConsumersInUse(consumers: readonly ConsumerInfo[]): string[] {
  return consumers
    .filter(({ isInUse, config }) => isInUse && !isSourcingConsumer(config) && !isUsersFollowerConsumer(config))
    .map(({ name }) => name);
}

/**
 * Returns the advice to restart clients once for all streams of a plan or a result. Returns undefined if no stream has
 * `consumersInUse`.
 */
export function describeClientRestart(
  streams: readonly { name: string; restoredAs?: string; consumersInUse?: string[] }[],
  occasion: 'plan' | 'result' = 'plan',
): string | undefined {
  const advice = occasion === 'plan' ? clientRestartAdvice : clientRestartReminder;
  if (streams.every(({ consumersInUse }) => consumersInUse === undefined)) return undefined;
  const names = streams.flatMap(({ name, restoredAs = name, consumersInUse = [] }) =>
    consumersInUse.map((consumer) => `${consumer} on ${restoredAs}`),
  );
  if (names.length === 0) return advice;
  const list = joinFirstNames(names, maxListedConsumers);
  return occasion === 'plan'
    ? `First stop the clients of these consumers, which are in use: ${list}. ${advice}`
    : `${advice} These consumers were in use: ${list}.`;
}
