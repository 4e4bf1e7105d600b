/**
 * After a crash, a server replays the recent changes of its cluster's metadata, and can lose a restored stream in doing so.
 * The requests in this file change no configuration, but make that replay harmless. The stream is complete without them,
 * so their failure is not an error.
 */
import { isDeepStrictEqual } from 'node:util';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import type { ArchiveSummary, StreamConfig } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

/**
 * Updates a restored stream, so that the restore is not the cluster's last change. The update also stores the new creation
 * time. With the time of a V1 archive, 2.14 and later apply the deletion of the previous stream to the restored one.
 *
 * @param restored The configuration in the server's reply to the restore.
 * @throws BackupError if the stream cannot be read.
 */
export async function protectRestoredStream(
  api: JetStreamApi,
  restored: StreamConfig,
  format: ArchiveSummary['format'],
): Promise<void> {
  if (!api.clustered || (format === 'v2' && !api.rules.repeatsLastClusterChange)) return;
  const config = await readConfig(api, restored.name);
  if (api.rules.forgetsUpdatedNewStream) return await declareAgain(api, config);
  // Another configuration is from a later update, or from a returning server that still has the previous stream.
  if (isDeepStrictEqual(config, withoutServerMetadata(restored))) await api.updateStream(config).catch(() => undefined);
}

/** Protects a stream that was updated after its restore. No deletion may be pending, or it could return empty. Never throws. */
export async function protectUpdatedStream(api: JetStreamApi, stream: string): Promise<void> {
  if (!api.clustered || !api.rules.forgetsUpdatedNewStream) return;
  const config = await readConfig(api, stream).catch(() => undefined);
  if (config !== undefined) await declareAgain(api, config);
}

async function readConfig(api: JetStreamApi, stream: string): Promise<StreamConfig> {
  return withoutServerMetadata((await api.streamInfo(stream)).config);
}

/** Sends the creation twice, because a server replays the last change only after it has dropped the consumers of unknown streams. */
async function declareAgain(api: JetStreamApi, config: StreamConfig): Promise<void> {
  await api
    .createStream(config)
    .then(() => api.createStream(config))
    .catch(() => undefined);
}
