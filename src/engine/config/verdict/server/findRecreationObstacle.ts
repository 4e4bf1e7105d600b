import type { JsonObject } from '../../../model';
import { isServerVersionAtLeast } from '../../../util/serverVersion';

/**
 * Returns why a stream cannot be recreated from its own backup, as a clause that continues "because".
 *
 * @param configs The stream's current and desired configurations.
 */
export function findRecreationObstacle(configs: readonly JsonObject[], version: string): string | undefined {
  if (configs.some(({ mirror }) => mirror)) return 'a mirror cannot be paused';
  if (configs.some(({ sources }) => Array.isArray(sources) && sources.length > 0))
    return 'its sources cannot be paused';
  const usesMemory = configs.some(({ storage }) => storage === 'memory');
  return usesMemory && !isServerVersionAtLeast(version, 15)
    ? 'memory storage has no snapshots before nats-server 2.15'
    : undefined;
}
