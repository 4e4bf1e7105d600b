import { originStreamNamesOf } from '../../../../config/names/origins';
import type { JsonObject, StreamInfo } from '../../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { bigintOf, toStreamState } from '../../../../nats/api/replies';
import type { ServerRules } from '../../../../nats/api/serverRules';
import { EventLoopYielder } from '../../../../util/async/eventLoopYielder';
import { inParallel } from '../../../../util/async/inParallel';
import { maxBigint, minBigint } from '../../../../util/bigintBounds';
import { countOf, joinFirstNames, joinNames } from '../../../../util/text/format';
import { tryReadResumePosition } from '../../../server/readResumePosition';
import { uploadsOf, type PlannedStream, type PlannedUpload, type RestoreRequest } from '../restorePlan';
import {
  adviseRecreatingDependent,
  adviseResettingSource,
  adviseResettingSourceAfterRestore,
  adviseStartSequence,
  describeFullRecopy,
  describeRepeatedHistory,
  describeSkippedMessages,
  describeSourceResumeRisk,
  describeUnknownPosition,
  type OriginDependentPair,
} from './dependentTexts';
import { getsNewIdentity, planFollowers, withIdentityNeed } from './planFollowers';
import {
  buildMirrorAndSourceWarnings,
  buildOwnConsumerWarnings,
  buildUnrestoredOriginWarnings,
  canContinueAfterFollowers,
  findSourcesReadingOrigin,
  readsFromOrigin,
} from './restoredReaders';
import { withFollowerWaits } from './withFollowerWaits';
import { withLaterCopies } from './withLaterCopies';

/** Maximum number of mirrors and sourcing streams that are reported individually. The rest are only counted. */
const maxReportedDependents = 5;

interface PlannedOrigin extends PlannedStream {
  upload: PlannedUpload;
  /** The existing stream that the upload replaces. */
  original: StreamInfo | undefined;
}

/**
 * Plans the steps for, and warns about the effects on, the streams that mirror or source the restored streams. Such a stream
 * resumes after the last sequence that it read, whatever the origin contains by then, so it silently misses new
 * messages up to that sequence. Mirrors and sourcing streams in other accounts and domains are not visible.
 *
 * @param existing The streams on the server that the plan keeps, and those that it replaces.
 */
export async function planDependents(
  api: JetStreamApi,
  planned: readonly PlannedStream[],
  request: RestoreRequest,
  { staying: live, replaced }: { staying: readonly StreamInfo[]; replaced: ReadonlyMap<string, StreamInfo> },
): Promise<PlannedStream[]> {
  const { plannedEarlier = [], isRecreation, isTrial, existing } = request;
  const earlierStreams = plannedEarlier.filter((each) => uploadsOf([each]).length > 0);
  const earlierUploads = uploadsOf(plannedEarlier);
  const currentUploads = uploadsOf(planned);
  // Filter once, because few streams have a mirror or sources, and each of those is checked against every origin.
  const restoredDependents = filterMirrorsAndSourcingStreams([...earlierUploads, ...currentUploads]);
  const liveDependents = filterMirrorsAndSourcingStreams(live);
  const existingDependents = [...liveDependents, ...filterMirrorsAndSourcingStreams([...replaced.values()])];
  const knownNames = new Set([...earlierUploads, ...currentUploads, ...live].map(({ config }) => config.name));
  const yielder = new EventLoopYielder();
  return await inParallel(planned, maxConcurrentApiRequests, async (each) => {
    await yielder.yieldIfDue();
    const [upload] = uploadsOf([each]);
    if (upload === undefined || isTrial) return each;
    const original = replaced.get(each.name);
    const followers = liveDependents.filter(({ config }) => readsFromOrigin(config, upload));
    const isFollowed = existingDependents.some(({ config }) => readsFromOrigin(config, upload));
    const continues = original && (each.nextSequence !== undefined || existing === 'merge' || isRecreation);
    const mayKeepIdentity =
      continues && each.merge === undefined && !isRecreation && !api.clustered && getsNewIdentity(api, upload.summary);
    const needsNewIdentity = mayKeepIdentity && (await hasSourceAhead(api, { ...each, upload, original }, followers));
    const stream = {
      ...(each.outputs === 'inactive' ? each : await withFollowerWaits(api, each, continues ? followers : [])),
      ...(isFollowed && { isFollowed: true as const }),
      ...(needsNewIdentity && { needsNewIdentity }),
      ...findMirroredSeq(followers, upload),
      ...(await planFollowers(api, upload, followers)),
      upload: withIdentityNeed(api, upload, [...followers, ...restoredDependents]),
    };
    // A recreated stream ends where the original does, so its readers are ahead only of the backup that tests the plan.
    if (isRecreation) return stream;
    const liveWarnings = await collectLiveDependentWarnings(api, { ...stream, original }, followers);
    const warnings = [
      ...restoredDependents.flatMap((reader) => buildMirrorAndSourceWarnings(api.rules, each, reader)),
      ...earlierStreams.flatMap((origin) => buildMirrorAndSourceWarnings(api.rules, origin, upload)),
      ...buildUnrestoredOriginWarnings(api.rules, upload, knownNames),
    ];
    if (liveWarnings.length === 0 || (stream.filtered?.dropped ?? 0) === 0)
      return withLaterCopies(
        { ...stream, warnings: [...stream.warnings, ...liveWarnings, ...warnings] },
        original ? [] : followers,
        request,
      );
    // Dropping messages is finished only when the streams that copied them have been dealt with too.
    const nextSteps = [...(stream.nextSteps ?? []), ...liveWarnings];
    return { ...stream, warnings: [...liveWarnings, ...stream.warnings, ...warnings], nextSteps };
  });
}

