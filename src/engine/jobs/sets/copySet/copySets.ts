import { basename } from 'node:path';
import type { ExtraSet } from '../../../catalog/queries/findLatestSet';
import { isCancelled, toPlainError } from '../../../errors';
import type { CopyBackupResult, ExtraSetCopy } from '../../../results/runResults';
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
    } catch (error) {
      if (isCancelled(error)) throw error;
      extraSets.push({ source, ...purpose, error: toPlainError(error) });
    }
  }
  return extraSets.length === 0 ? result : { ...result, extraSets };
}
