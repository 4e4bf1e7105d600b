import { basename, dirname } from 'node:path';
import { locationOf } from '../../../backupSet/location/locationOf';
import type { ExtraSet } from '../../../catalog/queries/findLatestSet';
import { isCancelled, toPlainError, type PlainError } from '../../../errors';
import type { CopyBackupResult, ExtraSetCopy } from '../../../results/runResults';
import { isWithin, joinPath } from '../../../storage/address';
import type { OperationContext } from '../../run/operationContext';
import { copySet, type CopySetRequest } from './copySet';
import { copyStandaloneSet } from './copyStandaloneSet';

export interface CopySetsRequest extends CopySetRequest {
  /** Sets to copy after the source, newest first. */
  extraSets: readonly ExtraSet[];
  /** Whether to write standalone copies, as {@link copyStandaloneSet} does. */
  full: boolean;
}

/**
 * Copies a set, and then the extra sets. The failure of an extra set is part of the result, and does not stop the others.
 *
 * @throws BackupError as `copySet` or `copyStandaloneSet` for the source; `cancelled`
 */
export async function copySets(request: CopySetsRequest, ctx: OperationContext): Promise<CopyBackupResult> {
  const copy = request.full ? copyStandaloneSet : copySet;
  const result = await copy(request, ctx);
  const ancestors = [...(result.ancestors ?? [])];
  const extraSets: ExtraSetCopy[] = [];
  for (const { directory: source, ...purpose } of request.extraSets) {
    // This run has just copied and verified such a set for an increment.
    if (ancestors.some((each) => basename(each) === basename(source))) continue;
    try {
      const copied = await copy({ ...request, source, trustsExistingCopy: true }, ctx);
      ancestors.push(...(copied.ancestors ?? []));
      extraSets.push({ source, ...purpose, copy: copied });
    } catch (thrown) {
      if (isCancelled(thrown)) throw thrown;
      const error = toPlainError(thrown);
      const isInTarget = await hasArchivedCopy({ ...request, source }, dirname(result.directory), error);
      extraSets.push({ source, ...purpose, error, ...(isInTarget && { isInTarget }) });
    }
  }
  return extraSets.length === 0 ? result : { ...result, extraSets };
}

/** Returns whether a copy failed only because a lifecycle rule has archived a set that the target's context folder already has. */
async function hasArchivedCopy(
  { source, full }: CopySetsRequest,
  folder: string,
  { code, path }: PlainError,
): Promise<boolean> {
  if (code !== 'archived') return false;
  // A standalone copy can have another name, and reads no other set in the target.
  if (full) return path !== undefined && isWithin(path, folder);
  return await locationOf(folder).isTaken(joinPath(folder, basename(source)));
}
