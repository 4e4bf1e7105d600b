import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { subjectsOverlap } from '../../../config/names/subjects';
import { findUncoveredSubjects, isSubjectSubset } from '../../../config/verdict/server/subjectChecks';
import type { ConsumerConfig, ConsumerInfo, StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { countMessagesBySubject, countSubjects, findFirstMessageFrom } from '../../../nats/api/streamDetails';
import type { MessagesAtStake } from '../../../results/configurationResults';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import { minBigint } from '../../../util/bigintBounds';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { joinFirstNames } from '../../../util/text/format';

/** Maximum number of subjects whose messages are compared with the consumer's position. The others count as passed. */
const maxInspectedSubjects = 500;

/** Returns the sequence of the first message at or above a sequence that matches a filter. */
type SequenceFinder = (sequence: bigint, filter: string) => Promise<bigint | undefined>;

/**
 * Counts the jobs of a work queue that a consumer may have passed, and that only its new filter matches. The server treats them as
 * acknowledged, and deletes them when it next checks the consumer's state, for example after a restart. Servers before 2.9.16 have no such
 * check.
 *
 * @param throwIfCanceled Called before each request. Throws if the run is canceled.
 */
export async function countPassedJobs(
  api: JetStreamApi,
  info: StreamInfo,
  { name, live, desired }: { name: string; live: ConsumerConfig; desired: ConsumerConfig },
  throwIfCanceled: () => void,
): Promise<MessagesAtStake | undefined> {
  if (!isServerVersionAtLeast(api.rules.version, 9, 16)) return undefined;
  const before = effectiveFiltersOf(live);
  const added = findUncoveredSubjects(effectiveFiltersOf(desired), before);
  const consumer = added.length === 0 ? undefined : await api.findConsumer(info.config.name, name);
  if (consumer === undefined) return undefined;
  const totals = new Map<string, number>();
  await inParallel(added, maxConcurrentApiRequests, async (filter) => {
    throwIfCanceled();
    if (!(await mayGainSubjects(api, info.config.name, filter, before))) return;
    for (const [subject, total] of await countMessagesBySubject(api, info, throwIfCanceled, filter))
      totals.set(subject, total);
  });
  const matched = await mapYielding(totals, ([subject, total]) =>
    matches(before, subject) ? [] : [{ subject, total }],
  );
  const gained = matched.flat();
  if (gained.length === 0) return undefined;
  const findSequenceFrom: SequenceFinder = async (sequence, filter) => {
    throwIfCanceled();
    return (await findFirstMessageFrom(api, info, sequence, filter))?.sequence;
  };
  const position = (await findHighestPosition(consumer, before, findSequenceFrom)) ?? info.state.lastSeq;
  if (position < info.state.firstSeq) return undefined;
  const { stream: delivered } = consumer.position.delivered;
  const inspected = await inParallel(gained, maxConcurrentApiRequests, async ({ subject, total }, index) => {
    if (position >= info.state.lastSeq || index >= maxInspectedSubjects)
      return [{ subject, total, exact: delivered >= info.state.lastSeq }];
    const first = await findSequenceFrom(info.state.firstSeq, subject);
    if (first === undefined || first > position) return [];
    return [{ subject, total, exact: (await findSequenceFrom(delivered + 1n, subject)) === undefined }];
  });
  const passed = inspected.flat();
  if (passed.length === 0) return undefined;
  const subjects = joinFirstNames(passed.map(({ subject }) => subject).sort(), 3);
  return {
    messages: passed.reduce((sum, { total }) => sum + total, 0),
    exact: passed.every(({ exact }) => exact),
    reason:
      `later, for example at its next restart, the server deletes the jobs on ${subjects} that consumer ${name} has already ` +
      `passed, and their count grows while publishers send more; to process them, keep the filter and add a second consumer`,
  };
}

function matches(filters: readonly string[], subject: string): boolean {
  return filters.some((filter) => subjectsOverlap(filter, subject));
}

/**
 * Returns whether an added filter may match a stored subject that the previous filters do not. Requests only the numbers of subjects,
 * because their list can be too large for a leaf node connection.
 */
async function mayGainSubjects(
  api: JetStreamApi,
  stream: string,
  added: string,
  before: readonly string[],
): Promise<boolean> {
  // Filters that overlap would count a subject twice.
  const covered = before.filter(
    (filter, index) => isSubjectSubset(filter, added) && !matches(before.slice(0, index), filter),
  );
  if (covered.length === 0) return (await countSubjects(api, stream, added)) > 0;
  const readLastSeq = async () => (await api.streamInfo(stream)).state.lastSeq;
  const lastSeq = await readLastSeq();
  let others = await countSubjects(api, stream, added);
  if (others === 0) return false;
  for (const filter of covered) others -= await countSubjects(api, stream, filter);
  // A job that has arrived between the counts could offset a gained subject.
  return others > 0 || (await readLastSeq()) !== lastSeq;
}

/**
 * Returns the highest sequence that a consumer may have passed, or undefined if that is the end of the stream. A request that finds no
 * job moves the consumer to the end, but the server reports the last delivery instead. With several replicas, it still omits each move
 * by one message. The only reliable bound is therefore the next job that the consumer has to deliver.
 */
async function findHighestPosition(
  { position }: ConsumerInfo,
  filters: readonly string[],
  findSequenceFrom: SequenceFinder,
): Promise<bigint | undefined> {
  if (position.pending === 0) return undefined;
  const start = position.delivered.stream + 1n;
  const found = await inParallel(filters, maxConcurrentApiRequests, (filter) => findSequenceFrom(start, filter));
  const sequences = found.filter((sequence) => sequence !== undefined);
  return sequences.length === 0 ? undefined : sequences.reduce((a, b) => minBigint(a, b)) - 1n;
}
