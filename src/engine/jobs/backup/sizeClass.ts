import type { StreamInfo } from '../../model';
import type { ServerRules } from '../../nats/api/serverRules';
import { maxSmallStreamBytes } from '../run/inFlightLimiter';

/**
 * The way in which a backup transfers a stream. Latency dominates the time of `small` and `medium` streams, so many of them
 * share a thread and a connection. The two classes do not share with each other, because a medium stream can occupy a slow
 * connection for longer than a request waits. A `large` stream has its own thread, and counts toward `parallel`.
 */
export type SizeClass = 'small' | 'medium' | 'large';

const maxMediumStreamBytes = 4 * 1024 * 1024;
/** Maximum total size of the medium snapshots in progress, and of the medium increments. */
export const maxMediumBytesInFlight = 16 * 1024 * 1024;
/** Maximum number of consumers of a snapshot that is received into memory. Their state can be large. */
const maxConsumers = 50;

export function classifyBytes(bytes: number): SizeClass {
  return bytes <= maxSmallStreamBytes ? 'small' : bytes <= maxMediumStreamBytes ? 'medium' : 'large';
}

export function classifySnapshot(info: StreamInfo, rules: ServerRules): SizeClass {
  if (info.state.consumerCount > maxConsumers) return 'large';
  return info.state.bytes <= maxSmallStreamBytes ? 'small' : classifyBytes(estimateSnapshotBytes(info, rules));
}

/** Estimates an upper bound of a snapshot's size. The blocks of a V1 archive can contain every message that was ever removed. */
export function estimateSnapshotBytes({ state }: StreamInfo, { archiveFormat }: ServerRules): number {
  const factor = archiveFormat === 'v1' ? Number(state.lastSeq) / Math.max(1, state.messages) : 1;
  return Math.ceil(state.bytes * Math.max(1, factor));
}
