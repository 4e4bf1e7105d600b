/**
 * The rule that keeps a backup if the next one has less than half of its content. It raises no alarm, so doubt is enough,
 * and each excuse covers only the messages that it can have removed.
 */
import { limitFields, limitOf, type LimitField } from '../../config/fields/streamLimits';
import { isSourcingConsumerName } from '../../config/names/serverOwned';
import { numberOf } from '../../nats/api/replies';
import { clockSkewMs } from '../../util/serverTime';
import { countOf, groupDigits } from '../../util/text/format';
import {
  countNewSequences,
  countTrimmedSequences,
  decodeConsumers,
  decodeEntries,
  hasLimitsRetention,
  overwritesMessages,
  type RecordedConsumer,
  type StreamSample,
} from '../streamSample';
import { compareEntries, isBucket } from './compareEntries';
import type { TimedState } from './compareStates';

/** Number of entries or messages below which a loss is ignored, unless none remains. */
const minLossSize = 20;
/** Share of the new messages that must have been delivered. A snapshot reads consumers and messages at different times. */
const minDeliveredShare = 0.99;

type Consumers = ReadonlyMap<string, RecordedConsumer>;

/** The state of a stream's previous backup, or the result of a later restore. */
export interface ContentBaseline extends TimedState {
  /** Number of consumers in the backup. */
  consumers: number;
  /** Whether those consumers are created after this state, and then continue at their stored positions. */
  awaitsConsumers?: boolean;
  /** Number of messages that confirmed changes have removed since. */
  confirmedRemovals: number;
}

interface ContentLoss {
  /** Number of keys, objects or messages before the loss. */
  content: number;
  /** Clause that describes the evidence. */
  reason: string;
  isEstimate?: true;
}

/** Returns the loss if a stream has less than half of its earlier content, and nothing excuses that. */
export function findContentLoss(stream: string, baseline: ContentBaseline, state: TimedState): ContentLoss | undefined {
  const loss = isBucket(stream, baseline.sample)
    ? findEntryLoss(stream, baseline, state)
    : findMessageLoss(baseline, state);
  const lowered = listLoweredLimits(baseline.sample, state.sample)[0];
  return loss && lowered ? { ...loss, reason: `${loss.reason}, and its ${lowered} was lowered` } : loss;
}

function findEntryLoss(stream: string, baseline: ContentBaseline, state: TimedState): ContentLoss | undefined {
  const { noun, total, survivors, newMarkers } = compareEntries(stream, baseline.sample, state.sample);
  // A full bucket rejects writes, so its size limits remove nothing.
  const excused = baseline.confirmedRemovals + countExpired(baseline.sample, state, total, newMarkers);
  if (!isHalved(total - excused, survivors)) return undefined;
  const entries = `the ${countOf(total, noun)} that it had`;
  return (decodeEntries(state.sample)?.count ?? state.sample.messages) === 0
    ? { content: total, reason: `it has none of ${entries}` }
    : { content: total, reason: `it seems to have less than half of ${entries}`, isEstimate: true };
}

function findMessageLoss(baseline: ContentBaseline, state: TimedState): ContentLoss | undefined {
  const older = withAnnouncedSize(baseline.sample);
  const newer = withAnnouncedSize(state.sample);
  if (!isHalved(older.messages, newer.messages)) return undefined;
  if (newer.messages > 0 && (2 * newer.bytes >= older.bytes || mayBeRolledUp(older, newer))) return undefined;
  const excused =
    baseline.confirmedRemovals +
    // Both remove the oldest messages.
    Math.max(countExpired(older, state, older.messages, 0), countDisplaced(older, newer)) +
    countConsumed(baseline, newer);
  if (!isHalved(older.messages - excused, newer.messages)) return undefined;
  const reason = `it has shrunk from ${countOf(older.messages, 'message')} to ${groupDigits(newer.messages)}`;
  return { content: older.messages, reason };
}

function isHalved(expected: number, remaining: number): boolean {
  return 2 * remaining < expected && (remaining === 0 || expected - remaining >= minLossSize);
}

/** Uses the server's counts, because the archive of a busy stream can also hold messages that limits have removed. */
function withAnnouncedSize(sample: StreamSample): StreamSample {
  const { messages, bytes } = sample.config;
  return { ...sample, messages: numberOf(messages), bytes: Math.min(sample.bytes, numberOf(bytes)) };
}

function listLoweredLimits(older: StreamSample, newer: StreamSample): LimitField[] {
  return limitFields.filter((field) => limitOf(newer.config, field) < limitOf(older.config, field));
}

function mayBeRolledUp(older: StreamSample, newer: StreamSample): boolean {
  const allowsRollups = older.config['allow_rollup_hdrs'] === true;
  return allowsRollups && countNewSequences(older, newer) > 0 && listLoweredLimits(older, newer).length === 0;
}

/**
 * Returns how much of the earlier content can have expired under the earlier configuration.
 *
 * @param deleted The part of `content` that clients are known to have deleted.
 */
