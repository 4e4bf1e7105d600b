import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../config/names/serverOwned';
import type { BackupError } from '../../errors';
import type { SequencePair, StreamConfig } from '../../model';
import { minBigint } from '../../util/bigintBounds';
import { countOf, joinNames } from '../../util/text/format';
import { indexByFilter } from '../messages/indexByFilter';
import { sequenceOf, type MessageRecord } from '../messages/messageSource';
import { findReceivedTails } from './findReceivedTails';
import { createAcknowledgmentTest, MergedConsumer, type ConsumerEffect, type InputConsumer } from './mergedConsumer';
import { mergeRefusedError } from './mergeInput';
import type { MergeLayout } from './mergeLayout';
import { competeForJobs, pinPosition } from './redefineConsumers';
import { isTemporaryReader } from '../../config/names/isTemporaryReader';

/** The consumers of a merged stream. */
export interface MergedConsumers {
  consumers: InputConsumer[];
  effects: ConsumerEffect[];
  /** Names of the durable consumers that only the backup has, by whether they are among `consumers`. */
  backupOnly: Record<'restored' | 'absent', string[]>;
  /** Names of the consumers that do not get all the messages of a mirror, because they seem to have received some. */
  uncertainConsumers: string[];
}

/**
 * Keeps the live consumers, and gives each a state with which it skips no returning message.
 *
 * @param options.restoresMissing Whether the durable consumers that only the backup has return.
 * @param options.hasOutlivedBackup Whether the live stream was created before the backup.
 * @throws BackupError `notSupported` if an interest stream or a work queue would discard a returning message.
 */
export async function mergeConsumers(
  layout: MergeLayout,
  streamConfig: StreamConfig,
  inputs: Record<'backup' | 'live', readonly InputConsumer[]>,
  { restoresMissing, hasOutlivedBackup }: Record<'restoresMissing' | 'hasOutlivedBackup', boolean>,
): Promise<MergedConsumers> {
  const { name: stream, retention } = streamConfig;
  const { returning, shifts } = layout;
  const saved = new Map(inputs.backup.map((each) => [each.name, each]));
  const isContinued = hasOutlivedBackup && shifts.newer + shifts.returning === 0;
  const received = isContinued ? await findReceivedTails(layout, inputs) : undefined;
  const merged = inputs.live.map(
    (each) => new MergedConsumer(each, saved.get(each.name), layout, hasOutlivedBackup, received?.get(each.name)),
  );
  for (const { name } of inputs.live) saved.delete(name);
  const missing = [...saved.values()].filter(({ config }) => isUsersDurableConsumer(config));
  const canReturn = (consumer: InputConsumer) =>
    restoresMissing &&
    shifts.returning === 0 &&
    (retention !== 'workqueue' || !inputs.live.some((other) => competeForJobs(consumer.config, other.config)));
  const restored = missing.filter(canReturn);
  const findMerged = indexByFilter(merged, ({ subjects }) => subjects);
  const findRestored = indexAcknowledgments(restored);
  const isNeededByRestored = (message: MessageRecord) => isNeeded(message, findRestored(message));
  const isKeptWithoutDelivery = (message: MessageRecord) =>
    retention === 'interest'
      ? isNeededByRestored(message)
      : retention !== 'workqueue' || isNeededByRestored(message) || findMerged(message).length === 0;
  let unneededCount = 0;
  if (merged.length > 0 || retention === 'interest') {
    const last = merged.reduce(
      (max, { livePosition }) => Math.max(max, livePosition),
      returning.last + shifts.returning,
    );
    for await (const pairs of layout.readPairs(returning.first + shifts.returning, last)) {
      for (const [message, live] of pairs) {
        if (live) for (const consumer of findMerged(live)) consumer.addPassed(live);
        if (message === undefined) continue;
        let isKept = isKeptWithoutDelivery(message);
        for (const consumer of findMerged(message)) isKept = consumer.addReturning(message) || isKept;
        if (!isKept) unneededCount++;
      }
    }
  }
  const absent = missing.filter((each) => !canReturn(each)).map(({ name }) => name);
  if (unneededCount > 0) throw noInterestError(stream, unneededCount, absent);
  const finished = merged.map((each) => each.finish());
  return {
    consumers: [
      ...finished.map(({ consumer }) => consumer),
      ...restored.map((each) => endAt(each, layout.backup.lastSeq)),
    ].map((each) => pinPosition(each, [], BigInt(layout.backup.lastSeq))),
    effects: finished.flatMap(({ consumer, effect }) =>
      isTemporaryReader(consumer.config, streamConfig) ? [] : effect,
    ),
    backupOnly: { restored: restored.map(({ name }) => name), absent },
    uncertainConsumers: inputs.live.flatMap(({ name, config }) =>
      received?.has(name) && isUsersDurableConsumer(config) ? name : [],
    ),
  };
}

/**
 * Returns a function that tests whether an interest stream had finished with a message of its backup. A snapshot saves
 * the consumers last, so it can contain messages that all of them have acknowledged.
 */
export function createFinishedTest(consumers: readonly InputConsumer[]): (message: MessageRecord) => boolean {
  const findMatching = indexAcknowledgments(consumers);
  return (message) => {
    const matching = findMatching(message);
    return matching.length > 0 && !isNeeded(message, matching);
  };
}

interface Acknowledgments {
  isDone: (seq: number) => boolean;
}

/** Returns a function that finds the acknowledgments of the consumers whose filters match a message. */
function indexAcknowledgments(
  consumers: readonly InputConsumer[],
): (message: MessageRecord) => readonly Acknowledgments[] {
  const tests = consumers.map((each) => ({ config: each.config, isDone: createAcknowledgmentTest(each) }));
  return indexByFilter(tests, ({ config }) => filterSubjectsOf(config));
}

function isNeeded(message: MessageRecord, matching: readonly Acknowledgments[]): boolean {
  return matching.some(({ isDone }) => !isDone(sequenceOf(message)));
}

/** Keeps a saved consumer that had passed the end of its archive from skipping the newer messages. */
function endAt(consumer: InputConsumer, lastSeq: number): InputConsumer {
  const { state } = consumer;
  const clamp = (pair: SequencePair) => ({ ...pair, stream: minBigint(pair.stream, BigInt(lastSeq)) });
  return { ...consumer, state: { ...state, delivered: clamp(state.delivered), ackFloor: clamp(state.ackFloor) } };
}

function noInterestError(stream: string, count: number, absent: readonly string[]): BackupError {
  const reason = `it keeps only messages that a consumer needs, and would discard ${countOf(count, 'returning message')}`;
  const advice =
    absent.length === 0
      ? 'Create a consumer for them first, or restore the backup under a new name.'
      : `Restore these consumers first: ${joinNames(absent)}.`;
  return mergeRefusedError(stream, reason, advice, { option: 'consumers' });
}