async function hasSourceAhead(
  api: JetStreamApi,
  origin: PlannedOrigin,
  readers: readonly StreamInfo[],
): Promise<boolean> {
  for (const reader of readers)
    for (const source of findSourcesReadingOrigin(reader.config, origin.upload)) {
      const position = await tryReadResumePosition(api, reader, source, origin.upload);
      if (position !== undefined && position > (await readPair(api, origin, reader)).end) return true;
    }
  return false;
}

function findMirroredSeq(
  followers: readonly StreamInfo[],
  { summary }: PlannedUpload,
): Pick<PlannedStream, 'mirroredSeq'> {
  const mirrors = followers.filter(({ config }) => config.mirror !== undefined);
  const mirroredSeq = mirrors.reduce((lowest, { state }) => minBigint(lowest, state.lastSeq), summary.lastSeq);
  return mirroredSeq < summary.lastSeq ? { mirroredSeq } : {};
}

function filterMirrorsAndSourcingStreams<T extends Pick<StreamInfo, 'config'>>(streams: readonly T[]): T[] {
  return streams.filter(({ config }) => originStreamNamesOf(config).length > 0);
}

async function collectLiveDependentWarnings(
  api: JetStreamApi,
  planned: PlannedOrigin,
  dependents: readonly StreamInfo[],
): Promise<string[]> {
  const { upload: origin } = planned;
  const dependentWarnings = await inParallel(dependents.slice(0, maxReportedDependents), 1, async (reader) =>
    reader.config.mirror === undefined
      ? await collectLiveSourceWarnings(api, planned, reader)
      : buildLiveMirrorWarnings(api.rules, await readPair(api, planned, reader), reader),
  );
  const unlistedCount = dependents.length - maxReportedDependents;
  return [
    ...dependentWarnings.flat(),
    ...describeKeptCopies(origin, dependents),
    ...describePassedSequences(planned, dependents),
    ...(unlistedCount > 0
      ? [`${origin.config.name} is read by ${countOf(unlistedCount, 'more stream')}, which you should also check.`]
      : []),
  ];
}

/** Names the streams that may have read newer messages at the sequences to which a merge returns the backup's. */
function describePassedSequences({ merge }: PlannedOrigin, dependents: readonly StreamInfo[]): string[] {
  if (merge?.report.renumbered === undefined || dependents.length === 0) return [];
  const names = joinFirstNames(
    dependents.map(({ config }) => config.name),
    maxReportedDependents,
  );
  return [`These streams do not copy a returning message whose sequence they have already passed: ${names}.`];
}

/** Names the streams that still hold the messages that their origin no longer has after the restore. */
function describeKeptCopies({ rewritten }: PlannedUpload, dependents: readonly StreamInfo[]): string[] {
  if (rewritten === undefined || dependents.length === 0) return [];
  if (rewritten.dropped === 0 && (rewritten.changes.lastSeq === undefined || rewritten.mirror?.returned)) return [];
  const names = joinNames(dependents.map(({ config }) => config.name));
  return rewritten.dropped > 0
    ? [`Dropped messages that were already copied to ${names} stay there. Remove them separately.`]
    : [`Messages that are newer than the backup and were already copied to ${names} stay there.`];
}

