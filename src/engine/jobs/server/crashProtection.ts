/**
 * After a crash, a server replays the recent changes of its cluster's metadata, and can lose a restored stream in doing so.
 * The requests in this file change no configuration, but make that replay harmless. The stream is complete without them,
 * so their rejection is not an error, and the functions return false after it.
 */
import { diffConfigurations } from '../../config/fields/differences';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { withStreamDefaults } from '../../config/verdict/streams/storedStream';
import { messageOf, toBackupError } from '../../errors';
import type { ArchiveSummary, StreamConfig } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit } from '../../progress';
import { neverAborted } from '../../util/async/abort';
import { joinFirstNames } from '../../util/text/format';
import { retryRequest } from './retryRequest';

/** Maximum attempts without a reply. An election can lose a request, but a leaf node that denies it drops it every time. */
const maxUnansweredAttempts = 2;

/**
 * Updates a restored stream, so that the restore is not the cluster's last change. The update also stores the new creation
 * time. With the time of a V1 archive, 2.14 and later apply the deletion of the previous stream to the restored one.
 *
 * @param restored The configuration in the server's reply to the restore, or the uploaded one if that reply was lost.
 * @throws BackupError as {@link sendLiveConfig}
 */
export async function protectRestoredStream(
  api: JetStreamApi,
  restored: StreamConfig,
  format: ArchiveSummary['format'],
): Promise<boolean> {
  if (!api.clustered || (format === 'v2' && !api.rules.repeatsLastClusterChange)) return true;
  const normalize = (config: StreamConfig) => withStreamDefaults(withoutServerMetadata(config), api.rules.version);
  return await sendLiveConfig(api, restored.name, async (config) => {
    if (api.rules.forgetsUpdatedNewStream) await declareAgain(api, config);
    // Another configuration is from a later update, or from a returning server that still has the previous stream.
    else if (diffConfigurations(normalize(config), normalize(restored)).length === 0) await api.updateStream(config);
  });
}

/**
 * Declares a closed stream again that has gained replicas since its upload. The replay then starts from this declaration
 * instead of the upload with one replica (`addStream` of `recoveryUpdates`). One request is enough, because the opening follows it.
 * Without `declarationKeepsCreationTime`, the stream gets a later creation time at the next restart.
 *
 * @throws BackupError as {@link sendLiveConfig}
 */
export function protectScaledStream(api: JetStreamApi, stream: string): Promise<boolean> {
  return sendLiveConfig(api, stream, (config) => api.createStream(config));
}

/** Protects a stream that was updated after its restore. No deletion may be pending, or it could return empty. Never throws. */
export async function protectUpdatedStream(api: JetStreamApi, stream: string, emit: Emit): Promise<boolean> {
  if (!api.clustered || !api.rules.forgetsUpdatedNewStream) return true;
  const protect = () => sendLiveConfig(api, stream, (config) => declareAgain(api, config));
  try {
    // The run closes the connection if the server stays unreachable.
    return await retryRequest(api.connection, `Reading stream ${stream}`, neverAborted, protect, Infinity);
  } catch (error) {
    const text =
      `Stream ${stream} may be lost, because it became unavailable directly after its restore. ` +
      `If it does not return with its messages, restore it again. ${messageOf(error)}`;
    emit({ kind: 'message', level: 'warning', text, affectsResult: true });
    // No request was rejected, so the caller must add no second warning.
    return true;
  }
}

/** Returns the warning about the streams that could not be protected. A notification shows only its first sentence. */
export function describeCrashRisk(streams: readonly string[]): string {
  return (
    `Wait two minutes before you publish to ${joinFirstNames(streams, 5)}, because a server crash can lose a restored stream until then. ` +
    'If a server does crash, restore again. The request that prevents such a loss was rejected or got no reply; it needs the permissions to update and create streams.'
  );
}

/**
 * Passes a stream's current configuration to `send`, and returns whether that succeeded.
 *
 * @throws BackupError if the stream cannot be read, or if an outage interrupted the request. The caller should retry.
 */
async function sendLiveConfig(
  api: JetStreamApi,
  stream: string,
  send: (config: StreamConfig) => Promise<unknown>,
): Promise<boolean> {
  for (let attempt = 1; attempt <= maxUnansweredAttempts; attempt += 1) {
    const { config } = await api.streamInfo(stream);
    const error = await send(withoutServerMetadata(config)).then(() => undefined, toBackupError);
    if (error?.code === 'connectionLost' || error?.serverCode === serverCodes.noMetaLeader) throw error;
    if (error?.code !== 'timeout') return error === undefined;
  }
  return false;
}

/**
 * Sends the creation twice, because a server replays the last change only after it has dropped the consumers of unknown streams.
 * The stream gets a later creation time at the next restart, so its next backup is a full one. A sealed stream is not protected.
 */
async function declareAgain(api: JetStreamApi, config: StreamConfig): Promise<void> {
  await api.createStream(config);
  await api.createStream(config);
}
