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
import { groupBy } from '../../util/groupBy';
import { clockSkewMs } from '../../util/serverTime';
import { countOf, groupDigits, joinFirstNames } from '../../util/text/format';

/** Time for a consumer's server to apply the removals that the stream's leader has already applied. */
const settleDelayMs = 500;
const maxNamedStreams = 20;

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
  const second = await readSigns(api, later, await api.listConsumers(name));
  const shown = new Set(first.map(({ consumer }) => consumer));
  // The server of the largest backlog has enough messages for the other consumers too.
  return second.filter(({ consumer }) => shown.has(consumer)).sort((a, b) => b.awaited - a.awaited)[0];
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
  const suspects = consumers.flatMap(({ name: consumer, cluster, position: { pending = 0, ackPending } }) => {
    const awaited = pending + ackPending;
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
  const hint = `Move the stream's leader to ${sign.consumerLeader}, then try again.`;
  const text = `A safety backup of stream ${stream} would lack messages that another server seems to have: ${describeEvidence(sign)}. ${hint}`;
  return new BackupError('shortLeader', text, { hint, steps: [createMoveStep(stream, sign)] });
}

/** Returns one warning for the backed-up streams whose leaders should make the same move. */
export function adviseOnShortLeaders(streams: readonly StreamBackupResult[]): Advice[] {
  const found = streams.flatMap(({ name, shortLeader }) => (shortLeader ? { ...shortLeader, name } : []));
  return [...groupBy(found, ({ leader, consumerLeader }) => `${leader} ${consumerLeader}`).values()].map((group) => {
    const sign = group[0]!;
    const { leader, consumerLeader } = sign;
    const names = joinFirstNames(
      group.map(({ name }) => name),
      maxNamedStreams,
    );
    const text =
      group.length === 1
        ? `The backup of stream ${names} may lack messages: ${describeEvidence(sign)}. Move the stream's leader to ${consumerLeader}, and back it up again.`
        : `The backups of ${names} may lack messages: their leader ${leader} has fewer than their consumers on ${consumerLeader} await. Move their leaders to ${consumerLeader}, and back them up again.`;
    return {
      text: `${text} Then check ${leader} for short replicas: see "Heal a short replica" in the manual.`,
      steps: group.map((each) => createMoveStep(each.name, each)),
    };
  });
}

function describeEvidence({ leader, messages, consumer, consumerLeader, awaited }: ShortLeader): string {
  return `its leader ${leader} has ${countOf(messages, 'message')}, but consumer ${consumer} on ${consumerLeader} awaits ${groupDigits(awaited)}`;
}

function createMoveStep(stream: string, { consumerLeader: preferred }: ShortLeader): NextStep {
  return { kind: 'stepDown', stream, preferred, goal: `make ${preferred} the leader` };
}
