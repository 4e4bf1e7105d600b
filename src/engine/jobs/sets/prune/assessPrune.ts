import { basename } from 'node:path';
import type { PruneBackupsResult, PrunedSet } from '../../../results/runResults';
import { commonAncestor, isWithin, parentOf, traitsOf } from '../../../storage/address';
import { countOf, formatBytes } from '../../../util/text/format';
import { createAssessment, type Assessment, type Finding } from '../../run/assessment';

/**
 * Assesses a prune, with one finding for each set that it deleted, failed to delete or held back.
 *
 * @param approved Directories of the sets that the user approved for deletion. The prune plans again before it deletes,
 * so it can keep one of them.
 */
export function assessPrune({ sets }: PruneBackupsResult, approved: ReadonlySet<string> = new Set()): Assessment {
  // A set that the user declined to delete permanently is no failure.
  const attempted = sets.filter(
    ({ outcome, error }) => outcome !== undefined && error?.code !== 'confirmationRequired',
  );
  const findings = attempted.map(({ directory, error, lastBackupOf, reducedTo, why }): Finding => {
    if (error !== undefined) return { severity: 'error', text: error.message };
    if (reducedTo !== undefined) return { severity: 'note', text: `Reduced ${directory} to ${basename(reducedTo)}.` };
    return { severity: 'note', text: `Deleted ${directory}.${lastBackupOf === undefined ? '' : ` ${why}`}` };
  });
  const skipped = sets.filter(({ directory, outcome }) => approved.has(directory) && outcome === undefined);
  for (const { directory, why, isHeldBack } of sets)
    if (isHeldBack)
      findings.push({ severity: approved.has(directory) ? 'warning' : 'note', text: `Kept ${directory}. ${why}` });
  const failedCount = attempted.filter(({ outcome }) => outcome === 'failed').length;
  const failure = failedCount === 0 ? '' : `Could not delete ${countOf(failedCount, 'backup set')}. `;
  const reducedCount = attempted.filter(({ outcome, reducedTo }) => outcome !== 'failed' && reducedTo).length;
  const summary = `${failure}Deleted ${attempted.length - failedCount - reducedCount}${formatReduced(reducedCount, 'reduced')} of ${countOf(sets.length, 'backup set')}.`;
  if (skipped.some(({ action }) => action !== 'keep'))
    return createAssessment('cancelled', `The prune was canceled. ${summary}`, findings);
  for (const { directory, why, isHeldBack } of skipped)
    if (!isHeldBack)
      findings.push({ severity: 'warning', text: `Kept ${directory} after checking the newer backups. ${why}` });
  return createAssessment(failedCount === 0 ? 'ok' : 'incomplete', summary, findings);
}

function formatReduced(count: number, verb: string): string {
  return count === 0 ? '' : ` and ${verb} ${count}`;
}

/** Returns the folder of each set, relative to the one that contains them all. It distinguishes a set from its copy. */
export function listSubfolders(sets: readonly Pick<PrunedSet, 'directory'>[]): string[] {
  const folders = sets.map(({ directory }) => parentOf(directory));
  const root = commonAncestor(folders);
  return folders.map((folder) => (isWithin(folder, root) ? folder.slice(root.length).replace(/^[\\/]/, '') : folder));
}

/** Returns one line for each set of a prune's plan. */
export function describePrunePlan(sets: readonly PrunedSet[]): string[] {
  const subfolders = listSubfolders(sets);
  const rows = sets.map(({ action, directory, bytes, condition, why }, index) => {
    const name = [subfolders[index], basename(directory)].filter(Boolean).join('/');
    return {
      action: { keep: 'keep  ', remove: 'delete', reduce: 'reduce' }[action],
      name: condition === 'damaged' || condition === 'incomplete' ? `${name} (${condition})` : name,
      size: formatBytes(bytes),
      why,
    };
  });
  const width = rows.reduce((max, { name }) => Math.max(max, name.length), 0);
  return rows.map(({ action, name, size, why }) => `${action}  ${name.padEnd(width)}  ${size.padStart(9)}  ${why}`);
}

/**
 * Returns the number and size of the sets that a plan deletes: `2 of 5 backup sets (3 MiB)`. Omits the size for a bucket,
 * where versioning and Object Lock keep deleted objects, so that it is not taken for freed space.
 */
export function describePruneExtent(sets: readonly PrunedSet[]): string {
  const removed = sets.filter(({ action }) => action === 'remove');
  const size = formatBytes(removed.reduce((sum, { bytes }) => sum + bytes, 0));
  const count = `${removed.length} of ${countOf(sets.length, 'backup set')}`;
  const hasSize = removed.length > 0 && removed.every(({ directory }) => traitsOf(directory).isOnDisk);
  return `${count}${hasSize ? ` (${size})` : ''}${formatReduced(sets.filter(({ action }) => action === 'reduce').length, 'reduce')}`;
}
