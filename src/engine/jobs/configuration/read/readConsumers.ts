import { toBackupError, type BackupError } from '../../../errors';
import type { ConsumerInfo, ConsumerListing, StreamInfo } from '../../../model';
import { requestsAtOnce, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/abort';
import { inParallel } from '../../../util/inParallel';
import { hasNoConsumers } from '../../run/hasNoConsumers';

/** A live stream with its durable consumers. */
export interface LiveStream {
  info: StreamInfo;
  consumers: ConsumerInfo[];
  /** Those that clients made for themselves. */
  ephemeral: ConsumerInfo[];
  /** Names of consumers that no server answered for; of which kind is not known. */
  missing: string[];
  /** Others may have been left out. */
  unsure?: true;
  /** Its consumers could not be read. */
  error?: BackupError;
}

/**
 * The durable consumers of each stream. Ephemeral consumers are a client's own affair.
 *
 * @throws BackupError `cancelled`
 */
export async function readConsumers(
  api: JetStreamApi,
  streams: readonly StreamInfo[],
  signal: AbortSignal,
  done: (stream: string) => void = () => undefined,
): Promise<LiveStream[]> {
  return await inParallel(streams, requestsAtOnce, async (info) => {
    throwIfAborted(signal, 'Reading the consumers');
    try {
      const none: ConsumerListing = { consumers: [], missing: [] };
      const { consumers, ...rest } = hasNoConsumers(api, info) ? none : await api.consumerListing(info.config.name);
      const isDurable = ({ config }: ConsumerInfo) => config.durable_name !== undefined;
      const ephemeral = consumers.filter((consumer) => !isDurable(consumer));
      return { info, consumers: consumers.filter(isDurable), ephemeral, ...rest };
    } catch (error) {
      return { info, consumers: [], ephemeral: [], missing: [], error: toBackupError(error) };
    } finally {
      done(info.config.name);
    }
  });
}
