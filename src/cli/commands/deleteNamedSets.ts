import { basename } from 'node:path';
import {
  assessSetDeletion,
  BackupError,
  contextFolderName,
  deleteSet,
  deleteSets,
  type OperationContext,
  type SetDeletionImpact,
} from '../../engine';
import { countOf, formatBytes, joinFirstNames, joinPath } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { findSafetyLocation } from '../locations';
import type { Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

/** Runs `prune --delete`. */
export async function deleteNamedSets(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, directory } = invocation;
  const { delete: names = [] } = flags;
  const ruleFlag = Object.keys(flags).find((flag) => flag.startsWith('keep-') || flag === 'rehash');
  if (ruleFlag !== undefined) throw usageError(`Use either --delete or --${ruleFlag}.`);
  if (invocation.selection !== undefined) throw usageError('--delete needs the backups of exactly one name.');
  if (names.some((name) => /[\\/]|^\./.test(name)))
    throw usageError('--delete needs the name of a set, as list prints it.');
  const folder = joinPath(directory, contextFolderName(await resolveBackupName(invocation)));
  const sets = [...new Set(names)].map((name) => joinPath(folder, name));
  const locations = [directory, findSafetyLocation(invocation)];
  const impacts = await assessSetDeletion(sets, locations);
  const lines = impacts.map((each) => {
    const streams = listLastCopies(each);
    const loss = streams.length === 0 ? '' : `  It has the last copy of ${joinFirstNames(streams, 5)}.`;
    return `delete  ${basename(each.directory)}  ${formatBytes(each.bytes)}${loss}`;
  });
  const count = countOf(sets.length, 'backup set');
  if (flags['dry-run'])
    return {
      status: 'ok',
      details: lines,
      summary: `Would delete ${count}. Nothing was changed.`,
      result: { sets: [] },
    };
  const destroyed = [...new Set(impacts.flatMap(listLastCopies))];
  await approvePlan(invocation, { lines, question: `Permanently delete ${count}?`, destroyed }, ctx.signal);
  const result = await deleteSets(sets, locations, {
    remove: (set) => deleteSet(set).then(() => 'deleted'),
    createUnconfirmedError: (set) => new BackupError('internal', `The deletion of ${set} needs no confirmation.`),
  });
  const details = result.sets.flatMap(({ error }) => error?.message ?? []);
  const summary = `Deleted ${sets.length - details.length} of ${count}.`;
  return {
    status: details.length === 0 ? 'ok' : details.length < sets.length ? 'incomplete' : 'failed',
    details,
    summary,
    result,
  };
}

function listLastCopies({ lastOf, beforeResetOf, beforeKeyChangeOf }: SetDeletionImpact): string[] {
  return [...new Set([...lastOf, ...beforeResetOf, ...beforeKeyChangeOf])];
}
