import { relative, sep } from 'node:path';
import { isWithin, joinPath, parentOf } from '../../storage/address';
import type { CollectedConfigurations } from '../configuration/configurationSource';
import { configFolder } from '../layout/layout';

/**
 * Leaves out the sets and exports of the backup locations in a folder, because an apply can write its safety backup next to the
 * files that it applies. Returns undefined if the folder has no files of its own, so that its backups are what the user chose.
 *
 * @param storedSets Paths of sets, each in the folder of a context in a location.
 */
export function selectOwnFiles(
  root: string,
  collected: CollectedConfigurations,
  storedSets: readonly string[],
): CollectedConfigurations | undefined {
  const locations = [...new Set(storedSets.map(locationOfSet))];
  const { sets = [] } = collected;
  const mayBeExport = (file: string) =>
    locations.some((location) => isWithin(file, location) && relative(location, file).split(sep)[1] === configFolder);
  const { found, problems, archives } = omitFiles(collected, (file) => mayBeExport(file) || isWithinAny(file, sets));
  if (found.length + problems.length + archives.length === 0) return undefined;
  const renamedSets = sets.filter((set) => locations.includes(locationOfSet(set)));
  // A `config` folder can be the user's if it is not next to a set, or if the root itself is the location.
  const contexts = new Set(storedSets.flatMap((set) => (locationOfSet(set) === root ? [] : parentOf(set))));
  const omitted = [...renamedSets, ...[...contexts].map((context) => joinPath(context, configFolder))];
  return {
    ...omitFiles(collected, (file) => isWithinAny(file, omitted)),
    sets: sets.filter((set) => !renamedSets.includes(set)),
  };
}

function locationOfSet(set: string): string {
  return parentOf(parentOf(set));
}

function isWithinAny(file: string, folders: readonly string[]): boolean {
  return folders.some((folder) => isWithin(file, folder));
}

function omitFiles(collected: CollectedConfigurations, isOmitted: (file: string) => boolean): CollectedConfigurations {
  return {
    ...collected,
    found: collected.found.filter(({ file }) => !isOmitted(file)),
    problems: collected.problems.filter(({ file }) => !isOmitted(file)),
    archives: collected.archives.filter(({ path }) => !isOmitted(path)),
  };
}
