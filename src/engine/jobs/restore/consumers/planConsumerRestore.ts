import { findRewind } from '../../../catalog/judgement/compareStates';
import { findConsumerBackups } from '../../../catalog/queries/findConsumerBackups';
import { toLiveSample } from '../../../catalog/streamSample';
import { firstUnacknowledgedSequence, isOnHold } from '../../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { BackupError, toPlainError } from '../../../errors';
import type { ConsumerSnapshot, MessageFilter, StreamInfo } from '../../../model';
import { compareNames, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ConsumerMove, OtherPosition } from '../../../results/consumerResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import { clockSkewMs } from '../../../util/serverTime';
import { isStreamPattern, isStreamSelected } from '../../../util/streamSelection';
import { joinFirstNames } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import type { OperationContext } from '../../run/operationContext';
import { findLiveStream } from '../../server/findAssignedStream';
import { identifyServer } from '../../server/knownServer';
import { retryWhileUnavailable, withApi } from '../../server/withApi';
import type { ConsumerRestorePlan, ConsumerRestoreRequest } from './consumerRestorePlan';
import { LiveStream, maxConcurrentConsumers } from './liveStream';
import { planMove } from './planMove';
import {
  findOtherSavedConsumers,
  findUnmatched,
  readSavedConsumers,
  type StreamWithSavedConsumers,
} from './readSavedConsumers';

/**
 * Time to wait for a consumer that does not respond. It counts as offline until the cluster has applied a peer removal. Its
 * election then takes up to nine seconds and can need a second round, and a listing that has just missed it takes four more.
 */
const electionTimeoutMs = 30_000;

/** The selected consumers of the live stream. */
interface LiveConsumers {
  info: StreamInfo;
  existing: ConsumerSnapshot[];
  offline: string[];
  /** Names and patterns of the consumers that must come from a backup. */
  needed: string[];
}

/** The consumers to move, by name. */
type Chosen = ReadonlyMap<string, ConsumerSnapshot>;

/**
 * Plans putting durable consumers of a live stream at their position in a backup, or after a sequence or time. A consumer
 * that cannot be moved is rejected in the plan.
 *
 * @throws BackupError if the stream does not exist or does not continue the backup, or there is no usable backup.
 */
export async function planConsumerRestore(
  request: ConsumerRestoreRequest,
  ctx: OperationContext,
): Promise<ConsumerRestorePlan> {
  const { until, source, renameTo: liveName = request.stream, startSequence = false } = request;
  // A stream that a peer removal has resumed elects a leader first, which can take a second round.
  const retry = <T>(read: () => Promise<T>) =>
    retryWhileUnavailable({ serverAwayMs: 2 * electionTimeoutMs }, `Stream ${liveName} is read`, ctx.emit, () => {
      throwIfAborted(ctx.signal, 'The plan');
      return read();
    });
  return await withApi(request, ctx.signal, async (api) => {
    const live = await retry(() => readLiveConsumers(api, liveName, request, ctx.signal));
    const { info, existing, offline, needed } = live;
    const saved =
      needed.length > 0 || source !== undefined ? await readSavedConsumers(request, needed, info, ctx) : undefined;

    // Verifying the backup may have taken long.
    const stream = await retry(() => LiveStream.read(api, liveName));
    if (saved !== undefined && until === undefined) await assertContinues(stream, saved);
    const untilSeq = until && (await findSequenceAfter(stream, until));
    const lastSavedSeq = BigInt(saved?.state.lastSeq ?? 0);
    const chosen = new Map(
      [...(until === undefined ? [] : existing), ...selectConsumers(saved?.consumers ?? [], request)].map((each) => [
        each.name,
        each,
      ]),
    );
    const planned = await inParallel(
      [...chosen.values()].filter(({ name }) => !offline.includes(name)),
      maxConcurrentConsumers,
      (consumer) => {
        throwIfAborted(ctx.signal, 'The plan');
        const nextSeq = untilSeq ?? firstUnacknowledgedSequence(consumer, lastSavedSeq);
        return planMove(stream, { name: consumer.name, config: consumer.config, nextSeq }, startSequence);
      },
    );
    const rejected = rejectUnavailable(request, live, chosen, saved);
    const notes = [
      ...(saved?.notes ?? []),
      ...describeUntouched(live, chosen),
      ...describeRemovedMessages(stream, until, untilSeq ?? lastSavedSeq),
      ...(await describeOtherSaved(request, live, chosen, ctx.signal)),
    ];
    const consumers = [...planned.map(({ move }) => move), ...rejected].sort((a, b) => compareNames(a.name, b.name));
    const otherPositions = await findOtherPositions(request, stream, { moves: consumers, chosen }, ctx.signal);
    return {
      context: request.settings.context,
      server: { ...identifyServer(api, [stream.info]), isUnlisted: true },
      preview: {
        stream: liveName,
        ...(saved && { source: saved.source }),
        consumers,
        notes,
        ...(otherPositions.length > 0 && { otherPositions }),
      },
      targets: planned.flatMap(({ move, target }) => (move.action === 'refused' ? [] : target)),
      state: toLiveSample(stream.info),
    };
  });
}

