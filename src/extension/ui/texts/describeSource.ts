import { relative } from 'node:path';
import type { IdentifiedSource, PlanSource } from '../../../engine';
import { formatBytes, traitsOf } from '../../../engine/helpers';
import { appendOmittedCount, describeTime } from '../format';
import { t } from '../l10n';

/** Maximum number of names listed in a sentence. The rest are counted. */
const maxNames = 3;

/** Describes the sources of a plan. If there are several, each set is followed by the streams taken from it. */
export function describeSources(sources: readonly PlanSource[], shorten: (path: string) => string): string {
  const names = sources.map((source) => {
    const name = describeSource(source, shorten);
    const { set, streams } = source;
    return sources.length === 1 || set === undefined || streams === undefined
      ? name
      : `${name} (${joinFirstNames(streams, ', ')})`;
  });
  return joinFirstNames(names, '; ');
}

function joinFirstNames(names: readonly string[], separator: string): string {
  const omittedCount = names.length - maxNames;
  const listedNames = names.slice(0, maxNames).join(separator);
  return appendOmittedCount(listedNames, omittedCount);
}

/**
 * Describes a source. A set is shown as `the backup of prod taken at 2026-11-23 12:00:00`, followed by its folder name if it
 * was renamed and by the path within the set. Any other source is shown by its path.
 *
 * @param shorten Converts an absolute path to a workspace-relative path.
 */
export function describeSource({ path, set }: IdentifiedSource, shorten: (path: string) => string): string {
  if (set === undefined) return shorten(path);
  const pathInSet = relative(set.path, path);
  const folder = set.renamed === undefined ? '' : ` ${t('(folder {0})', set.renamed)}`;
  const name = t('the backup of {0} taken at {1}', set.context, describeTime(Date.parse(set.started))) + folder;
  return pathInSet === '' ? name : `${name}, ${pathInSet}`;
}

/**
 * Formats the space that a backup's files use: `1.2 MiB on disk` or `1.2 MiB in the bucket`. A size without such a label
 * is always the size of the messages.
 */
export function describeStoredSize(path: string, bytes: number): string {
  return traitsOf(path).isOnDisk ? t('{0} on disk', formatBytes(bytes)) : t('{0} in the bucket', formatBytes(bytes));
}
