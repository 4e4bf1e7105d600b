import { relative } from 'node:path';
import type { KnownSource, PlanSource } from '../../engine';
import { andMore, describeTime } from './format';
import { t } from './l10n';

/** Of a list in a sentence; the rest is counted. */
const mostNames = 3;

/** The sources of a plan; where there are several, with what is taken from each set. */
export function describeSources(sources: readonly PlanSource[], shorten: (path: string) => string): string {
  const names = sources.map((source) => {
    const name = describeSource(source, shorten);
    const { set, streams } = source;
    return sources.length === 1 || set === undefined || streams === undefined
      ? name
      : `${name} (${firstOf(streams, ', ')})`;
  });
  return firstOf(names, '; ');
}

function firstOf(names: readonly string[], between: string): string {
  const more = names.length - mostNames;
  const first = names.slice(0, mostNames).join(between);
  return andMore(first, more);
}

/**
 * `the backup of prod of 2026-11-23 12:00:00`, its folder if that was renamed, and what in it; anything else by its path.
 *
 * @param shorten makes a path of the disk short, as it is known in the workspace
 */
export function describeSource({ path, set }: KnownSource, shorten: (path: string) => string): string {
  if (set === undefined) return shorten(path);
  const part = relative(set.path, path);
  const folder = set.renamed === undefined ? '' : ` ${t('(folder {0})', set.renamed)}`;
  const name = t('the backup of {0} of {1}', set.context, describeTime(Date.parse(set.started))) + folder;
  return part === '' ? name : `${name}, ${part}`;
}