function selectConsumers<T extends ConsumerSnapshot>(all: readonly T[], { consumers }: ConsumerRestoreRequest): T[] {
  return all.filter(({ name }) => isStreamSelected(name, { streams: consumers }));
}

async function readLiveConsumers(
  api: JetStreamApi,
  liveName: string,
  request: ConsumerRestoreRequest,
  signal: AbortSignal,
): Promise<LiveConsumers> {
  const { consumers: patterns, until } = request;
  const info = await findLiveStream(api, liveName);
  if (info === undefined) {
    const text = `Stream ${liveName} does not exist. Check its name, or restore the stream, which includes its consumers.`;
    throw new BackupError('streamNotFound', text);
  }
  const isSelected = (name: string) => isStreamSelected(name, { streams: patterns });
  const deadline = performance.now() + electionTimeoutMs;
  const listing = await poll(() => api.readConsumerListing(liveName), {
    delayMs: 250,
    abort: { signal, what: 'The plan' },
    isDone: ({ missing }) => !missing.some(isSelected) || performance.now() > deadline,
  });
  const existing = selectConsumers(listing.consumers, request).filter(({ config }) => isUsersDurableConsumer(config));
  const offline = listing.missing.filter(isSelected);
  const liveNames = [...existing.map(({ name }) => name), ...offline];
  // A backup that was taken after an interrupted restore has no position of a consumer that is still on hold.
  const held = existing.filter(({ config }) => isOnHold(config)).map(({ name }) => name);
  const needed = until === undefined ? [...new Set([...patterns, ...held])] : findUnmatched(patterns, liveNames);
  return { info, existing, offline, needed };
}

function rejectUnavailable(
  request: ConsumerRestoreRequest,
  { offline, needed }: LiveConsumers,
  chosen: Chosen,
  saved?: StreamWithSavedConsumers,
): ConsumerMove[] {
  return [
    ...offline.map((name) =>
      reject(name, 'timeout', `Consumer ${name} does not respond. Start its servers, or delete it, and try again.`),
    ),
    ...findUnmatched(needed, [...chosen.keys()]).map((name) =>
      reject(
        name,
        'notABackup',
        `${saved?.source} has no durable consumer ${name} of stream ${request.stream}. Check the name, or choose another backup.`,
      ),
    ),
  ];
}

function describeUntouched({ existing, needed }: LiveConsumers, chosen: Chosen): string[] {
  const untouched = existing.map(({ name }) => name).filter((name) => !chosen.has(name) && !needed.includes(name));
  if (untouched.length === 0) return [];
  return [`These consumers are not in the backup, and are not changed: ${joinFirstNames(untouched, 10)}.`];
}

/** @param seq The first sequence after `until` or, without it, the last sequence of the backup. */
function describeRemovedMessages({ info }: LiveStream, until: MessageFilter['until'], seq: bigint): string[] {
  if (until === undefined && info.state.firstSeq > seq && seq > 0n)
    return [
      'The stream no longer has any message of the backup, so the two cannot be compared. No message is skipped.',
    ];
  if (until !== undefined && 'time' in until && seq === info.state.firstSeq && seq > 1n)
    return [`The stream no longer has its messages before sequence ${seq}, some of which may be from after that time.`];
  return [];
}

