import type { ManifestContent } from '../../backupSet/write/writeSet';
import type { ArchiveSummary, ConsumerInfo, ConsumerSnapshot, JsonObject, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { StreamBackupResult } from '../../results';
import type { BackupRequest } from './backupRequest';

/** One stream of a run: its result, and what the manifest says beyond it. */
export interface StreamBackup {
  result: StreamBackupResult;
  /** Absent for a stream that could not be read. */
  info?: StreamInfo;
  /** Live consumers before the snapshot. */
  consumers?: ConsumerInfo[];
  /** Names of the consumers that did not answer before the snapshot. */
  offlineConsumers?: string[];
  summary?: ArchiveSummary;
  /** The stream's state at the start of the snapshot, as the catalog stores it. */
  sample?: JsonObject;
  missingConsumers: ConsumerSnapshot[];
}

/** A stream whose configuration and consumers were read. */
export type ListedStream = StreamBackup & { info: StreamInfo };

/** What the manifest of a run says. Never a credential: of the server only its name and version. */
export function backupManifest(
  api: JetStreamApi,
  backups: StreamBackup[],
  request: BackupRequest,
  startedAt: Date,
): ManifestContent {
  const { serverName, clusterName } = api.server;
  // Another server than the connected one is known only by where it answers.
  const name = api.answersItself ? serverName : api.connection.settings.apiPrefix;
  const cluster = api.answersItself && api.clustered && clusterName !== undefined ? { cluster: clusterName } : {};
  const { data, consumers, checkMessages, streams, safety } = request;
  return {
    tool: { name: 'jetstream-backup', version: request.toolVersion },
    context: request.settings.context,
    server: { name, version: api.rules.version, ...cluster },
    started: startedAt.toISOString(),
    finished: new Date().toISOString(),
    options: { data, consumers, checkMessages, ...(streams === undefined ? {} : { streams }) },
    ...(safety && { safety }),
    streams: backups.map(({ result, summary, sample, missingConsumers }) => ({
      ...result,
      ...(sample && { sample }),
      missingConsumers,
      firstSeq: String(summary?.firstSeq ?? 0n),
      lastSeq: String(summary?.lastSeq ?? 0n),
      consumers: summary?.consumers.length ?? 0,
    })),
  };
}
