import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

/**
 * Returns whether listing a stream's consumers can be skipped, which saves a request for each of thousands of streams.
 * A cluster's consumer count is unreliable: it can be outdated, or cover only the consumers on the stream's leader.
 */
export function hasNoConsumers(api: JetStreamApi, { state }: Pick<StreamInfo, 'state'>): boolean {
  return !api.clustered && state.consumerCount === 0;
}
