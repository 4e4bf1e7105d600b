import { inspectSource } from '../../backupSet/read/inspectSource';
import type { Catalog } from '../../catalog/catalog';
import { ignoreUnreadable } from '../../catalog/logs/catalogFolder';
import { originStreamNamesOf } from '../../config/names/origins';
import type { StreamMismatch } from '../../results/recoveryResults';
import { neverAborted } from '../../util/async/abort';

/**
 * Returns the lost followers of the streams that are other streams, each with the mismatch of its origin. If such a
 * follower were restored first, it would copy the other stream.
 */
export async function findHeldFollowers(
  { histories }: Catalog,
  mismatches: ReadonlyMap<string, StreamMismatch>,
): Promise<Map<string, StreamMismatch>> {
  const held = new Map([...mismatches].filter(([, { kind }]) => kind === 'otherStream'));
  if (held.size === 0) return held;
  const lost = [...histories.values()].flatMap(({ resets }) => resets.at(-1)?.before ?? []);
  const links: { follower: string; origin: string }[] = [];
  for (const [directory, points] of Map.groupBy(lost, ({ set }) => set.directory)) {
    const names = new Set(points.map(({ stream }) => stream));
    const source = await inspectSource(directory, neverAborted).catch(ignoreUnreadable);
    for (const { name: follower, config } of source?.streams ?? [])
      if (config && names.has(follower))
        links.push(...originStreamNamesOf(config).map((origin) => ({ follower, origin })));
  }
  const linksByOrigin = Map.groupBy(links, ({ origin }) => origin);
  // The iteration also visits the added entries, and so the followers of followers.
  for (const [origin, mismatch] of held)
    for (const { follower } of linksByOrigin.get(origin) ?? []) held.set(follower, mismatch);
  return new Map([...held].filter(([name]) => !mismatches.has(name)));
}
