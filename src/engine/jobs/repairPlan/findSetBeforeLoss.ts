import type { Catalog } from '../../catalog/catalog';
import { isDeleted } from '../../catalog/judgement/streamHistory';
import type { CatalogSet } from '../../catalog/restorePoint';
import { isStreamSelected } from '../../util/streamSelection';
import { planRepair } from './planRepair';
import { selectRepairPoint } from './selectRepairPoint';

/**
 * Returns the set to preselect instead of the newest one, if that lacks messages because it was taken after a loss. This
 * also holds after the repair, until the next backup. An old or accepted loss does not count.
 *
 * @param streams The streams that matter. Default: all.
 */
export async function findSetBeforeLoss(
  catalog: Catalog,
  streams?: readonly string[],
): Promise<CatalogSet | undefined> {
  const losses = new Map((await planRepair(catalog)).map(({ name, loss }) => [name, loss]));
  const setsAfterLoss = catalog.regularSets.filter(({ isAfterLoss }) => isAfterLoss);
  const candidates = new Set<CatalogSet>();
  for (const [name, history] of catalog.histories) {
    const loss = losses.get(name);
    if (loss?.isOld || isDeleted(history) || streams?.includes(name) === false) continue;
    const set = (loss === undefined ? history.latest : selectRepairPoint(history, true).base)?.set;
    if (set === undefined) continue;
    const isPassedOver = ({ started, scope, failures }: CatalogSet) =>
      started > set.started && scope.data && isStreamSelected(name, scope) && !failures.has(name);
    if (loss !== undefined || setsAfterLoss.some(isPassedOver)) candidates.add(set);
  }
  return catalog.regularSets.find((set) => candidates.has(set));
}