/**
 * Returns the names, and the sequence after which the restored origin continues. Call this after reading the follower's position,
 * because a merge, or a replace that continues the sequences, also covers the messages that arrive after the plan.
 */
async function readPair(
  api: JetStreamApi,
  { name, upload, original, merge, nextSequence }: PlannedOrigin,
  reader: StreamInfo,
): Promise<OriginDependentPair> {
  const isContinued =
    original !== undefined && upload.config.mirror === undefined && (merge ?? nextSequence) !== undefined;
  const live = isContinued ? await api.findStream(name).catch(() => original) : undefined;
  return {
    origin: name,
    reader: reader.config.name,
    end: maxBigint(upload.summary.lastSeq, live?.state.lastSeq ?? 0n),
  };
}

function buildLiveMirrorWarnings(rules: ServerRules, pair: OriginDependentPair, mirror: StreamInfo): string[] {
  const { lastSeq } = mirror.state;
  return lastSeq <= pair.end
    ? []
    : [
        `${describeSkippedMessages(pair, lastSeq, rules.mirrorsKeepPositionAfterRollback)} ${adviseRecreatingDependent(pair)}`,
      ];
}

async function collectLiveSourceWarnings(
  api: JetStreamApi,
  origin: PlannedOrigin,
  reader: StreamInfo,
): Promise<string[]> {
  const { upload, resumedFollowers = [] } = origin;
  const warnings = await inParallel(findSourcesReadingOrigin(reader.config, upload), 1, async (source) => {
    const position = await tryReadResumePosition(api, reader, source, upload);
    const pair = await readPair(api, origin, reader);
    if (api.rules.identifiesSourcesByCreationTime && hasStartedOver(origin, reader, position))
      return [describeRepeatedHistory(pair)];
    return resumedFollowers.includes(pair.reader) ? [] : buildSourceWarnings(api, origin, pair, source, position);
  });
  return [...new Set(warnings.flat())];
}

/** Returns whether a sourcing stream's position belongs to a stream that took the origin's name after the backup. */
function hasStartedOver(
  { original, merge, upload }: PlannedOrigin,
  reader: StreamInfo,
  position: bigint | undefined,
): boolean {
  if (original === undefined || position === undefined) return false;
  const { lastSeq, lastTime } = toStreamState(
    merge?.source.state ?? upload.rewritten?.originalState ?? upload.source.state,
  );
  const isBefore = (time: string) => Date.parse(time) < Date.parse(original.created);
  const hasOlderMessages = ({ state }: StreamInfo) => state.messages > 0 && isBefore(state.firstTime);
  const hasRead = position > 0n || hasOlderMessages(reader);
  return hasRead && position < lastSeq && isBefore(lastTime) && !hasOlderMessages(original);
}

/** Returns the warnings for one source of an existing sourcing stream that the restore does not update. */
function buildSourceWarnings(
  api: JetStreamApi,
  origin: PlannedOrigin,
  pair: OriginDependentPair,
  source: JsonObject,
  position: bigint | undefined,
): string[] {
  const { upload, original } = origin;
  const { rules } = api;
  if (source['consumer'] !== undefined)
    return buildOwnConsumerWarnings(upload, pair, source, position, getsNewIdentity(api, upload.summary));
  // If a source is reset while the stream to be replaced still exists, it copies that stream's newer messages again and
  // ends up at the same position. Resetting it after the restore works in either case.
  const adviseReset = original === undefined ? adviseResettingSource : adviseResettingSourceAfterRestore;
  if (getsNewIdentity(api, upload.summary)) {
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
    // `readFollowerEnds` has an upper bound for the position of an unfiltered source.
    if (canContinueAfterFollowers(origin) && (source['filter_subject'] ?? source['subject_transforms']) === undefined)
      return [];
    return [
      `${describeUnknownPosition(pair)} ${rules.identifiesSourcesByFilter ? adviseReset(pair) : adviseRecreatingDependent(pair)}`,
    ];
  }
  if (position <= pair.end) return [];
  if (!rules.sourcesSkipReadSequences) return [describeSourceResumeRisk(pair, position)];
  return [`${describeSkippedMessages(pair, position, true)} ${adviseReset(pair)}`];
}
