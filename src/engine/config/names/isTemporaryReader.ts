import type { ConsumerConfig, ConsumerListing, StreamConfig } from '../../model';

/**
 * Returns whether a consumer holds no state that is worth restoring, like a KV watcher or another ordered consumer. Its
 * client knows its own position and creates a new one. In a stream with another retention, a consumer also keeps messages.
 */
export function isTemporaryReader(consumer: ConsumerConfig, { retention = 'limits' }: StreamConfig): boolean {
  return !consumer.durable_name && consumer['ack_policy'] === 'none' && retention === 'limits';
}

export function withoutTemporaryReaders(listing: ConsumerListing, stream: StreamConfig): ConsumerListing {
  return { ...listing, consumers: listing.consumers.filter(({ config }) => !isTemporaryReader(config, stream)) };
}
