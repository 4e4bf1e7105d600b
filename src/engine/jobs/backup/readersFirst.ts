import { originsOf } from '../../config/names/feeds';
import type { StreamConfig } from '../../model';
import { mapYielding } from '../../util/eventLoopYielder';
import { eachInOrder } from '../run/eachInOrder';

/**
 * Calls `body` for every stream in order, but for an origin only after its mirrors and sourcing streams are done. This
 * keeps a reader's backup from being ahead of its origin's, which would make the reader skip new messages after a
 * restore. An origin that deletes consumed messages runs before its readers, because messages in transit would
 * otherwise be in neither backup. Errors are thrown after all calls have finished.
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

/** Maps each stream to the streams that must be backed up before it. */
async function streamsBefore(configs: readonly StreamConfig[]): Promise<Map<string, string[]>> {
  const byName = new Map(await mapYielding(configs, (config) => [config.name, config] as const));
  const before = new Map(await mapYielding(configs, ({ name }): [string, string[]] => [name, []]));
  await mapYielding(configs, (reader) => {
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
