import { basename, dirname } from 'node:path';
import { locationOf } from '../../../backupSet/location/locationOf';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { AncestorFinder } from '../../../backupSet/read/ancestorFinder';
import type { ExtraSet } from '../../../catalog/queries/findLatestSet';
import { isCancelled, toPlainError, type PlainError } from '../../../errors';
import type { CopyBackupResult, ExtraSetCopy } from '../../../results/runResults';
import { isWithin, joinPath } from '../../../storage/address';
import { toFileProblem } from '../../../storage/storedFiles';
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
    try {
      const copied = await copy({ ...request, source, trustsExistingCopy: true }, ctx);
      // A set that this run has copied for an increment is reported again only if its own increments needed more.
      if (!ancestors.includes(copied.directory) || copied.ancestors !== undefined)
        extraSets.push({ source, ...purpose, copy: copied });
      ancestors.push(...(copied.ancestors ?? []));
    } catch (thrown) {
      if (isCancelled(thrown)) throw thrown;
      const error = toPlainError(thrown);
      const isInTarget = await hasArchivedCopy({ ...request, source }, purpose, dirname(result.directory), error);
      extraSets.push({ source, ...purpose, error, ...(isInTarget && { isInTarget }) });
    }
  }
  return extraSets.length === 0 ? result : { ...result, extraSets };
}

/** Returns whether a copy failed only because a lifecycle rule has archived a set that the target's context folder already has. */
async function hasArchivedCopy(
  { source, full }: CopySetsRequest,
  { streams }: Pick<ExtraSet, 'streams'>,
  folder: string,
  { code, path }: PlainError,
): Promise<boolean> {
  if (code !== 'archived') return false;
  // A standalone copy can have another name, and reads no other set in the target.
  if (full) return path !== undefined && isWithin(path, folder);
  const copy = joinPath(folder, basename(source));
  if (!(await locationOf(folder).isTaken(copy))) return false;
  // A set that was copied for the increments of other streams can lack the ancestors of these.
  try {
    const finder = AncestorFinder.around(copy);
    for (const entry of (await readManifest(copy)).streams)
      if (streams.includes(entry.name)) await finder.findAncestors(entry);
    return true;
  } catch (error) {
    return toFileProblem(error).code === 'archived';
  }
}
