import { mirrorAndSourcesOf, originStreamNamesOf } from '../../../config/names/origins';
import type { StreamConfig, StreamInfo } from '../../../model';
import type { PlannedStream } from './restorePlan';

type Size = Record<'messages' | 'bytes', number>;

/** Allowance for the messages that publishers add to an origin during the upload of its follower. */
const growthAllowance: Size = { messages: 10_000, bytes: 10_000_000 };

/** Returns the size of each stream after the run, by name. */
export function listStreamSizes(existing: readonly StreamInfo[], planned: readonly PlannedStream[]): Map<string, Size> {
  const sizes = new Map<string, Size>(existing.map(({ config, state }) => [config.name, state]));
  // An existing stream may be skipped, so the larger size counts.
  for (const { config, summary } of planned.flatMap(({ upload }) => upload ?? [])) {
    const { messages = 0, bytes = 0 } = sizes.get(config.name) ?? {};
    sizes.set(config.name, { messages: Math.max(messages, summary.messages), bytes: Math.max(bytes, summary.bytes) });
  }
  return sizes;
}

/** Returns whether the size limits of a follower are out of reach, even if it copies all messages of its origins. */
export function hasRoomForCopies(config: StreamConfig, sizes: ReadonlyMap<string, Size>): boolean {
  const origins = originStreamNamesOf(config);
  // The size of an external origin is unknown.
  if (origins.length === 0 || origins.length < mirrorAndSourcesOf(config).length) return false;
  const fits = (limit: unknown, unit: keyof Size) => {
    const total = [config.name, ...origins].reduce((sum, name) => sum + (sizes.get(name)?.[unit] ?? Infinity), 0);
    return !(Number(limit) > 0) || 2 * total + growthAllowance[unit] <= Number(limit);
  };
  // A limit for each subject evicts only messages of a subject that is needed, whatever the retention is.
  return fits(config.max_msgs, 'messages') && fits(config.max_bytes, 'bytes');
}
