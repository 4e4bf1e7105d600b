import type { Catalog } from '../../catalog/catalog';
import { selectPoint } from '../../catalog/queries/selectDefaultRestorePoints';
import type { NextStep } from '../../nextStep';
import { streamNameOf } from '../../util/bucketNames';
import type { EntryRestorePlan, MatchingEntries } from './bucketRequests';

/** Maximum number of entries that a step names. For more, it repeats the user's selection. */
const maxNamedEntries = 10;

/**
 * Returns the restore to try if a plan's backup may have been taken after the damage: it has only the deletion of a selected
 * entry, or it would change nothing. The step uses the last backup before the newest of those revisions, if there is one.
 */
export function suggestEarlierBackup(
  catalog: Catalog,
  { request, entries }: EntryRestorePlan,
  { selection, deleted }: MatchingEntries,
): NextStep[] {
  const stream = streamNameOf(request.bucket);
  const saved = entries.flatMap(({ backup }) => backup ?? []);
  const isUnchanged = entries.every(({ action }) => action === 'none');
  const suspects = [...saved.filter(({ state }) => isUnchanged || state !== 'present'), ...deleted];
  const changedAt = suspects.reduce((newest, { time }) => Math.max(newest, Date.parse(time)), 0);
  const history = catalog.histories.get(stream);
  // A revision can be newer than the start of the backup that has it.
  const used = history?.points.find(({ set }) => set.directory === request.source);
  const point = history && selectPoint(catalog, history, Math.min(changedAt, used?.time ?? Infinity));
  if (point === undefined) return [];
  const names = suspects.filter(({ time }) => Date.parse(time) > point.time).map(({ name }) => name);
  const keys = names.length > maxNamedEntries ? [...selection] : names;
  const goal = `try the last backup before the latest ${isUnchanged ? 'change' : 'deletion'}`;
  return [{ kind: 'restoreEntries', goal, stream, source: point.set.directory, keys }];
}
