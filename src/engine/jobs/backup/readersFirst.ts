import { originsOf } from '../../config/names/feeds';
import type { StreamConfig } from '../../model';
import { inTurns } from '../../util/turns';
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
  const before = await streamsBefore(streams.map(configOf));
  const nameOf = (stream: T) => configOf(stream).name;
  await eachInOrder(streams, nameOf, (stream) => before.get(nameOf(stream)) ?? [], body);
}

/** For each stream those that have to be done before it. */
async function streamsBefore(configs: readonly StreamConfig[]): Promise<Map<string, string[]>> {
  const byName = new Map(await inTurns(configs, (config) => [config.name, config] as const));
  const before = new Map(await inTurns(configs, ({ name }): [string, string[]] => [name, []]));
  await inTurns(configs, (reader) => {
    for (const name of originsOf(reader)) {
      const origin = byName.get(name);
      if (origin === undefined) continue;
      const keepsAll = (origin.retention ?? 'limits') === 'limits';
      if (keepsAll) before.get(name)?.push(reader.name);
      else before.get(reader.name)?.push(name);
    }
  });
  return before;
}
