import type { Catalog } from '../../catalog/catalog';
import type { StreamHistory } from '../../catalog/judgement/streamHistory';
import { isDataRestorePoint, type RestorePoint } from '../../catalog/restorePoint';
import { originStreamNamesOf, sortOriginsFirst } from '../../config/names/origins';
import type { StreamConfig } from '../../model';
import type { FollowerRepair } from '../../results/recoveryResults';
import { throwIfAborted } from '../../util/async/abort';
import { openBackup } from '../source/openBackup';
import { hasStartedEmpty } from './findFreshStart';
import { planRepair } from './planRepair';
import { markUsedFollowers } from './usedFollowers';

/**
 * Finds the used followers among lost streams without a server. Reads the configurations of the fresh ones from their
 * latest backups. Omits those of an unreadable set, which a repair still finds on the server.
 *
 * @throws BackupError `cancelled`
 */
export async function readUsedFollowers(
  catalog: Catalog,
  lost: readonly string[],
  signal?: AbortSignal,
): Promise<FollowerRepair[]> {
  const points = lost.flatMap((name) => findFreshPoint(catalog.histories.get(name)) ?? []);
  const configs: StreamConfig[] = [];
  for (const [directory, group] of Map.groupBy(points, ({ set }) => set.directory)) {
    const names = new Set(group.map(({ stream }) => stream));
    const saved = await openBackup(directory)
      .inspect([...names], signal)
      .catch(() => undefined);
    throwIfAborted(signal, 'Reading the backups');
    for (const { name, config } of saved?.streams ?? []) if (config && names.has(name)) configs.push(config);
  }
  if (configs.length === 0) return [];
  const plan = await planRepair(catalog);
  const unused = new Set(plan.flatMap(({ name, actionIfNamed }) => (actionIfNamed === 'replaceEmpty' ? name : [])));
  const filled = new Set<string>();
  for (const config of sortOriginsFirst(configs, (each) => each)) {
    // A stream that its last backup found empty has filled up if an origin has been repaired since.
    const hasMessages = (origin: string) => (catalog.histories.get(origin)?.baseline?.messages ?? 0) > 0;
    if (originStreamNamesOf(config).some((origin) => filled.has(origin) || hasMessages(origin)))
      filled.add(config.name);
  }
  const used = configs.filter(({ name }) => !unused.has(name) || filled.has(name));
  return markUsedFollowers(plan, used, { catalog }).flatMap(({ name, backup, usedFollower }) =>
    backup && usedFollower ? { name, backup, usedFollower } : [],
  );
}

/** Returns the latest restore point of a stream if it was created again in its last loss, and still exists. */
function findFreshPoint(history: StreamHistory | undefined): RestorePoint | undefined {
  if (history === undefined || history.missingSince !== undefined) return undefined;
  const before = history.resets.at(-1)?.before;
  const latest = history.points.findLast(isDataRestorePoint);
  return before && latest && hasStartedEmpty(before.sample, latest.sample) ? latest : undefined;
}
