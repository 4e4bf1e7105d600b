import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

/**
 * Returns whether the server may reject a snapshot of a memory stream. In a cluster this depends on the stream's
 * leader, which may be newer than the connected server.
 */
export function mayRejectSnapshot(api: JetStreamApi, info: StreamInfo): boolean {
  return info.config.storage === 'memory' && !api.rules.supportsMemorySnapshots;
}
