/**
 * A replica of an interest stream can lack messages that the others still have. If it leads the stream, the stream's info
 * and its snapshot lack them too. A consumer counts the messages on its own leader, so it can show that without a system account.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { BackupError } from '../../errors';
import type { ConsumerInfo, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { numberOf } from '../../nats/api/replies';
import type { Advice, NextStep } from '../../nextStep';
import type { ShortLeader, StreamBackupResult } from '../../results/runResults';
import { clockSkewMs } from '../../util/serverTime';
import { countOf, groupDigits, joinFirstNames } from '../../util/text/format';

/** Time for a consumer's server to apply the removals that the stream's leader has already applied. */
const settleDelayMs = 500;
const maxNames = 20;

/**
 * Returns the sign of a short leader, if the same consumer shows it twice. It is a doubt, and not a proof. Sends requests
 * only for a replicated interest stream, and waits only if the first reading shows the sign.
 *
 * @param listed The stream, as read before its consumers.
 * @param consumers Default: they are listed.
 * @throws BackupError as `apiRequest`
 */
export async function findShortLeader(
  api: JetStreamApi,
  listed: StreamInfo,
  consumers?: readonly ConsumerInfo[],
): Promise<ShortLeader | undefined> {
  const { name, retention, num_replicas: replicas = 1 } = listed.config;
  if (retention !== 'interest' || replicas <= 1 || !api.rules.backlogsShowShortLeader) return undefined;
  const first = await readSigns(api, listed, consumers ?? (await api.listConsumers(name)));
  if (first.length === 0) return undefined;
  await delay(settleDelayMs);
  const later = await api.streamInfo(name);
  if (mayHaveExpiredByTtl(listed, later)) return undefined;
  const current = await api.listConsumers(name);
  const second = await readSigns(api, later, current);
  const shown = new Set(first.map(({ consumer }) => consumer));
  // The server of the largest backlog has enough messages for the other consumers too.
  const [sign] = second.filter(({ consumer }) => shown.has(consumer)).sort((a, b) => b.awaited - a.awaited);
  if (sign === undefined) return undefined;
  // If the counts are outdated, each of these would show the sign after the move, even one on the present leader.
  const suspects = current.filter(
    (each) => countAwaited(each) > sign.messages && each.cluster?.leader && each.cluster.leader !== sign.consumerLeader,
  );
  const canMove = ({ cluster }: ConsumerInfo) => cluster?.replicas.some((each) => each.name === sign.consumerLeader);
  const otherConsumers = suspects.filter(canMove).map((each) => each.name);
  const unmovableConsumers = suspects.filter((each) => !canMove(each)).map((each) => each.name);
  return {
    ...sign,
    ...(otherConsumers.length > 0 && { otherConsumers }),
    ...(unmovableConsumers.length > 0 && { unmovableConsumers }),
  };
}

function countAwaited({ position: { pending = 0, ackPending } }: ConsumerInfo): number {
  return pending + ackPending;
}

/**
 * Returns the consumers that await more messages than the leader can have had at any time since `before`. Neither a
 * growing nor a draining backlog exceeds that number.
 */
async function readSigns(
  api: JetStreamApi,
  before: StreamInfo,
  consumers: readonly ConsumerInfo[],
): Promise<ShortLeader[]> {
  const leader = before.cluster?.leader;
  if (!leader) return [];
  const { messages, lastSeq } = before.state;
  const suspects = consumers.flatMap((each) => {
    const { name: consumer, cluster } = each;
    const awaited = countAwaited(each);
    const consumerLeader = cluster?.leader;
    return consumerLeader && consumerLeader !== leader && awaited > messages
      ? { leader, messages, consumer, consumerLeader, awaited }
      : [];
  });
  if (suspects.length === 0) return [];
  const after = await api.streamInfo(before.config.name);
  if (after.cluster?.leader !== leader || isExpiring(before) || isExpiring(after)) return [];
  return suspects.filter(({ awaited }) => awaited > messages + Number(after.state.lastSeq - lastSeq));
}

