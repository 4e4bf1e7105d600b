import { isDeepStrictEqual } from 'node:util';
import { zeroTime } from '../../../../archive/write/streamContent';
import { originStreamNamesOf } from '../../../../config/names/origins';
import type { ArchiveSummary, JsonObject, StreamConfig } from '../../../../model';
import { objectOf, textOf } from '../../../../nats/api/replies';
import type { ServerRules } from '../../../../nats/api/serverRules';
import { findArchivedSourcePosition } from '../../../../nats/api/sourcePosition';
import { computeStreamIdentity } from '../../../../nats/api/streamIdentity';
import { maxBigint, minBigint } from '../../../../util/bigintBounds';
import { isAutoNextSequence } from '../../rewrite/nextSequence';
import { listDurableConsumers, type PlannedStream, type PlannedUpload } from '../restorePlan';
import {
  describeMissingOrigin,
  describeExternalOrigin,
  describeExternalRecopy,
  describeSkippedMessages,
  adviseConfigurationOnly,
  adviseResettingSourceAfterRestore,
  describeSourceResumeRisk,
  describeConsumerRepeats,
  describeMissingConsumer,
  describeUnknownPosition,
  type OriginDependentPair,
} from './dependentTexts';

/** Returns whether a run continues a stream's sequences after a follower that it restores too. See `continueAfterRestoredFollowers`. */
export function canContinueAfterFollowers({ nextSequence, upload }: PlannedStream): boolean {
  // A follower from another backup is planned after its origin has been cut.
  if (upload?.rewritten?.changes.endsAtLastMessage) return true;
  return nextSequence !== undefined && isAutoNextSequence(nextSequence) && upload?.config.mirror === undefined;
}

/**
 * Returns warnings about the messages that a restored mirror or sourcing stream will miss from an origin that is also
 * restored. The two backups are rarely from the same instant.
 */
export function buildMirrorAndSourceWarnings(
  rules: ServerRules,
  planned: PlannedStream,
  reader: PlannedUpload,
): string[] {
  const { upload: origin } = planned;
  if (origin === undefined || !readsFromOrigin(reader.config, origin)) return [];
  const isContinued = canContinueAfterFollowers(planned);
  const pair = { origin: origin.config.name, reader: reader.config.name, end: origin.summary.lastSeq };
  if (reader.config.mirror !== undefined) {
    const { lastSeq } = reader.summary;
    if (isContinued || lastSeq <= pair.end) return [];
    return [
      `${describeSkippedMessages(pair, lastSeq, rules.mirrorsKeepPositionAfterRollback)} ${adviseConfigurationOnly(pair)}`,
    ];
  }
  return findSourcesReadingOrigin(reader.config, origin).flatMap((source) => {
    const position = findArchivedSourcePosition(reader.summary, source);
    if (position === undefined) return [];
    // A V1 archive restores the origin with the same identity that the sourcing stream recorded.
    const isSameOrigin = position.identity === computeStreamIdentity(origin.summary.created ?? '');
    if (source['consumer'] !== undefined) {
      const isNewOrigin = rules.identifiesSourcesByCreationTime && position.identity !== undefined && !isSameOrigin;
      const end = isContinued ? maxBigint(pair.end, position.seq) : pair.end;
      return buildOwnConsumerWarnings(origin, { ...pair, end }, source, position.seq, isNewOrigin);
    }
    if (isContinued || position.seq <= pair.end || (mayRecopySource(rules, reader.summary, source) && !isSameOrigin))
      return [];
    if (!rules.sourcesSkipReadSequences) return [describeSourceResumeRisk(pair, position.seq)];
    return [`${describeSkippedMessages(pair, position.seq, true)} ${adviseResettingSourceAfterRestore(pair)}`];
  });
}

/**
 * Returns the warnings for a source that names a user's consumer. The server accepts neither a start nor a filter for it.
 *
 * @param isNewOrigin Whether the source forgets its position, and continues after the consumer's ack floor.
 */
