import { toBackupError, type BackupError } from '../../../errors';
import type { ConsumerInfo, ConsumerListing, StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/abort';
import { inParallel } from '../../../util/inParallel';
import { hasNoConsumers } from '../../run/hasNoConsumers';

/** A live stream with its durable consumers. */
export interface LiveStream {
  info: StreamInfo;
  consumers: ConsumerInfo[];
  /** Ephemeral consumers, which clients create for their own use. */
  ephemeral: ConsumerInfo[];
  /** Names of consumers that did not respond. They may be durable or ephemeral. */
  missing: string[];
  /** Set if the listing may have omitted other consumers. */
  unsure?: true;
  /** Error that prevented reading the stream's consumers. */
  error?: BackupError;
}

/**
 * Reads the consumers of each stream. Ephemeral consumers belong to their clients, so they are listed separately from
 * durable ones.
 *
 * @throws BackupError `cancelled`
 */
export async function readConsumers(
  api: JetStreamApi,
  streams: readonly StreamInfo[],
  signal: AbortSignal,
  onStreamRead: (stream: string) => void = () => undefined,
): Promise<LiveStream[]> {
  return await inParallel(streams, maxConcurrentApiRequests, async (info) => {
    throwIfAborted(signal, 'Reading the consumers');
    try {
      const emptyListing: ConsumerListing = { consumers: [], missing: [] };
      const { consumers, ...rest } = hasNoConsumers(api, info)
        ? emptyListing
        : await api.readConsumerListing(info.config.name);
      const isDurable = ({ config }: ConsumerInfo) => config.durable_name !== undefined;
      const ephemeral = consumers.filter((consumer) => !isDurable(consumer));
      return { info, consumers: consumers.filter(isDurable), ephemeral, ...rest };
    } catch (error) {
      return { info, consumers: [], ephemeral: [], missing: [], error: toBackupError(error) };
    } finally {
      onStreamRead(info.config.name);
    }
  });
}
