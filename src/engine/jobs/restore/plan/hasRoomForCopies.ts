import { mirrorAndSourcesOf, originStreamNamesOf, sortOriginsFirst } from '../../../config/names/origins';
import type { StreamConfig, StreamInfo } from '../../../model';
import { uploadsOf, type PlannedStream } from './restorePlan';

type Size = Record<'messages' | 'bytes', number>;
type Sizes = ReadonlyMap<string, Size>;

/** Allowance for the messages that publishers add to an origin during the upload of its follower. */
const growthAllowance: Size = { messages: 10_000, bytes: 10_000_000 };

/** Returns the size of each stream after the run, by name. A restored follower counts with everything that it can copy. */
export function listStreamSizes(existing: readonly StreamInfo[], planned: readonly PlannedStream[]): Sizes {
  const sizes = new Map<string, Size>(existing.map(({ config, state }) => [config.name, state]));
  // An existing stream may be skipped, so the larger size counts.
  for (const { config, summary } of planned.flatMap(({ upload }) => upload ?? [])) {
    const { messages = 0, bytes = 0 } = sizes.get(config.name) ?? {};
    sizes.set(config.name, { messages: Math.max(messages, summary.messages), bytes: Math.max(bytes, summary.bytes) });
  }
  for (const { config } of sortOriginsFirst(uploadsOf(planned), (upload) => upload.config)) {
    const streams = [config.name, ...originStreamNamesOf(config)];
    const sum = (unit: keyof Size) =>
      streams.reduce(
        (total, name) => total + (sizes.get(name)?.[unit] ?? Infinity),
        hasOnlyLocalOrigins(config) ? 0 : Infinity,
      );
    sizes.set(config.name, { messages: sum('messages'), bytes: sum('bytes') });
  }
  return sizes;
}

/** Returns whether the size limits of a follower are out of reach, even if it copies all messages of its origins. */
export function hasRoomForCopies(config: StreamConfig, sizes: Sizes): boolean {
  return hasOnlyLocalOrigins(config) && listReachableLimits(config, sizes).length === 0;
}

/** Returns the limits with which a follower would have room for its copies, even if its origins grow a little first. */
export function suggestLimits(config: StreamConfig, sizes: Sizes): Record<string, number> {
  if (!hasOnlyLocalOrigins(config))
    return Object.fromEntries(
      ['max_msgs', 'max_bytes', 'max_msgs_per_subject'].flatMap((field) =>
        Number(config[field]) > 0 ? [[field, -1]] : [],
      ),
    );
  const roundUp = (size: number) => {
    const unit = 10 ** Math.floor(Math.log10(size));
    return Math.ceil(size / unit) * unit;
  };
  return Object.fromEntries(
    listReachableLimits(config, sizes).map(([field, needed]) => [
      field,
      needed === Infinity ? -1 : roundUp(1.25 * needed),
    ]),
  );
}

/** The size of an external origin is unknown. */
function hasOnlyLocalOrigins(config: StreamConfig): boolean {
  return originStreamNamesOf(config).length === mirrorAndSourcesOf(config).length;
}

/**
 * Returns each limit that the copies may reach, with the lowest value that they do not. A limit for each subject evicts only
 * messages of a subject that is needed, whatever the retention is.
 */
function listReachableLimits(config: StreamConfig, sizes: Sizes): [field: string, needed: number][] {
  const estimate = (unit: keyof Size) => 2 * (sizes.get(config.name)?.[unit] ?? Infinity) + growthAllowance[unit];
  return Object.entries({ max_msgs: estimate('messages'), max_bytes: estimate('bytes') }).filter(
    ([field, needed]) => Number(config[field]) > 0 && Number(config[field]) < needed,
  );
}
