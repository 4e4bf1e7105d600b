import type { StreamConfig } from '../../model';

/**
 * Returns why a stream's configuration rules out a merge, as a clause that continues "because", or undefined if it does
 * not. The plan of a merge can find further reasons in the messages.
 */
export function findMergeObstacle(config: StreamConfig): string | undefined {
  const { mirror, sources = [], sealed } = config;
  if (mirror !== undefined) return 'it is a mirror, and must hold the same messages as its origin';
  if (sources.length > 0) return 'it has sources, which cannot be paused';
  if (sealed === true) return 'it is sealed, and must not change';
  if (config['allow_msg_counter'] === true)
    return 'it has counters, whose newer totals would not include the older ones';
  return undefined;
}
