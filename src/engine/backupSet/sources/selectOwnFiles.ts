import { relative, sep } from 'node:path';
import { isWithin, parentOf } from '../../storage/address';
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
  const { found, problems, archives } = omitFiles(collected, sets, locations);
  if (found.length + problems.length + archives.length === 0) return undefined;
  const renamedSets = sets.filter((set) => locations.includes(locationOfSet(set)));
  // If the root itself is a location, its `config` folders can be the user's.
  const locationsBelow = locations.filter((location) => location !== root);
  return {
    ...omitFiles(collected, renamedSets, locationsBelow),
    sets: sets.filter((set) => !renamedSets.includes(set)),
  };
}

function locationOfSet(set: string): string {
  return parentOf(parentOf(set));
}

/** Omits the files of these sets, and those in the `config` folder of each context in these locations. */
function omitFiles(
  collected: CollectedConfigurations,
  sets: readonly string[],
  locations: readonly string[],
): CollectedConfigurations {
  const isKept = (file: string) =>
    !sets.some((set) => isWithin(file, set)) &&
    !locations.some((location) => isWithin(file, location) && relative(location, file).split(sep)[1] === configFolder);
  return {
    ...collected,
    found: collected.found.filter(({ file }) => isKept(file)),
    problems: collected.problems.filter(({ file }) => isKept(file)),
    archives: collected.archives.filter(({ path }) => isKept(path)),
  };
}
