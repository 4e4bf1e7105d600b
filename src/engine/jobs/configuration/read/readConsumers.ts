import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { toBackupError, type BackupError } from '../../../errors';
import type { ConsumerInfo, ConsumerListing, StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { hasNoConsumers } from '../../server/hasNoConsumers';

/** A live stream with the user's durable consumers. */
export interface LiveStream {
  info: StreamInfo;
  consumers: ConsumerInfo[];
  /** Consumers that have no file: ephemeral ones, and those that the server manages. */
  ephemeral: ConsumerInfo[];
  /** Names of consumers that did not respond. They may be durable or ephemeral. */
  missing: string[];
  /** Set if the listing may have omitted other consumers. */
  unsure?: true;
  /** Error that prevented reading the stream's consumers. */
  error?: BackupError;
}

/**
 * Reads the consumers of each stream. Ephemeral consumers belong to their clients and some durable ones belong to the
 * server, so both are listed separately.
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
      const hasFile = ({ config }: ConsumerInfo) => isUsersDurableConsumer(config);
      const ephemeral = consumers.filter((consumer) => !hasFile(consumer));
      return { info, consumers: consumers.filter(hasFile), ephemeral, ...rest };
    } catch (error) {
      return { info, consumers: [], ephemeral: [], missing: [], error: toBackupError(error) };
    } finally {
      onStreamRead(info.config.name);
    }
  });
}
