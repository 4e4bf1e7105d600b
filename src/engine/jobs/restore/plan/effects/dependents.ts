import { originStreamNamesOf } from '../../../../config/names/origins';
import { effectiveSubjects } from '../../../../config/names/subjects';
import type { JsonObject, StreamInfo } from '../../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { bigintOf } from '../../../../nats/api/replies';
import type { ServerRules } from '../../../../nats/api/serverRules';
import { readSourcePosition } from '../../../../nats/api/sourcePosition';
import { EventLoopYielder } from '../../../../util/async/eventLoopYielder';
import { inParallel } from '../../../../util/async/inParallel';
import { countOf, joinNames } from '../../../../util/text/format';
import { uploadsOf, type PlannedStream, type PlannedUpload } from '../restorePlan';
import {
  describeFullRecopy,
  adviseRecreatingDependent,
  describeSkippedMessages,
  adviseResettingSource,
  adviseResettingSourceAfterRestore,
  adviseStartSequence,
  describeUnknownPosition,
  describeSourceResumeRisk,
} from './dependentTexts';
import {
  buildUnrestoredOriginWarnings,
  buildMirrorAndSourceWarnings,
  readsFromOrigin,
  findSourcesReadingOrigin,
} from './restoredReaders';

/** Maximum number of mirrors and sourcing streams that are reported individually. The rest are only counted. */
const maxReportedDependents = 5;

/**
 * Adds warnings about how a restore affects the streams that mirror or source the restored streams. Such a stream
 * resumes after the last sequence that it read, whatever the origin contains by then, so it silently misses new
 * messages up to that sequence. Mirrors and sourcing streams in other accounts and domains are not visible.
 *
 * @param plannedEarlier Streams from other backups that are restored in the same run.
 * @param live The streams that exist on the server.
 * @returns The planned streams with the warnings added.
 */
export async function addDependentWarnings(
  api: JetStreamApi,
  planned: readonly PlannedStream[],
  plannedEarlier: readonly PlannedStream[],
  live: readonly StreamInfo[],
): Promise<PlannedStream[]> {
  const earlierUploads = uploadsOf(plannedEarlier);
  const currentUploads = uploadsOf(planned);
  // Filter once, because few streams have a mirror or sources, and each of those is checked against every origin.
  const restoredDependents = filterMirrorsAndSourcingStreams([...earlierUploads, ...currentUploads]);
  const liveDependents = filterMirrorsAndSourcingStreams(live);
  const knownNames = new Set([...earlierUploads, ...currentUploads, ...live].map(({ config }) => config.name));
  const yielder = new EventLoopYielder();
  return await inParallel(planned, maxConcurrentApiRequests, async (stream) => {
    await yielder.yieldIfDue();
    const [upload] = uploadsOf([stream]);
    if (upload === undefined) return stream;
    const liveWarnings = await collectLiveDependentWarnings(api, upload, liveDependents);
    const warnings = [
      ...restoredDependents.flatMap((reader) => buildMirrorAndSourceWarnings(api.rules, upload, reader)),
      ...earlierUploads.flatMap((origin) => buildMirrorAndSourceWarnings(api.rules, origin, upload)),
      ...buildUnrestoredOriginWarnings(api.rules, upload, knownNames),
    ];
    if (liveWarnings.length === 0 || (stream.filtered?.dropped ?? 0) === 0)
      return { ...stream, warnings: [...stream.warnings, ...liveWarnings, ...warnings] };
    // Dropping messages is finished only when the streams that copied them have been dealt with too.
    const nextSteps = [...(stream.nextSteps ?? []), ...liveWarnings];
    return { ...stream, warnings: [...liveWarnings, ...stream.warnings, ...warnings], nextSteps };
  });
}

function filterMirrorsAndSourcingStreams<T extends Pick<StreamInfo, 'config'>>(streams: readonly T[]): T[] {
  return streams.filter(({ config }) => originStreamNamesOf(config).length > 0);
}

async function collectLiveDependentWarnings(
  api: JetStreamApi,
  origin: PlannedUpload,
  liveDependents: readonly StreamInfo[],
): Promise<string[]> {
  const dependents = liveDependents.filter(({ config }) => readsFromOrigin(config, origin));
  const dependentWarnings = await inParallel(dependents.slice(0, maxReportedDependents), 1, async (reader) =>
    reader.config.mirror === undefined
      ? await collectLiveSourceWarnings(api, origin, reader)
      : buildLiveMirrorWarnings(api.rules, origin, reader),
  );
  const unlistedCount = dependents.length - maxReportedDependents;
  return [
    ...dependentWarnings.flat(),
    ...describeKeptCopies(origin, dependents),
    ...(unlistedCount > 0
      ? [`${origin.config.name} is read by ${countOf(unlistedCount, 'more stream')}, which you should also check.`]
      : []),
  ];
}