async function describeOtherSaved(
  request: ConsumerRestoreRequest,
  { existing, offline }: LiveConsumers,
  chosen: Chosen,
  signal: AbortSignal,
): Promise<string[]> {
  const { consumers: patterns, until, source } = request;
  if (until !== undefined || source !== undefined || !patterns.some(isStreamPattern)) return [];
  const known = new Set([...chosen.keys(), ...existing.map(({ name }) => name), ...offline]);
  const others = await findOtherSavedConsumers(request, known, signal);
  if (others.length === 0) return [];
  const names = joinFirstNames(others, 10);
  return [`These consumers are missing too, but only other backups have them: ${names}. Name them to restore them.`];
}

async function assertContinues(stream: LiveStream, { source, state }: StreamWithSavedConsumers): Promise<void> {
  const reason = await stream.findDivergence(state);
  if (reason === undefined) return;
  const problem = `The positions in ${source} do not apply to stream ${stream.name}, because ${reason}.`;
  const advice = `Choose another backup, specify a position with ${optionName('until')}, or restore the stream.`;
  throw new BackupError('notSupported', `${problem} ${advice}`);
}

/** Rejects a point after the end of the stream, because the consumer would skip messages that are yet to be published. */
async function findSequenceAfter(stream: LiveStream, until: NonNullable<MessageFilter['until']>): Promise<bigint> {
  const { lastSeq } = stream.info.state;
  if ('seq' in until && until.seq <= lastSeq) return until.seq + 1n;
  if ('time' in until && Date.parse(until.time) <= Date.now() + clockSkewMs)
    return await stream.findFirstSequenceAfter(until.time);
  const problem =
    'seq' in until ? `Stream ${stream.name} ends at sequence ${lastSeq}` : `${until.time} is in the future`;
  throw new BackupError('invalidOption', `${problem}. Specify an earlier sequence or time.`, { option: 'until' });
}

function reject(name: string, code: BackupError['code'], text: string): ConsumerMove {
  const effect = { redelivered: 0, skipped: 0, removed: 0, isExact: true, deletesMessages: false };
  return { name, action: 'refused', ...effect, warnings: [], error: toPlainError(new BackupError(code, text)) };
}

/**
 * Returns the newest backup in which each consumer is further than both its planned and its current position. If an
 * application recreates a consumer, the latest backup has only the new position.
 */
async function findOtherPositions(
  request: ConsumerRestoreRequest,
  live: LiveStream,
  { moves, chosen }: { moves: readonly ConsumerMove[]; chosen: ReadonlyMap<string, ConsumerSnapshot> },
  signal: AbortSignal,
): Promise<OtherPosition[]> {
  const { source, until, renameTo } = request;
  // A user who specifies a backup has chosen the positions that it has.
  const doubtful = moves.filter(({ error }) => source === undefined || error?.code === 'notABackup');
  if (doubtful.length === 0 || until !== undefined || renameTo !== undefined) return [];
  // This is only a hint, and a restore from a source may have no location.
  const positions = await searchRecentBackups(request, doubtful, live, signal).catch(() => []);
  for (const position of positions) {
    const { name, nextSeq } = position;
    const config = chosen.get(name)?.config;
    const trial = config && (await planMove(live, { name, config, nextSeq: BigInt(nextSeq) }, false));
    if (trial?.move.error?.option === 'startSequence') position.needsStartSequence = true;
  }
  return positions;
}

async function searchRecentBackups(
  { stream, backups, before }: ConsumerRestoreRequest,
  moves: readonly ConsumerMove[],
  live: LiveStream,
  signal: AbortSignal,
): Promise<OtherPosition[]> {
  const found = new Map<string, OtherPosition>();
  const catalog = await backups.readCatalog(signal);
  const recent = findConsumerBackups(catalog, backups.manifests, stream, { before });
  for await (const { point, consumers } of recent) {
    if (findRewind(point.sample, toLiveSample(live.info)) !== undefined) continue;
    for (const { name, nextSeq: plannedSeq = '0', previousSeq = '0' } of moves) {
      const nextSeq = consumers.get(name) ?? '0';
      const isFurther = [plannedSeq, previousSeq].every((each) => BigInt(nextSeq) > BigInt(each));
      if (isFurther && !found.has(name)) found.set(name, { name, nextSeq, source: point.set.directory });
    }
  }
  return [...found.values()];
}
