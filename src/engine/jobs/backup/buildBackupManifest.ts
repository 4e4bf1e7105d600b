import type { ManifestIncrement } from '../../backupSet/manifest/manifest';
import { buildConsumerPositionsField } from '../../backupSet/manifest/savedConsumers';
import type { ManifestContent } from '../../backupSet/write/writeSet';
import type { RunVerdicts } from '../../catalog/judgement/judgeRun';
import type { StreamVerdict } from '../../catalog/judgement/records';
import { encodeCreation, encodeLiveSample } from '../../catalog/streamSample';
import type { PlainError } from '../../errors';
import type { ArchiveSummary, ConsumerInfo, ConsumerSnapshot, JsonObject, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { ShortLeader, StreamBackupResult } from '../../results/runResults';
import type { ReplacingMessage } from '../../transfer/threads/incrementTasks';
import type { StartedBackupRequest } from './backupRequest';

/** One stream of a run: its result and the additional data for the manifest. */
export interface StreamBackup {
  result: StreamBackupResult;
  /** Stream information. Absent if the stream could not be read. */
  info?: StreamInfo;
  /** The stream's consumers on the server, as listed before the snapshot. */
  consumers?: ConsumerInfo[];
  /** Names of the consumers that did not respond before the snapshot. */
  offlineConsumers?: string[];
  /** Names of the temporary consumers of other backups that did not respond when the consumers were listed. */
  unresponsiveReaders?: string[];
  /** Error message if the user may not list the consumers. They are then known only from the snapshot. */
  listingDenial?: string;
  /** The restore point. For an increment, the sequences are those of the entire stream. */
  summary?: Pick<ArchiveSummary, 'firstSeq' | 'lastSeq' | 'consumers'>;
  /** Present for an increment. `depth` is the chain depth that it requires of its set. */
  link?: { increment: ManifestIncrement; depth: number };
  /** The stream's state at the start of the snapshot, as the catalog stores it. */
  sample?: JsonObject;
  /** Evidence of a rewind, which a declined increment sets for the full backup that follows it. */
  replacing?: ReplacingMessage | undefined;
  missingConsumers: ConsumerSnapshot[];
}

/** A stream whose configuration and consumers were read. */
export type ListedStream = StreamBackup & { info: StreamInfo };

/** Returns the state that the manifest records for a stream. Without an archive, it is the state in the listing. */
export function storedSampleOf(
  info: StreamInfo,
  archiveSample: JsonObject | undefined,
  shortLeader: ShortLeader | undefined,
): JsonObject {
  if (archiveSample === undefined) return encodeLiveSample(info);
  return { ...archiveSample, ...encodeCreation(info), ...(shortLeader && { short_leader: true }) };
}

/** Builds the manifest of a run. It contains no credentials. */
export function buildBackupManifest(
  api: JetStreamApi,
  backups: StreamBackup[],
  request: StartedBackupRequest,
  startedAt: Date,
  judgement: RunVerdicts | undefined,
): ManifestContent {
  const { serverName, clusterName } = api.server;
  // If a server other than the connected one handles the API, only its API prefix is known.
  const name = api.isHandledLocally ? serverName : api.connection.settings.apiPrefix;
  const cluster = api.isHandledLocally && api.clustered && clusterName !== undefined ? { cluster: clusterName } : {};
  const { data, consumers, checkMessages, selection, safety, encryption } = request;
  const hasArchives = backups.some(({ result }) => result.outcome === 'backedUp');
  const isChain = request.incremental === true && hasArchives;
  // Also list the matching streams by name, so that a release without patterns does not assume an account backup.
  const streams = selection === undefined ? request.streams : backups.map(({ result }) => result.name);
  return {
    tool: { name: 'jetstream-backup', version: request.toolVersion },
    context: request.settings.context,
    server: { name, version: api.rules.version, ...cluster },
    started: startedAt.toISOString(),
    finished: new Date().toISOString(),
    options: {
      data,
      consumers,
      checkMessages,
      ...(streams === undefined ? {} : { streams }),
      ...(selection && { selection }),
      ...(request.settings.overridesContext && { overridesContext: true }),
    },
    ...(safety && { safety }),
    ...(request.repairStarted && { repairStarted: request.repairStarted }),
    ...(encryption && hasArchives && { encryption: { format: 'age', recipients: [...encryption.recipients] } }),
    ...(isChain && { chain: { depth: backups.reduce((max, { link }) => Math.max(max, link?.depth ?? 0), 0) } }),
    ...(judgement && { verdict: judgement.verdict }),
    streams: backups.map(
      ({
        result: { increment, error, consumersAhead, shortLeader, ...result },
        info,
        link,
        summary,
        sample,
        missingConsumers,
      }) => ({
        ...result,
        ...(error && { error: toStoredError(error) }),
        ...(consumersAhead && { consumersAhead: consumersAhead.map(({ name }) => name) }),
        ...(isChain && info && { created: info.created }),
        ...(increment && link && { increment: link.increment }),
        ...(info && { sample: storedSampleOf(info, sample, shortLeader) }),
        ...verdictFieldOf(judgement?.streams.get(result.name)),
        ...(summary && buildConsumerPositionsField([...summary.consumers, ...missingConsumers], summary.lastSeq)),
        missingConsumers,
        firstSeq: String(summary?.firstSeq ?? 0n),
        lastSeq: String(summary?.lastSeq ?? 0n),
        consumers: summary?.consumers.length ?? 0,
      }),
    ),
  };
}

function toStoredError({ code, message, serverCode }: PlainError): PlainError {
  return { code, message, ...(serverCode !== undefined && { serverCode }) };
}

function verdictFieldOf(verdict: StreamVerdict | undefined): { verdict?: StreamVerdict } {
  return verdict === undefined ? {} : { verdict };
}
