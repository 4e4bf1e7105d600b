import { basename } from 'node:path';
import { entityKey } from '../../config/names/entityKey';
import { findEffectiveChanges, newestServerDefaults } from '../../config/verdict/formatToMatch';
import { BackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { isWithin } from '../../storage/address';
import { backupJsonName, isJsonFileName } from '../layout/layout';
import type { CollectedFiles, ConfigurationProblem, SourceConfiguration } from './configurationSource';
import { isStandaloneFile } from './deduplicateConfigurations';

/** Receives the absolute paths of a file that is omitted as an equal copy, and of its `.json` file. */
export type CopyListener = (copy: string, original: string) => void;

/**
 * Omits a file such as `orders.conf` if it is an equal copy of a `.json` file. If one of the two is invalid, the other is
 * omitted, so that a typo does not deploy an outdated file. `deduplicateConfigurations` handles valid files that differ.
 */
export function preferJsonFiles<Collected extends CollectedFiles & { sets?: string[] }>(
  collected: Collected,
  onCopy?: CopyListener,
): Collected {
  const { found, problems, sets = [] } = collected;
  if ([...found, ...problems].every(({ file }) => isJsonFileName(file))) return collected;
  const isUserJson = ({ file }: { file: string }) =>
    isJsonFileName(file) && basename(file) !== backupJsonName && !sets.some((set) => isWithin(file, set));
  const validJson = Map.groupBy(found.filter(isUserJson), entityKey);
  const invalidJson = new Set(problems.filter(isUserJson).flatMap((each) => keyOf(each) ?? []));
  const yields = (file: string, key = '', config: JsonObject | undefined) => {
    if (isJsonFileName(file)) return false;
    const original = validJson.get(key)?.find((json) => isEqualCopy(config, json));
    if (original) onCopy?.(file, original.file);
    return original !== undefined || invalidJson.has(key);
  };
  const outdated = new Set<SourceConfiguration>();
  const reported = problems
    .filter((each) => !yields(each.file, keyOf(each), each.uncommented ?? each.unassigned?.config))
    .map((problem) => {
      const others = isJsonFileName(problem.file) ? [] : (validJson.get(keyOf(problem) ?? '') ?? []);
      for (const other of others) outdated.add(other);
      return others[0] === undefined ? problem : withUnusedFile(problem, others[0]);
    });
  return {
    ...collected,
    found: found.filter((each) => !outdated.has(each) && !yields(each.file, entityKey(each), each.config)),
    problems: reported,
  };
}

/** Returns whether a configuration has the same effect as that of a file. Saved info has no copies, because any file wins over it. */
export function isEqualCopy(
  copy: JsonObject | undefined,
  { kind, form, config }: Pick<SourceConfiguration, 'kind' | 'form' | 'config'>,
): boolean {
  if (copy === undefined || !isStandaloneFile(form)) return false;
  const isUnchanged = (from: JsonObject, to: JsonObject) =>
    findEffectiveChanges(kind, from, to, newestServerDefaults).length === 0;
  return isUnchanged(config, copy) && isUnchanged(copy, config);
}

function keyOf({ defines }: ConfigurationProblem): string | undefined {
  return defines?.stream === undefined ? undefined : entityKey({ ...defines, stream: defines.stream });
}

function withUnusedFile(problem: ConfigurationProblem, { file, kind }: SourceConfiguration): ConfigurationProblem {
  const { error } = problem;
  const text = `${error.message} ${file} defines the same ${kind}, and is not used while this error remains.`;
  return { ...problem, error: new BackupError(error.code, text, { cause: error }) };
}
