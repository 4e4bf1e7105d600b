import { originsOf } from '../../config/names/feeds';
import type { StreamConfig } from '../../model';
import { eachInOrder } from '../run/eachInOrder';

/**
 * Calls `body` for every stream, in their order, and for an origin only when its mirrors and sourcing streams are
 * done. So the backup of no reader is ahead of that of its origin: after a restore it would miss what the origin gets up to
 * there. An origin that deletes what was read goes before its readers, else what is on its way would be in neither. A failure is
 * thrown when all have ended.
 */
export async function readersFirst<T>(
  streams: readonly T[],
  configOf: (stream: T) => StreamConfig,
  body: (stream: T) => Promise<void>,
): Promise<void> {
  const before = streamsBefore(streams.map(configOf));
  const nameOf = (stream: T) => configOf(stream).name;
  await eachInOrder(streams, nameOf, (stream) => before.get(nameOf(stream)) ?? [], body);
}

/** For each stream those that have to be done before it. */
function streamsBefore(configs: readonly StreamConfig[]): Map<string, string[]> {
  const byName = new Map(configs.map((config) => [config.name, config]));
  const before = new Map(configs.map(({ name }): [string, string[]] => [name, []]));
  for (const reader of configs) {
    for (const name of originsOf(reader)) {
      const origin = byName.get(name);
      if (origin === undefined) continue;
      const keepsAll = (origin.retention ?? 'limits') === 'limits';
      if (keepsAll) before.get(name)?.push(reader.name);
      else before.get(reader.name)?.push(name);
    }
  }
  return before;
}
