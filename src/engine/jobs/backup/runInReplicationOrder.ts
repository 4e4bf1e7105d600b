import { originStreamNamesOf } from '../../config/names/origins';
import type { StreamConfig } from '../../model';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { runInDependencyOrder } from '../run/runInDependencyOrder';

/**
 * Calls `body` for every stream in order, but for an origin only after its mirrors and sourcing streams are done. If
 * the backup of a mirror or sourcing stream were ahead of its origin's backup, that stream would skip new messages
 * after a restore. An origin that deletes consumed messages runs first instead, because messages in transit would
 * otherwise be in neither backup. Errors are thrown after all calls have finished.
 */
export async function runInReplicationOrder<T>(
  streams: readonly T[],
  configOf: (stream: T) => StreamConfig,
  body: (stream: T) => Promise<void>,
): Promise<void> {
  const prerequisites = await buildPrerequisiteMap(streams.map(configOf));
  const nameOf = (stream: T) => configOf(stream).name;
  await runInDependencyOrder(streams, nameOf, (stream) => prerequisites.get(nameOf(stream)) ?? [], body);
}

/** Maps each stream to the streams that must be backed up before it. */
async function buildPrerequisiteMap(configs: readonly StreamConfig[]): Promise<Map<string, string[]>> {
  const byName = new Map(await mapYielding(configs, (config) => [config.name, config] as const));
  const prerequisites = new Map(await mapYielding(configs, ({ name }): [string, string[]] => [name, []]));
  await mapYielding(configs, (copyingStream) => {
    for (const name of originStreamNamesOf(copyingStream)) {
      const origin = byName.get(name);
      if (origin === undefined) continue;
      const hasLimitsRetention = (origin.retention ?? 'limits') === 'limits';
      if (hasLimitsRetention) prerequisites.get(name)?.push(copyingStream.name);
      else prerequisites.get(copyingStream.name)?.push(name);
    }
  });
  return prerequisites;
}
