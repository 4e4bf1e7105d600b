import { basename, dirname } from 'node:path';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { nameOfContextFolder } from '../../ui/texts/describeAccount';

/** The entries of one location that belong to one context. */
export interface ContextGroup {
  context: string;
  /** The folder that contains all entries: usually the context's folder, and otherwise the location. */
  folder: string;
  backups: ListedBackup[];
}

/**
 * Groups the entries of a location by context, sorted by name. Entries keep their order.
 *
 * @returns The groups, and the entries that have no known context, such as backups from the NATS CLI.
 */
export function groupByContext(
  location: string,
  listed: readonly ListedBackup[],
): { groups: ContextGroup[]; ungrouped: ListedBackup[] } {
  const contextsWithSets = new Set(listed.flatMap((each) => (each.kind === 'set' ? each.summary.context : [])));
  const contextOf = (backup: ListedBackup, folder: string) => {
    if (backup.path === location) return undefined;
    if (backup.kind === 'set') return backup.summary.context;
    if (!canBeInContextFolder(backup)) return undefined;
    const name = nameOfContextFolder(folder);
    return dirname(folder) === location || contextsWithSets.has(name) ? name : undefined;
  };
  const groups = new Map<string, ContextGroup>();
  const ungrouped: ListedBackup[] = [];
  for (const backup of listed) {
    const folder = dirname(backup.isOverwrittenValues ? dirname(backup.path) : backup.path);
    const context = contextOf(backup, folder);
    if (context === undefined) {
      ungrouped.push(backup);
      continue;
    }
    const group = groups.get(context) ?? { context, folder, backups: [] };
    if (group.folder !== folder) group.folder = location;
    group.backups.push(backup);
    groups.set(context, group);
  }
  return { groups: [...groups.values()].sort((a, b) => a.context.localeCompare(b.context)), ungrouped };
}

/** Returns whether an entry without a readable manifest is of a kind that this product writes for a context. */
function canBeInContextFolder({ kind, path, isOverwrittenValues }: ListedBackup): boolean {
  if (kind === 'configurationFolder') return basename(path) === 'config';
  return kind === 'partial' || kind === 'undoFolder' || kind === 'damaged' || isOverwrittenValues === true;
}