/** Names the streams that still hold the messages that their origin no longer has after the restore. */
function describeKeptCopies({ rewritten }: PlannedUpload, dependents: readonly StreamInfo[]): string[] {
  if (rewritten === undefined || dependents.length === 0) return [];
  if (rewritten.dropped === 0 && rewritten.changes.lastSeq === undefined) return [];
  const names = joinNames(dependents.map(({ config }) => config.name));
  return rewritten.dropped > 0
    ? [`Dropped messages that were already copied to ${names} stay there. Remove them separately.`]
    : [`Messages that are newer than the backup and were already copied to ${names} stay there.`];
}

function buildLiveMirrorWarnings(rules: ServerRules, { config, summary }: PlannedUpload, mirror: StreamInfo): string[] {
  const pair = { origin: config.name, reader: mirror.config.name, end: summary.lastSeq };
  const { lastSeq } = mirror.state;
  return lastSeq <= pair.end
    ? []
    : [
        `${describeSkippedMessages(pair, lastSeq, rules.mirrorsKeepPositionAfterRollback)} ${adviseRecreatingDependent(pair)}`,
      ];
}

async function collectLiveSourceWarnings(
  api: JetStreamApi,
  origin: PlannedUpload,
  reader: StreamInfo,
): Promise<string[]> {
  const subjects = effectiveSubjects(origin.config);
  // If a source is reset while the stream to be replaced still exists, it copies that stream's newer messages again and
  // ends up at the same position. Resetting it after the restore works in either case.
  const isOriginMissing = await api.findStream(origin.config.name).then(
    (found) => found === undefined,
    () => false,
  );
  const adviseReset = isOriginMissing ? adviseResettingSource : adviseResettingSourceAfterRestore;
  const warnings = await inParallel(findSourcesReadingOrigin(reader.config, origin), 1, async (source) =>
    buildSourceWarnings(
      api.rules,
      origin,
      reader.config.name,
      source,
      await tryReadSourcePosition(api, reader, source, subjects),
      adviseReset,
    ),
  );
  return [...new Set(warnings.flat())];
}

/**
 * Returns how far a sourcing stream has read one of its sources, or undefined if that cannot be determined. A stream
 * without a leader, or a missing permission to read its messages, must not prevent planning.
 */
async function tryReadSourcePosition(api: JetStreamApi, ...args: [StreamInfo, JsonObject, readonly string[]]) {
  try {
    return await readSourcePosition(api, ...args);
  } catch (error) {
    if (api.connection.lostReason !== undefined) throw error;
    return undefined;
  }
}

/**
 * Returns the warnings for one source of an existing sourcing stream. On 2.15, a sourcing stream treats an origin
 * restored from a V1 archive as the same stream, unless the origin was recreated after the backup.
 */
function buildSourceWarnings(
  rules: ServerRules,
  { config, summary }: PlannedUpload,
  reader: string,
  source: JsonObject,
  position: bigint | undefined,
  adviseReset: typeof adviseResettingSource,
): string[] {
  const pair = { origin: config.name, reader, end: summary.lastSeq };
  if (getsNewIdentity(rules, summary)) {
    const requiredStartSeq = (position === undefined || position > pair.end ? pair.end : position) + 1n;
    const configuredStartSeq = bigintOf(source['opt_start_seq']);
    if (position === 0n || configuredStartSeq === requiredStartSeq) return [];
    const problem =
      configuredStartSeq > requiredStartSeq
        ? describeSkippedMessages(pair, configuredStartSeq - 1n, true)
        : describeFullRecopy(pair, rules.version);
    return [`${problem} ${adviseStartSequence(pair, requiredStartSeq)}`];
  }
  if (position === undefined) {
    return [
      `${describeUnknownPosition(pair)} ${rules.identifiesSourcesByFilter ? adviseReset(pair) : adviseRecreatingDependent(pair)}`,
    ];
  }
  if (position <= pair.end) return [];
  if (!rules.sourcesSkipReadSequences) return [describeSourceResumeRisk(pair, position)];
  return [`${describeSkippedMessages(pair, position, true)} ${adviseReset(pair)}`];
}

/** Returns whether sourcing streams treat the origin as a different stream after its restore. */
export function getsNewIdentity(
  { identifiesSourcesByCreationTime: usesCreationTime }: ServerRules,
  { format }: PlannedUpload['summary'],
): boolean {
  return usesCreationTime && format === 'v2';
}