/** Each server applies `max_age` by its own clock and timer, so the replicas differ while messages expire. */
function isExpiring({ config, state }: StreamInfo): boolean {
  const maxAgeMs = numberOf(config['max_age']) / 1e6;
  return maxAgeMs > 0 && state.messages > 0 && Date.parse(state.firstTime) + maxAgeMs <= Date.now() + clockSkewMs;
}

/** The stream's info does not show when a message's own TTL ends, so any removal counts as an expiry. */
function mayHaveExpiredByTtl({ config, state: earlier }: StreamInfo, { state: later }: StreamInfo): boolean {
  return (
    config['allow_msg_ttl'] === true && later.messages < earlier.messages + Number(later.lastSeq - earlier.lastSeq)
  );
}

/** Returns the error that stops a deletion, because its safety backup would read a short leader. */
export function shortLeaderError(stream: string, sign: ShortLeader): BackupError {
  const hint = `${describeMoves(sign)}, then try again.`;
  const text = `A safety backup of stream ${stream} would lack messages that another server seems to have: ${describeEvidence(sign)}. ${hint}`;
  return new BackupError('shortLeader', text, { hint, steps: listMoveSteps(stream, sign) });
}

/** Returns one warning for the backed-up streams whose leaders should make the same move. */
export function adviseOnShortLeaders(streams: readonly StreamBackupResult[]): Advice[] {
  const found = streams.flatMap(({ name, shortLeader }) => (shortLeader ? { ...shortLeader, name } : []));
  const groups = Map.groupBy(found, (each) =>
    each.unmovableConsumers ? each.name : `${each.leader} ${each.consumerLeader}`,
  );
  return [...groups.values()].map((group) => {
    const sign = group[0]!;
    const { leader, consumerLeader } = sign;
    const names = joinFirstNames(
      group.map(({ name }) => name),
      maxNames,
    );
    const text =
      group.length === 1
        ? `The backup of stream ${names} may lack messages: ${describeEvidence(sign)}. ${describeMoves(sign)}, and back it up again.`
        : `The backups of ${names} may lack messages: their leader ${leader} has fewer than their consumers on ${consumerLeader} await. Move their leaders to ${consumerLeader}, and back them up again.`;
    return {
      text: `${text} Then check ${leader} for short replicas: see "Heal a short replica" in the manual.`,
      steps: group.flatMap((each) => listMoveSteps(each.name, each)),
    };
  });
}

function describeEvidence({ leader, messages, consumer, consumerLeader, awaited }: ShortLeader): string {
  return `its leader ${leader} has ${countOf(messages, 'message')}, but consumer ${consumer} on ${consumerLeader} awaits ${groupDigits(awaited)}`;
}

function describeMoves({ consumerLeader, otherConsumers = [], unmovableConsumers }: ShortLeader): string {
  if (unmovableConsumers !== undefined)
    return `Set num_replicas of ${formatConsumers(unmovableConsumers)} to that of the stream, so that every leader can move to ${consumerLeader}`;
  if (otherConsumers.length === 0) return `Move the stream's leader to ${consumerLeader}`;
  return `Move the leaders of the stream and of its ${formatConsumers(otherConsumers)} to ${consumerLeader}`;
}

function formatConsumers(names: readonly string[]): string {
  return `${names.length === 1 ? 'consumer' : 'consumers'} ${joinFirstNames(names, maxNames)}`;
}

/** Returns no step if a consumer cannot follow the stream's leader, because it could then send that leader back. */
function listMoveSteps(stream: string, sign: ShortLeader): NextStep[] {
  const { consumerLeader: preferred, otherConsumers = [], unmovableConsumers } = sign;
  if (unmovableConsumers !== undefined) return [];
  const step = { kind: 'stepDown', stream, preferred, goal: `make ${preferred} the leader` } as const;
  return [step, ...otherConsumers.map((consumer) => ({ ...step, consumer }))];
}
