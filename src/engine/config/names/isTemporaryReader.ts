import type { ConsumerConfig, ConsumerListing, StreamConfig } from '../../model';

/** One hour in nanoseconds. A client that keeps its consumer for longer relies on the server for its position. */
const maxInactiveThreshold = 3600e9;

/**
 * Returns whether a consumer holds no state that is worth restoring, like a KV watcher or another ordered consumer. Its
 * client knows its own position and creates a new one. In a stream with another retention, a consumer also keeps messages.
 */
export function isTemporaryReader(consumer: ConsumerConfig, { retention = 'limits' }: StreamConfig): boolean {
  const isShortLived = !consumer.durable_name && Number(consumer['inactive_threshold'] ?? 0) <= maxInactiveThreshold;
  return isShortLived && consumer['ack_policy'] === 'none' && retention === 'limits';
}

export function withoutTemporaryReaders(listing: ConsumerListing, stream: StreamConfig): ConsumerListing {
  return { ...listing, consumers: listing.consumers.filter(({ config }) => !isTemporaryReader(config, stream)) };
}