function countExpired(
  older: StreamSample,
  { sample: newer, time }: TimedState,
  content: number,
  deleted: number,
): number {
  const withTtl = older.config['allow_msg_ttl'] === true ? Math.max(0, older.messages - older.withoutTtl) : 0;
  const maxAge = limitOf(older.config, 'max_age');
  const cutoff = time + clockSkewMs - maxAge / 1e6;
  const first = Date.parse(older.firstTime ?? '') || 0;
  const last = Date.parse(older.lastTime ?? '') || first;
  if (cutoff < first) return withTtl;
  if (cutoff >= last) return content;
  // The times of the messages in between are unknown. Expiry can be the only cause if the stream now begins near the
  // cutoff. Otherwise it gets the share that an even rate would give it.
  const beginsNearCutoff = Date.parse(newer.firstTime ?? '') < (cutoff + last) / 2;
  const mayBeOnlyCause = beginsNearCutoff && listLoweredLimits(older, newer).length === 0;
  const atEvenRate = Math.floor((content * (cutoff - first)) / (last - first));
  const trimmed = countTrimmedSequences(older, newer);
  return withTtl + Math.min(trimmed, Math.max(atEvenRate, mayBeOnlyCause ? content - deleted : 0));
}

/** Returns how many earlier messages the new ones can have pushed over the earlier size limits. */
function countDisplaced(older: StreamSample, newer: StreamSample): number {
  if (older.config['discard'] === 'new') return 0;
  const averageBytes = Math.max(1, older.bytes / older.messages);
  const capacity = Math.min(
    limitOf(older.config, 'max_msgs'),
    Math.floor(limitOf(older.config, 'max_bytes') / averageBytes),
  );
  return Math.max(0, older.messages + countNewSequences(older, newer) - capacity);
}

/** Returns how many earlier messages the consumers of a work queue or an interest stream can have acknowledged. */
function countConsumed(
  { sample: older, time, consumers, awaitsConsumers }: ContentBaseline,
  newer: StreamSample,
): number {
  if (hasLimitsRetention(older) || hasLimitsRetention(newer)) return 0;
  const before = decodeConsumers(older);
  const after = decodeConsumers(newer);
  // A live state has no consumers, so the next backup decides.
  if (after === undefined) return Infinity;
  if (before === undefined) {
    const lasting = [...after.values()].filter(({ created }) => awaitsConsumers || created <= time + clockSkewMs);
    return consumers > 0 && lasting.length >= consumers
      ? lasting.reduce((sum, { deliveries }) => sum + deliveries, 0)
      : 0;
  }
  // A follower's consumer counts from zero again whenever the follower reconnects, so only the others are evidence then.
  for (const [name, each] of before)
    if (isSourcingConsumerName(name) && !isSameConsumer(each, after.get(name), time) && after.delete(name))
      before.delete(name);
  if (before.size === 0 || [...before].some(([name, each]) => !isSameConsumer(each, after.get(name), time))) return 0;
  return Math.min(countDelivered(older, newer, before, after), countPassedBySlowest(older, newer, before, after));
}

/** Returns how many earlier messages all consumers together can have received. */
function countDelivered(older: StreamSample, newer: StreamSample, before: Consumers, after: Consumers): number {
  let deliveries = 0;
  let ofBacklog = 0;
  for (const [name, now] of after) {
    const then = before.get(name) ?? { deliveries: 0, ackPending: 0, ackFloor: 0 };
    const own = now.deliveries - then.deliveries + then.ackPending;
    deliveries += own;
    ofBacklog += Math.min(own, Math.max(0, Number(older.lastSeq) - then.ackFloor));
  }
  // A busy snapshot has messages that its consumers had acknowledged by the time that their positions were read.
  const floor = [...before.values()].reduce((lowest, { ackFloor }) => Math.min(lowest, ackFloor), Infinity);
  const acknowledged = Math.max(0, floor + 1 - numberOf(older.config['first_seq']));
  // An interest stream also assigns sequences to messages that no consumer receives.
  const ofNew = older.config['retention'] === 'workqueue' ? countNewConsumed(older, newer) : 0;
  return acknowledged + Math.max(0, Math.min(ofBacklog, deliveries - ofNew));
}

/** Returns how many earlier messages every unfiltered consumer can have received. The stream keeps the others. */
function countPassedBySlowest(older: StreamSample, newer: StreamSample, before: Consumers, after: Consumers): number {
  let passed = Infinity;
  for (const [name, then] of before) {
    const now = after.get(name);
    if (then.unfilteredSeq === undefined || now?.unfilteredSeq === undefined) continue;
    const earlier = Math.max(0, then.unfilteredSeq + 1 - numberOf(older.config['first_seq']));
    passed = Math.min(passed, earlier + Math.max(0, now.deliveries - then.deliveries - countNewConsumed(older, newer)));
  }
  return passed;
}

/** @param time Time of the earlier state. */
function isSameConsumer(then: RecordedConsumer, now: RecordedConsumer | undefined, time: number): boolean {
  if (now === undefined || now.deliveries < then.deliveries) return false;
  // After a restart, server 2.9 reports the time at which it stored the consumer, which is slightly later.
  return then.created === 0 || now.created <= Math.max(then.created, Math.min(time, then.created + clockSkewMs));
}

/**
 * Returns how many deliveries the new messages must have taken. Limits of age and size do not matter here, because they
 * remove a new message only after all earlier ones.
 */
function countNewConsumed(older: StreamSample, newer: StreamSample): number {
  const removesAnyMessage = older.config['allow_msg_ttl'] === true || overwritesMessages(older);
  if (older.isMirror || removesAnyMessage) return 0;
  return Math.floor(minDeliveredShare * Math.max(0, countNewSequences(older, newer) - newer.messages));
}
