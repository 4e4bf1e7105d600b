import { mirrorAndSourcesOf, originStreamNamesOf } from '../../../config/names/origins';
import type { StreamConfig, StreamInfo } from '../../../model';
import type { PreparedStream } from './prepareUpload';
import type { PlannedUpload } from './restorePlan';

type Size = Record<'messages' | 'bytes', number>;

/** Allowance for the messages that publishers add to an origin during the upload of its follower. */
const growthAllowance: Size = { messages: 10_000, bytes: 10_000_000 };

/**
 * Marks the followers whose size limits are out of reach, even if they copy all messages of their origins.
 *
 * @param earlier The uploads that other plans of the same run restore.
 */
export function withRoomForCopies(
  streams: readonly PreparedStream[],
  existing: readonly StreamInfo[],
  earlier: readonly PlannedUpload[],
): PreparedStream[] {
  const uploads = [...earlier, ...streams.flatMap((each) => ('upload' in each ? each.upload : []))];
  const sizes = new Map<string, Size>(existing.map(({ config, state }) => [config.name, state]));
  // An existing stream may be skipped, so the larger size counts.
  for (const { config, summary } of uploads) {
    const { messages = 0, bytes = 0 } = sizes.get(config.name) ?? {};
    sizes.set(config.name, { messages: Math.max(messages, summary.messages), bytes: Math.max(bytes, summary.bytes) });
  }
  return streams.map((each) =>
    'upload' in each && hasRoomForCopies(each.upload.config, sizes)
      ? { ...each, upload: { ...each.upload, hasRoomForCopies: true } }
      : each,
  );
}

/** @param sizes The sizes of the follower and of the streams that it can copy, by name. */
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
