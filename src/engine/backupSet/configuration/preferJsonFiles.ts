import { basename } from 'node:path';
import { entityKey } from '../../config/names/entityKey';
import { isWithin } from '../../storage/address';
import { backupJsonName, isJsonFileName } from '../layout/layout';
import type { CollectedFiles } from './configurationSource';

/**
 * Omits a file such as `orders.conf` if a `.json` file defines the same stream or consumer, because it is then a template or
 * an old copy. An invalid `.json` file counts too, so that a typo in it does not deploy the other file.
 */
export function preferJsonFiles<Collected extends CollectedFiles & { sets?: string[] }>(
  collected: Collected,
): Collected {
  const { found, problems, sets = [] } = collected;
  if ([...found, ...problems].every(({ file }) => isJsonFileName(file))) return collected;
  const keyOf = ({ stream, consumer }: { stream?: string; consumer?: string } = {}) =>
    stream && entityKey(consumer === undefined ? { stream } : { stream, consumer });
  const definitions = [...found, ...problems.map(({ file, defines }) => ({ file, ...defines }))];
  const isInBackup = (file: string) => basename(file) === backupJsonName || sets.some((set) => isWithin(file, set));
  const inJson = new Set(definitions.filter(({ file }) => isJsonFileName(file) && !isInBackup(file)).map(keyOf));
  const isUsed = (file: string, key: string | undefined) => isJsonFileName(file) || !key || !inJson.has(key);
  return {
    ...collected,
    found: found.filter((each) => isUsed(each.file, keyOf(each))),
    problems: problems.filter(({ file, defines }) => isUsed(file, keyOf(defines))),
  };
}
