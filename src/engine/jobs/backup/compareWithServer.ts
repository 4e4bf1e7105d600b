import { messageOf } from '../../errors';
import type {
  ArchiveSummary,
  ConsumerInfo,
  ConsumerPosition,
  ConsumerSnapshot,
  SequencePair,
  StreamConfig,
  StreamInfo,
  StreamState,
} from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { toStreamState } from '../../nats/api/replies';
import type { ComparedArchive } from '../../results';
import type { BackupTaskResult } from '../../transfer/threads/transferTasks';
import { forgetsSequences, removedOnesIn } from '../run/announced';
import type { ServerWatch } from '../run/serverWatch';
import { checkCompleteness, whyFewer } from './completeness';
import { groupDigits } from '../../util/groupDigits';

/** What the server says of a stream after its snapshot. */
interface Comparison {
  compared: ComparedArchive;
  /** Consumers that the snapshot lacks. */
  missingConsumers: ConsumerSnapshot[];
}

/**
 * Compares an archive that is sound in itself with the live stream. No answer makes it no worse: the archive took its
 * time, and is kept as one that was not compared.
 *
 * @param before live consumers before the snapshot
 * @throws BackupError `archiveMismatch`
 */
export async function compareWithServer(
  server: ServerWatch,
  api: JetStreamApi,
  { config }: StreamInfo,
  before: readonly ConsumerInfo[],
  withConsumers: boolean,
  { summary, state }: BackupTaskResult,
): Promise<Comparison> {
  const { name } = config;
  const announced = toStreamState(state);
  const unanswered: string[] = [];
  const ask = <T>(question: () => Promise<T>) =>
    server.ask(question).catch((error: unknown) => void unanswered.push(messageOf(error)));

  const after = await ask(async () => ({ stream: await api.findStream(name) }));
  if (after !== undefined) checkCompleteness(name, summary, announced, after.stream?.state);

  const saved = new Set(summary.consumers.map((consumer) => consumer.name));
  const known = new Set(before.map((consumer) => consumer.name));
  const lacking = before.filter((consumer) => !saved.has(consumer.name));
  const hasMore = withConsumers && (after?.stream?.state.consumerCount ?? 0) > saved.size;
  const isGone = after !== undefined && after.stream === undefined;
  // Some were deleted meanwhile, others made. Where nobody can tell, one too many is kept rather than one too few.
  const live =
    isGone || (lacking.length === 0 && !hasMore) ? [] : ((await ask(() => api.listConsumers(name))) ?? lacking);
  const missingConsumers = live
    .filter((each) => !saved.has(each.name) && (known.has(each.name) || each.config.durable_name !== undefined))
    .map((each) => ({ name: each.name, config: each.config, position: upTo(summary.lastSeq, each.position) }));

  const [because] = unanswered;
  const figures = { announced: announced.messages };
  if (because !== undefined) {
    return { missingConsumers, compared: { ...figures, compared: 'notCompared', notComparedBecause: because } };
  }
  const differsBecause = whyDifferent(config, summary, announced);
  if (differsBecause === undefined) return { missingConsumers, compared: { ...figures, compared: 'equal' } };
  return { missingConsumers, compared: { ...figures, compared: 'differs', differsBecause } };
}

/** Undefined where an archive has as many messages as were announced, and goes on after the same sequence. */
function whyDifferent(config: StreamConfig, summary: ArchiveSummary, announced: StreamState): string | undefined {
  const more = summary.messages + (summary.uncounted ?? 0) - announced.messages;
  if (more < 0) return whyFewer(config, -more);
  if (forgetsSequences(summary, announced)) {
    return `the server saved sequence ${summary.lastSeq} as its last, and was at ${announced.lastSeq}`;
  }
  const back = removedOnesIn(summary, announced);
  const causes = [
    ...(more > back ? [`${groupDigits(more - back)} more were published while it was read`] : []),
    ...(back > 0 ? [`${groupDigits(back)} had been removed, and the server did not save which ones`] : []),
  ];
  return causes.length === 0 ? undefined : causes.join(', and ');
}

/** A consumer is asked after its stream was saved: what it had of later messages would be skipped after a restore. */
function upTo(lastSeq: bigint, position: ConsumerPosition): ConsumerPosition {
  const cut = (pair: SequencePair) => ({ ...pair, stream: pair.stream < lastSeq ? pair.stream : lastSeq });
  return { ...position, delivered: cut(position.delivered), ackFloor: cut(position.ackFloor) };
}
