import { originStreamNamesOf } from '../../../../config/names/origins';
import type { ArchiveSummary, JsonObject, StreamConfig } from '../../../../model';
import { textOf } from '../../../../nats/api/replies';
import type { ServerRules } from '../../../../nats/api/serverRules';
import { findArchivedSourcePosition } from '../../../../nats/api/sourcePosition';
import { computeStreamIdentity } from '../../../../nats/api/streamIdentity';
import type { PlannedUpload } from '../restorePlan';
import {
  describeMissingOrigin,
  describeExternalOrigin,
  describeSkippedMessages,
  adviseConfigurationOnly,
  adviseResettingSourceAfterRestore,
  describeSourceResumeRisk,
} from './dependentTexts';

/**
 * Returns warnings about the messages that a restored mirror or sourcing stream will miss from an origin that is also
 * restored. The two backups are rarely from the same instant.
 */
export function buildMirrorAndSourceWarnings(
  rules: ServerRules,
  origin: PlannedUpload,
  reader: PlannedUpload,
): string[] {
  if (!readsFromOrigin(reader.config, origin)) return [];
  const pair = { origin: origin.config.name, reader: reader.config.name, end: origin.summary.lastSeq };
  if (reader.config.mirror !== undefined) {
    const { lastSeq } = reader.summary;
    if (lastSeq <= pair.end) return [];
    return [
      `${describeSkippedMessages(pair, lastSeq, rules.mirrorsKeepPositionAfterRollback)} ${adviseConfigurationOnly(pair)}`,
    ];
  }
  return findSourcesReadingOrigin(reader.config, origin).flatMap((source) => {
    const position = findArchivedSourcePosition(reader.summary, source);
    if (position === undefined || position.seq <= pair.end) return [];
    // A V1 archive restores the origin with the same identity that the sourcing stream recorded.
    const isSameOrigin = position.identity === computeStreamIdentity(origin.summary.created ?? '');
    if (mayRecopySource(rules, reader.summary, source) && !isSameOrigin) return [];
    if (!rules.sourcesSkipReadSequences) return [describeSourceResumeRisk(pair, position.seq)];
    return [`${describeSkippedMessages(pair, position.seq, true)} ${adviseResettingSourceAfterRestore(pair)}`];
  });
}

/**
 * Returns warnings about the origins that a restored stream will copy again because they are not restored with it.
 *
 * @param knownNames Names of the streams that exist or are restored in the same run.
 */
export function buildUnrestoredOriginWarnings(
  rules: ServerRules,
  { config, summary }: PlannedUpload,
  knownNames: ReadonlySet<string>,
): string[] {
  const sources = (config.sources ?? []).filter((source) => mayRecopySource(rules, summary, source));
  const warnings = sources.flatMap((source) => {
    const origin = textOf(source['name']);
    if (source['external'] !== undefined)
      return [describeExternalOrigin(origin, config.name, findArchivedSourcePosition(summary, source)?.seq)];
    return knownNames.has(origin) ? [] : [describeMissingOrigin(origin, config.name)];
  });
  return [...new Set(warnings)];
}

/**
 * Returns whether the server may copy a source from its first message again after a restore, unless a start sequence is
 * set. From 2.15 on, this happens if the origin's identity, which is derived from its creation time, differs from the
 * identity recorded in the last message sourced from that origin. It also happens if a V2 archive has no such message,
 * or has one in the 2.9 format (measured on 2.15.2).
 */
export function mayRecopySource(rules: ServerRules, summary: ArchiveSummary, source: JsonObject): boolean {
  // A source with a dedicated consumer keeps its position.
  if (!rules.identifiesSourcesByCreationTime || summary.format === 'v1' || source['consumer'] !== undefined)
    return false;
  const position = findArchivedSourcePosition(summary, source);
  // If no message was ever removed, the stream never received one from this source.
  if (position === undefined) return BigInt(summary.messages) < summary.lastSeq;
  return position.identity !== undefined || !position.source.includes(' ');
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
