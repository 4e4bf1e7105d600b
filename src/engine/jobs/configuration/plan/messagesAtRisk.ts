import { hasApplyMark, withoutApplyMark } from '../../../config/fields/marks';
import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { filtersOverlap } from '../../../config/names/subjects';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { integerField, objectField, stringField } from '../../../config/verdict/server/normalForm';
import { gainsSubjects } from '../../../config/verdict/server/subjectChecks';
import { predictStoredStream, withStreamDefaults } from '../../../config/verdict/streams/storedStream';
import { isCancelled, messageOf, skipUnlessCanceled } from '../../../errors';
import type { JsonObject, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { countMessagesBySubject, findFirstMessageFrom, listDeletedSequences } from '../../../nats/api/streamDetails';
import type { MessagesAtStake } from '../../../results/configurationResults';
import { throwIfAborted } from '../../../util/async/abort';
import { EventLoopYielder, groupYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import { maxBigint, minBigint } from '../../../util/bigintBounds';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { countOf, formatBytes, formatDuration, groupDigits } from '../../../util/text/format';
import { listLiftedLimits } from '../../steps/sizeLimits';
import { countPassedJobs } from './countPassedJobs';
import { differsFromLive, type DeletionItem, type PlannedConfiguration } from './plan';
import { findInterestLoss, hasLastingInterest, needsAllMessages, StreamInterest } from './streamInterest';

/** Maximum number of streams queried for details concurrently. */
const maxConcurrentStreams = 4;
/** Maximum number of deleted sequences to fetch for an exact count. */
const maxDeletedSequences = 100_000;
/** Size in bytes that the server counts for an empty message with a subject of one character. */
const minMessageBytes = { file: 31, memory: 17 };

export const wholeStreamReason = 'the stream is deleted with all its messages';

/**
 * Annotates each update with the messages that the server would remove immediately or later. A stream is queried only
 * if its entry in the stream listing is not enough to count them.
 *
 * @throws BackupError `cancelled`
 */
export async function annotateMessagesAtRisk(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  streams: ReadonlyMap<string, StreamInfo>,
  signal: AbortSignal,
): Promise<PlannedConfiguration[]> {
  const yielder = new EventLoopYielder();
  const counted = await inParallel(items, maxConcurrentStreams, async (item) => {
    const { kind, stream } = item.change;
    const info = streams.get(stream);
    if (kind !== 'stream' || !differsFromLive(item) || info === undefined) return item;
    throwIfAborted(signal, `Counting messages in stream ${stream}`);
    await yielder.yieldIfDue();
    const deletes = await countMessagesAtRisk(api, info, item.wanted, signal);
    if (deletes === undefined) return item;
    // A restore can keep messages that an update deletes, such as those in an interest stream without consumers.
    const exact = deletes.exact && item.change.recreation === undefined;
    return { ...item, change: { ...item.change, deletes: { ...deletes, exact } } };
  });
  return await annotateInterestLosses(api, counted, streams, signal);
}

/** Reads the current state of streams for a recount. Omits those that do not respond, so that they keep their planned counts. */
export async function readStreams(api: JetStreamApi, names: readonly string[]): Promise<Map<string, StreamInfo>> {
  const found = await inParallel(names, maxConcurrentStreams, (name) => api.findStream(name).catch(skipUnlessCanceled));
  return new Map(found.flatMap((info) => (info ? [[info.config.name, info]] : [])));
}

/**
 * Counts the messages that the updates of the `current` streams remove again, because a plan may be minutes old.
 *
 * @throws BackupError `cancelled`
 */
export async function recountMessagesAtRisk(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  current: ReadonlyMap<string, StreamInfo>,
  signal: AbortSignal,
): Promise<PlannedConfiguration[]> {
  const uncounted = items.map((item) => {
    const { deletes, ...change } = item.change;
    return deletes && current.has(change.stream) ? { ...item, change } : item;
  });
  return await annotateMessagesAtRisk(api, uncounted, current, signal);
}

/**
 * Annotates consumer updates with the messages that they remove. Evaluates them sequentially, because two consumers
 * that share a subject could otherwise each drop it on the assumption that the other keeps it.
 */
async function annotateInterestLosses(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  streams: ReadonlyMap<string, StreamInfo>,
  signal: AbortSignal,
): Promise<PlannedConfiguration[]> {
  const yielder = new EventLoopYielder();
  const changed = new Map(
    items.flatMap((item) =>
      item.change.kind === 'stream' && differsFromLive(item) ? [[item.change.stream, item.wanted as StreamConfig]] : [],
    ),
  );
  const gainers = await groupYielding(items, (item) =>
    item.change.kind === 'consumer' && gainsSubjects(item) ? item.change.stream : '',
  );
  const interestCache = new Map<string, Promise<StreamInterest>>();
  const all: PlannedConfiguration[] = [];
  for (const item of items) {
    await yielder.yieldIfDue();
    const { kind, stream } = item.change;
    const info = streams.get(stream);
    if (kind !== 'consumer' || !differsFromLive(item) || info === undefined) {
      // A consumer that gains subjects precedes a change to interest retention, and keeps their messages.
      const { deletes, changes } = item.change;
      const isBound = deletes && gainers.has(stream) && changes.some(({ field }) => field === 'retention');
      all.push(isBound ? { ...item, change: { ...item.change, deletes: { ...deletes, exact: false } } } : item);
      continue;
    }
    const updated = changed.get(stream) ?? info.config;
    const config = { ...updated, retention: consumerRetentionOf(info.config, updated, api) } as StreamConfig;
    const deletes = await countConsumerMessagesAtRisk(api, { ...info, config }, item, signal, interestCache);
    // The stream's own update may delete some of these messages first, and another consumer may keep some.
    const mayKeep = gainers.get(stream)?.some((other) => other !== item) === true;
    const exact = deletes?.exact === true && !changed.has(stream) && !mayKeep;
    all.push(deletes === undefined ? item : { ...item, change: { ...item.change, deletes: { ...deletes, exact } } });
  }
  return all;
}

/**
 * Counts the messages that a consumer update removes. In an interest stream, those are the messages in which no other consumer
 * has interest. In a work queue, they are the jobs that a wider filter passes over.
 *
 * @param info Stream info with the configuration that the stream will have at that point.
 * @param interestCache Interest data already read, by stream. Updates evaluated with it are treated as applied.
 * @throws BackupError `cancelled`
 */
export async function countConsumerMessagesAtRisk(
  api: JetStreamApi,
  info: StreamInfo,
  { change: { consumer = '' }, live, wanted: desired }: PlannedConfiguration,
  signal?: AbortSignal,
  interestCache = new Map<string, Promise<StreamInterest>>(),
): Promise<MessagesAtStake | undefined> {
  const { config, state } = info;
  if (state.messages === 0 || live === undefined) return undefined;
  const throwIfCanceled = () => throwIfAborted(signal, `Counting messages in stream ${config.name}`);
  const retention = stringField(config, 'retention');
  if (retention === 'workqueue') {
    const update = { name: consumer, live, desired };
    return await countOrAssumeAll(state.messages, () => countPassedJobs(api, info, update, throwIfCanceled));
  }
  const loss = retention === 'interest' && findInterestLoss(consumer, live, desired, config, api.rules.version);
  if (!loss) return undefined;
  return await countOrAssumeAll(state.messages, async () => {
    const interest = interestCache.get(config.name) ?? StreamInterest.read(api, info, throwIfCanceled);
    interestCache.set(config.name, interest);
    return await (await interest).applyLoss(consumer, loss);
  });
}

/**
 * Counts the messages that the deletion of a stream removes, or that of its consumer. Only an interest stream loses any with a consumer.
 *
 * @param interestCache Interest data already read, by stream. Deletions evaluated with it are treated as done.
 * @throws BackupError `cancelled`
 */
export async function countMessagesOfDeletion(
  api: JetStreamApi,
  info: StreamInfo,
  { deletion: { consumer }, live = {} }: DeletionItem,
  signal: AbortSignal,
  interestCache = new Map<string, Promise<StreamInterest>>(),
): Promise<MessagesAtStake | undefined> {
  const { config, state } = info;
  if (state.messages === 0) return undefined;
  if (consumer === undefined) return { messages: state.messages, exact: true, reason: wholeStreamReason };
  if (config.retention !== 'interest') return undefined;
  const throwIfCanceled = () => throwIfAborted(signal, `Counting messages in stream ${config.name}`);
  const filters = effectiveFiltersOf(live);
  return await countOrAssumeAll(state.messages, async () => {
    const interest = interestCache.get(config.name) ?? StreamInterest.read(api, info, throwIfCanceled);
    interestCache.set(config.name, interest);
    return await (
      await interest
    ).applyLoss(consumer, {
      losesSubject: (subject) => filtersOverlap(filters, [subject]),
      remainingFilters: [],
      reason: 'an interest stream keeps only the messages that another consumer needs',
    });
  });
}

/**
 * Runs `count`. If it fails, reports all messages as the upper bound.
 *
 * @throws BackupError `cancelled`
 */
async function countOrAssumeAll(
  all: number,
  count: () => Promise<MessagesAtStake | undefined>,
): Promise<MessagesAtStake | undefined> {
  try {
    return await count();
  } catch (error) {
    if (isCancelled(error)) throw error;
    const reason = `the entire stream may be affected, because counting failed: ${messageOf(error)}`;
    return { messages: all, exact: false, reason };
  }
}

/**
 * Counts the messages that a stream update removes. Returns undefined if it removes none. If counting fails, reports
 * all messages as the upper bound.
 *
 * @throws BackupError `cancelled`
 */
export async function countMessagesAtRisk(
  api: JetStreamApi,
  info: StreamInfo,
  desired: JsonObject,
  signal?: AbortSignal,
): Promise<MessagesAtStake | undefined> {
  const { version } = api.rules;
  if (info.state.messages === 0) return undefined;
  const before = withStreamDefaults(withoutApplyMark(info.config), version);
  // The sweep of an apply removes the excess before it sets a lifted limit back, unless that limit would have done so anyway.
  const lifted = hasApplyMark(info.config) && desired['retention'] === 'interest' ? listLiftedLimits(info.config) : [];
  const unchanged = lifted.filter(({ field, planned }) => Number(desired[field]) >= Number(planned));
  const after = predictStoredStream(
    { ...desired, ...Object.fromEntries(unchanged.map(({ field }) => [field, -1])) },
    { version, clustered: false, streams: new AccountStreams() },
    false,
  ).config;
  const change = {
    api,
    info,
    before,
    after,
    throwIfCanceled: () => throwIfAborted(signal, `Counting messages in stream ${info.config.name}`),
  };
  return await countOrAssumeAll(info.state.messages, async () => {
    // Each of these limits removes the oldest messages first, so their combined effect is the largest single count.
    const oldest = [
      countRemovedByMaxMsgs(change),
      countRemovedByMaxBytes(change),
      await countRemovedByMaxAge(change),
    ].filter((count) => count !== undefined);
    const [largest] = oldest.sort((a, b) => b.messages - a.messages);
    const perSubject = await countRemovedBySubjectLimit(change);
    const counts = [
      largest,
      perSubject,
      perSubject && (await countRemovedByAckAll(change)),
      await countRemovedByInterest(change),
      await countRemovedByInheritedThreshold(change),
      await countRemovedByWorkQueue(change),
    ];
    return combineCounts(
      counts.filter((count) => count !== undefined),
      info.state.messages,
    );
  });
}

interface StreamUpdateContext {
  api: JetStreamApi;
  info: StreamInfo;
  /** Stream configuration before the update, with all server defaults applied. */
  before: JsonObject;
  after: JsonObject;
  /** Called before each request. Throws if the run is canceled. */
  throwIfCanceled: () => void;
}

/** Adds counts. The sum is an upper bound, because a message can be removed for several reasons. */
function combineCounts(counts: MessagesAtStake[], all: number): MessagesAtStake | undefined {
  if (counts.length <= 1) return counts[0];
  const sum = counts.reduce((total, { messages }) => total + messages, 0);
  return { messages: Math.min(all, sum), exact: false, reason: counts.map(({ reason }) => reason).join('; ') };
}

function enforcesImmediately({ api, after }: StreamUpdateContext): boolean {
  return after['discard'] === 'old' || !api.rules.discardNewKeepsAll;
}

function countRemovedByMaxMsgs(change: StreamUpdateContext): MessagesAtStake | undefined {
  const limit = integerField(change.after, 'max_msgs');
  const { messages } = change.info.state;
  if (limit <= 0n || BigInt(messages) <= limit || !enforcesImmediately(change)) return undefined;
  const reason = `max_msgs ${groupDigits(limit)} is below the ${countOf(messages, 'message')} in the stream`;
  return { messages: messages - Number(limit), exact: true, reason };
}

/** Returns an upper bound for `max_bytes`. Only the server knows the sizes, and the oldest messages may be tiny. */
function countRemovedByMaxBytes(change: StreamUpdateContext): MessagesAtStake | undefined {
  const limit = integerField(change.after, 'max_bytes');
  const { messages, bytes } = change.info.state;
  if (limit <= 0n || BigInt(bytes) <= limit || !enforcesImmediately(change)) return undefined;
  const reason = `max_bytes ${formatBytes(Number(limit))} is below the stream's size of ${formatBytes(bytes)}, so the oldest ${formatBytes(bytes - Number(limit))} are deleted`;
  return {
    messages: Math.min(
      messages,
      Math.ceil((bytes - Number(limit)) / minMessageBytes[change.before['storage'] === 'memory' ? 'memory' : 'file']),
    ),
    exact: false,
    reason,
  };
}

async function countRemovedByMaxAge({
  api,
  info,
  before,
  after,
  throwIfCanceled,
}: StreamUpdateContext): Promise<MessagesAtStake | undefined> {
  const previousLimit = integerField(before, 'max_age');
  const age = integerField(after, 'max_age');
  if (age <= 0n || (previousLimit > 0n && age >= previousLimit)) return undefined;
  const oldestKept = Date.now() - Number(age / 1_000_000n);
  const { firstSeq, lastSeq, firstTime, lastTime, messages } = info.state;
  if (Date.parse(firstTime) >= oldestKept) return undefined;
  let low = Date.parse(lastTime) < oldestKept ? lastSeq + 1n : firstSeq;
  let high = lastSeq + 1n;
  // Binary search for the first sequence from which all messages are within `max_age`.
  while (low < high) {
    throwIfCanceled();
    const middle = (low + high) / 2n;
    const message = await findFirstMessageFrom(api, info, middle);
    if (message === undefined || Date.parse(message.time) >= oldestKept) high = middle;
    else low = message.sequence + 1n;
  }
  const removed = await countMessagesBelow(api, info, low);
  if (removed.messages === 0) return undefined;
  const reason = `max_age ${formatDuration(age)} is exceeded by ${removed.exact ? '' : 'up to '}${countOf(Math.min(removed.messages, messages), 'message')} now, and by more as they age`;
  return { ...removed, reason };
}

/**
 * Returns an upper bound for a switch to interest retention, which keeps only messages that a consumer still needs.
 * Since 2.14, a stream without consumers keeps none.
 */
async function countRemovedByInterest({
  api,
  info,
  before,
  after,
  throwIfCanceled,
}: StreamUpdateContext): Promise<MessagesAtStake | undefined> {
  if (stringField(after, 'retention') !== 'interest' || stringField(before, 'retention') === 'interest')
    return undefined;
  const { messages, consumerCount } = info.state;
  if (consumerCount === 0) {
    if (!isServerVersionAtLeast(api.rules.version, 14)) return undefined;
    return { messages, exact: true, reason: 'with retention "interest", a stream without consumers keeps no messages' };
  }
  const consumers = (await api.listConsumers(info.config.name)).filter(hasLastingInterest);
  const unfiltered = consumers.filter(({ config }) => effectiveFiltersOf(config).includes('>'));
  const { state } = await api.streamInfo(info.config.name);
  if (unfiltered.some((each) => needsAllMessages(each, state.firstSeq, state.messages))) return undefined;
  const delivered = unfiltered.map(({ position }) => position.delivered.stream).reduce(minBigint, info.state.lastSeq);
  const bySequence = (await countMessagesBelow(api, info, delivered + 1n)).messages;
  const bySubject =
    consumers.length > unfiltered.length
      ? await (await StreamInterest.read(api, info, throwIfCanceled)).countUnprotected()
      : messages;
  const bound = Math.min(bySequence, bySubject);
  const reason = 'with retention "interest", the messages that no consumer still needs are deleted';
  return bound === 0 ? undefined : { messages: bound, exact: false, reason };
}

/** Returns an upper bound for the recreation of a stream as a work queue, which need not keep the messages that a consumer has passed. */
async function countRemovedByWorkQueue({
  api,
  info,
  before,
  after,
}: StreamUpdateContext): Promise<MessagesAtStake | undefined> {
  if (after['retention'] !== 'workqueue' || before['retention'] === 'workqueue') return undefined;
  const consumers = await api.listConsumers(info.config.name);
  const delivered = consumers.map(({ position }) => position.delivered.stream).reduce(maxBigint, 0n);
  const { messages } = await countMessagesBelow(api, info, delivered + 1n);
  return messages === 0 ? undefined : { messages, exact: false, reason: 'a work queue keeps no acknowledged messages' };
}

/**
 * Counts the messages that `max_msgs_per_subject` removes. Before 2.12, a newly added limit takes effect only on a
 * subject's next message or on a server restart.
 */
async function countRemovedBySubjectLimit({
  api,
  info,
  before,
  after,
  throwIfCanceled,
}: StreamUpdateContext): Promise<MessagesAtStake | undefined> {
  const previousLimit = integerField(before, 'max_msgs_per_subject');
  const limit = integerField(after, 'max_msgs_per_subject');
  if (limit <= 0n || (previousLimit > 0n && limit >= previousLimit) || BigInt(info.state.messages) <= limit)
    return undefined;
  const isDeferred = previousLimit <= 0n && !isServerVersionAtLeast(api.rules.version, 12);
  const totals = await countMessagesBySubject(api, info, throwIfCanceled);
  const messages = [...totals.values()].reduce((sum, total) => sum + Math.max(0, total - Number(limit)), 0);
  if (messages === 0) return undefined;
  const subjects = [...totals.values()].filter((total) => total > Number(limit)).length;
  const when = isDeferred ? 'later, when each subject receives its next message or the server restarts: ' : '';
  const reason = `${when}max_msgs_per_subject ${groupDigits(limit)} is exceeded on ${countOf(subjects, 'subject')}`;
  return { messages, exact: true, reason };
}

/**
 * Returns an upper bound for a side effect of removing messages from the middle of a stream. The server acknowledges a
 * removed message for each consumer, and with `ack_policy: all` that includes every earlier message.
 */
async function countRemovedByAckAll({
  api,
  info,
  before,
  after,
}: StreamUpdateContext): Promise<MessagesAtStake | undefined> {
  if (consumerRetentionOf(before, after, api) === 'limits' || info.state.consumerCount === 0) return undefined;
  const pending = (await api.listConsumers(info.config.name))
    .filter(({ config }) => config['ack_policy'] !== 'explicit')
    .reduce((sum, { position }) => sum + position.ackPending, 0);
  const reason = 'consumers with ack_policy "all" also release their earlier unacknowledged messages';
  return pending === 0 ? undefined : { messages: pending, exact: false, reason };
}

/** Returns an upper bound for the consumers of an interest stream that inherit `inactive_threshold` at the next restart. */
async function countRemovedByInheritedThreshold({
  api,
  info,
  before,
  after,
}: StreamUpdateContext): Promise<MessagesAtStake | undefined> {
  const thresholdOf = (config: JsonObject) =>
    config['retention'] === 'interest'
      ? integerField(objectField(config, 'consumer_limits') ?? {}, 'inactive_threshold')
      : 0n;
  const threshold = thresholdOf(after);
  if (threshold <= 0n || threshold === thresholdOf(before) || !isServerVersionAtLeast(api.rules.version, 10))
    return undefined;
  const consumers = await api.listConsumers(info.config.name);
  if (consumers.every(({ config }) => integerField(config, 'inactive_threshold') > 0n)) return undefined;
  const reason = `later, once its consumers have been inactive for ${formatDuration(threshold)} (consumer_limits), the server deletes them and their messages`;
  return { messages: info.state.messages, exact: false, reason };
}

/** Returns the retention that consumers follow after an update. Before 2.12, they can keep "interest" until a restart. */
function consumerRetentionOf(before: JsonObject, after: JsonObject, { rules }: JetStreamApi): string {
  const keepsInterest = before['retention'] === 'interest' && !isServerVersionAtLeast(rules.version, 12);
  return keepsInterest ? 'interest' : stringField(after, 'retention');
}

/** Counts the messages below a sequence. The count is an upper bound if the stream has too many gaps to list. */
export async function countMessagesBelow(
  api: JetStreamApi,
  info: StreamInfo,
  sequence: bigint,
): Promise<Omit<MessagesAtStake, 'reason'>> {
  const { state } = info;
  if (sequence <= state.firstSeq) return { messages: 0, exact: true };
  const span = Number(sequence - state.firstSeq);
  if (state.numDeleted === 0) return { messages: Math.min(span, state.messages), exact: true };
  const deleted = state.numDeleted <= maxDeletedSequences ? await listDeletedSequences(api, info) : undefined;
  if (deleted !== undefined) {
    const messages = span - deleted.filter((each) => each < sequence).length;
    return { messages: Math.min(messages, state.messages), exact: true };
  }
  return { messages: Math.min(span, state.messages), exact: false };
}