export function buildOwnConsumerWarnings(
  origin: PlannedUpload,
  pair: OriginDependentPair,
  source: JsonObject,
  position: bigint | undefined,
  isNewOrigin: boolean,
): string[] {
  const name = textOf(objectOf(source['consumer'])['name']);
  const consumer = listDurableConsumers(origin).find((each) => each.name === name);
  if (consumer === undefined) return [describeMissingConsumer(pair, name)];
  if (isNewOrigin) {
    // Skipped sequences have no message to repeat.
    const { rewritten } = origin;
    const isSkipping = rewritten?.changes.lastSeq !== undefined && !rewritten.mirror?.returned;
    const end = isSkipping ? rewritten.original.lastSeq : pair.end;
    const isBehind = consumer.position.ackFloor.stream < minBigint(position ?? end, end);
    return isBehind ? [describeConsumerRepeats(pair, name)] : [];
  }
  if (position === undefined) return [describeUnknownPosition(pair)];
  return position <= pair.end ? [] : [describeSkippedMessages(pair, position, true)];
}

/**
 * Returns warnings about the origins that a restored stream will copy again because they are not restored with it.
 *
 * @param knownNames Names of the streams that exist or are restored in the same run.
 */
export function buildUnrestoredOriginWarnings(
  rules: ServerRules,
  upload: PlannedUpload,
  knownNames: ReadonlySet<string>,
): string[] {
  const { config, summary } = upload;
  const sources = (config.sources ?? []).filter((source) => mayRecopySource(rules, summary, source));
  const warnings = sources.flatMap((source) => {
    const origin = textOf(source['name']);
    if (source['external'] !== undefined) return buildExternalOriginWarnings(upload, source);
    return knownNames.has(origin) ? [] : [describeMissingOrigin(origin, config.name)];
  });
  return [...new Set(warnings)];
}

function buildExternalOriginWarnings({ config, summary, source: saved }: PlannedUpload, source: JsonObject): string[] {
  const origin = textOf(source['name']);
  const position = findArchivedSourcePosition(summary, source);
  if (position?.identity !== undefined) return [describeExternalOrigin(origin, config.name, position.seq)];
  const hasStart = (source['opt_start_seq'] ?? source['opt_start_time']) !== undefined;
  // The user has chosen a start for this restore.
  if (hasStart && !saved.config.sources?.some((each) => isDeepStrictEqual(each, source))) return [];
  const start = position ? `opt_start_seq ${position.seq + 1n}` : `opt_start_time ${textOf(saved.state['last_ts'])}`;
  return [describeExternalRecopy(origin, config.name, start)];
}

/**
 * Returns whether the server may copy a source from its first message again after a restore, unless a start sequence is
 * set. From 2.15 on, this happens if the origin's identity, which is derived from its creation time, differs from the
 * identity recorded in the last message sourced from that origin. It also happens if a V2 archive has no such message,
 * or has one in the 2.9 format (measured on 2.15.2).
 */
export function mayRecopySource(rules: ServerRules, summary: ArchiveSummary, source: JsonObject): boolean {
  // A source with a dedicated consumer keeps its position.
  if (!rules.identifiesSourcesByCreationTime || source['consumer'] !== undefined) return false;
  const position = findArchivedSourcePosition(summary, source);
  // Only a V1 archive that was converted from V2 has an identity.
  if (hasCreationTime(summary)) return position?.identity !== undefined;
  // If no message was ever removed, the stream never received one from this source.
  if (position === undefined) return BigInt(summary.messages) < summary.lastSeq;
  return position.identity !== undefined || !position.source.includes(' ');
}

/** Returns false for a V2 archive, and for a V1 copy that stands in for one. See `ArchiveChanges.isNewStream`. */
export function hasCreationTime({ format, created }: ArchiveSummary): boolean {
  return format === 'v1' && created !== zeroTime;
}

export function readsFromOrigin(config: StreamConfig, { config: { name } }: PlannedUpload): boolean {
  return originStreamNamesOf(config).includes(name);
}

export function findSourcesReadingOrigin(
  { sources = [] }: StreamConfig,
  { config: { name } }: PlannedUpload,
): JsonObject[] {
  return sources.filter((source) => source['name'] === name && source['external'] === undefined);
}
