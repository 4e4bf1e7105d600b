import { traitsOf } from '../../../storage/address';
import { isInsideFolder } from '../../../util/paths';
import {
  createOperationLookup,
  findOperations,
  type FoundOperations,
  type UnfinishedOperation,
} from '../../journal/findOperations';

export type OperationFinder = (set: string) => Promise<UnfinishedOperation | undefined>;

/**
 * Returns a function that finds the unfinished operation that needs a set. It reads each record only once, and throws if
 * a record that may refer to the set is unreadable.
 *
 * @param localLocations Locations whose records are searched in addition to the set's own. A bucket holds no records, so the
 * operations of other machines are unknown.
 */
export function createOperationFinder(localLocations: readonly string[] = []): OperationFinder {
  const findForLocalSet = createOperationLookup();
  let found: Promise<FoundOperations[]> | undefined;
  return async (set) => {
    const own = traitsOf(set).isOnDisk ? await findForLocalSet(set) : undefined;
    if (own !== undefined) return own;
    found ??= Promise.all(localLocations.map(findOperations));
    const records = await found;
    const [problem] = records.flatMap(({ problems }) => problems);
    if (problem !== undefined) throw problem;
    return records
      .flatMap(({ operations }) => operations)
      .find(({ replacement }) => replacement !== undefined && isInsideFolder(set, replacement.source));
  };
}
