import type { AddedConsumer, StreamChanges } from '../../../archive/v1/tarRewriter';
import { findProcessedSequences } from '../../../config/fields/consumerSettings';
import { withOverrides } from '../../../config/fields/overrides';
import { dropUnsupportedFields, omitPaths, splitUnknownFields } from '../../../config/fields/serverFields';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { newestServerDefaults } from '../../../config/verdict/formatToMatch';
import { BackupError } from '../../../errors';
import type { ArchiveSummary, ConsumerConfig, ConsumerSnapshot, StreamConfig } from '../../../model';
import { minServerVersionForIndex, serverRules } from '../../../nats/api/serverRules';
import { countOf } from '../../../util/text/format';
import { describeMalformedMessages } from '../../sets/verify/compareArchive';
import { checkArchive, buildReappearingMessageWarnings } from '../checks/archiveChecks';
import { checkMaxAge, describeIgnoredTtls, describeLimitRemovals } from '../checks/limitRemovals';
import type { VerifiedSource } from '../plan/verifySources';
import type { ExtractRequest } from './extractRequest';

/** A stream in the form in which a standalone server loads it from disk. */
interface StoredForm {
  form: StreamChanges;
  /** The newest version of `index.db` that the server supports. */
  indexVersion: number;
  /** Warnings that the user should read before starting the server. */
  warnings: string[];
}

/**
 * Validates a stream and adapts it for a standalone server's data directory. The checks must happen here because a
 * server returns no error for an unsuitable stream at startup: it skips the stream, or loads it and loses part of it.
 *
 * @param verified A V1 archive, or the V1 copy of a V2 archive.
 * @throws BackupError `notSupported`, `invalidOption`
 */
export function buildStoredForm(
  verified: VerifiedSource,
  { config: changes, serverVersion }: Pick<ExtractRequest, 'config' | 'serverVersion'>,
): StoredForm {
  const { source } = verified;
  const { summary } = verified.found;
  const savedConfig = summary.config ?? source.config;
  const notSupportedError = (text: string) => new BackupError('notSupported', `Stream ${savedConfig.name}: ${text}`);
  if (/[/\\]/.test(savedConfig.name))
    throw notSupportedError(
      'a server cannot load a stream from disk if its name contains a slash. Restore it instead.',
    );
  const rules = serverRules(serverVersion ?? newestServerDefaults.version);
  const requested = withOverrides(savedConfig, changes === undefined ? {} : { config: changes });
  checkArchive(requested, summary, rules);
  checkMaxAge(requested, savedConfig, summary, Date.now());
  const warnings = describeStorageChanges(verified);
  const { replicas, config: singleReplica } = withOneReplica(requested);
  if (replicas > 1)
    warnings.push(`it had ${countOf(replicas, 'replica')} and now has one, as a standalone server requires.`);
  const { config: supportedConfig, dropped } = dropUnsupportedFields(
    withoutServerMetadata(singleReplica),
    rules.version,
  );
  if (dropped.length > 0)
    warnings.push(`settings that nats-server ${rules.version} does not support were removed: ${dropped.join(', ')}.`);
  // The server's own metadata records the version that the dropped fields require, which would make an older server
  // skip the stream.
  const config = dropped.length > 0 ? supportedConfig : singleReplica;
  const minServerVersion = serverVersion === undefined ? findMinServerVersion(summary) : undefined;
  if (minServerVersion !== undefined) {
    warnings.push(
      `load it with nats-server ${minServerVersion} or later. Older versions cannot determine which messages were removed.`,
    );
  }
  const replaced = new Map<string, ConsumerConfig>();
  for (const { name, config: consumer } of [...summary.consumers, ...source.missingConsumers]) {
    const { config: known, unknown } = splitUnknownFields('consumer', withoutServerMetadata(consumer), rules.version);
    if (unknown.length === 0) continue;
    const fields = unknown.map(({ field }) => field);
    replaced.set(name, omitPaths(known, fields));
    warnings.push(
      `settings of consumer ${name} that nats-server ${rules.version} does not support were removed: ${fields.join(', ')}.`,
    );
  }
  const added = source.missingConsumers.map((consumer) =>
    toAddedConsumer({ ...consumer, config: replaced.get(consumer.name) ?? consumer.config }, summary.lastSeq),
  );
  if (added.length > 0) {
    const names = added.map(({ name, after }) => `${name} from sequence ${after.stream + 1n}`).join(', ');
    warnings.push(`consumers that are missing from the archive are recreated with file storage: ${names}.`);
  }
  if (summary.oddMessages !== undefined) warnings.push(`the archive ${describeMalformedMessages(summary.oddMessages)}`);
  warnings.push(...buildReappearingMessageWarnings(config, summary, rules));
  const limitedArchive = { summary, sent: config, now: Date.now(), rules };
  warnings.push(...describeLimitRemovals(limitedArchive), ...describeIgnoredTtls(limitedArchive));
  return { form: { config, added, replaced }, indexVersion: rules.streamIndexVersion, warnings };
}

/** Returns warnings about the memory storage in a V2 archive, which its V1 copy replaces with file storage. */
function describeStorageChanges({ source, rewritten }: VerifiedSource): string[] {
  if (rewritten === undefined) return [];
  const consumers = rewritten.original.consumers.filter(({ config }) => config.mem_storage === true);
  const reason = 'because a server loads only files';
  return [
    ...(source.config.storage === 'memory' ? [`it had memory storage and now has file storage, ${reason}.`] : []),
    ...(consumers.length > 0
      ? [
          `consumers with memory storage now have file storage, ${reason}: ${consumers.map(({ name }) => name).join(', ')}.`,
        ]
      : []),
  ];
}

/**
 * Prepares a consumer that is missing from the archive. It resumes at the same position as a consumer created by a
 * restore, but no later than the end of the stream. It always uses file storage, because a server loads only the
 * configuration of a memory consumer and resets its position.
 */
function toAddedConsumer(consumer: ConsumerSnapshot, lastSeq: bigint): AddedConsumer {
  const config = omitPaths(consumer.config, ['mem_storage']);
  return { name: consumer.name, config, after: findProcessedSequences(consumer, lastSeq) };
}

/**
 * Returns the oldest server version that recognizes the removed messages, or undefined if any version does. Messages
 * removed by limits are recorded only in the index, and deleted messages in tombstones, which were introduced in 2.10.
 */
function findMinServerVersion({ index, hasTombstones }: ArchiveSummary): string | undefined {
  const hidesMessages = index !== undefined && index.hides > 0;
  if (!hidesMessages && !hasTombstones) return undefined;
  return `2.${serverRules(minServerVersionForIndex(hidesMessages ? index.version : 1)).minor}`;
}

/** Sets one replica, because a standalone server skips a stored stream with several, and reports that only in its log. */
function withOneReplica(config: StreamConfig): { replicas: number; config: StreamConfig } {
  const replicas = config.num_replicas ?? 1;
  return { replicas, config: replicas > 1 ? { ...config, num_replicas: 1 } : config };
}
