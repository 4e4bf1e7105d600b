import type { SourceStream } from '../../../backupSet/read/source';
import { originStreamNamesOf } from '../../../config/names/origins';
import { findEntityNameProblem } from '../../../config/names/entityName';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { streamNameOf } from '../../../util/bucketNames';
import { optionName } from '../../../util/userTerms';
import { findBucketRename, findStoredBucket } from '../rewrite/renameBucket';
import type { RestoreRequest } from './restorePlan';

/** New stream names, keyed by the name in the backup. */
export type StreamRenames = ReadonlyMap<string, string>;

/**
 * Resolves the `renameTo` option to a map of new names.
 *
 * @throws BackupError `invalidOption` if a new name is invalid or duplicated, or applies to a stream that is not
 * restored.
 */
export function resolveNewNames(
  { renameTo, existing }: Pick<RestoreRequest, 'renameTo' | 'existing'>,
  chosen: readonly SourceStream[],
): StreamRenames {
  if (renameTo === undefined) return new Map();
  if (existing === 'update') throw invalidRenameError('cannot be used together with "existing": "update"');
  const names = new Map(typeof renameTo === 'string' ? renameSingleStream(renameTo, chosen) : Object.entries(renameTo));
  for (const [from, to] of names) {
    const problem = findEntityNameProblem(to);
    if (problem !== undefined)
      throw invalidRenameError(
        `renames stream ${from} to ${JSON.stringify(to)}, which is not a valid stream name because it ${problem}`,
      );
    if (!chosen.some(({ name }) => name === from))
      throw invalidRenameError(`refers to stream ${from}, which is not being restored`);
  }
  const finalNames = chosen.map(({ name }) => names.get(name) ?? name);
  const duplicate = finalNames.find((name, index) => finalNames.indexOf(name) !== index);
  if (duplicate !== undefined) throw invalidRenameError(`results in two streams named ${duplicate}`);
  return names;
}

function renameSingleStream(to: string, chosen: readonly SourceStream[]): [string, string][] {
  const [only, ...others] = chosen;
  if (only !== undefined && others.length === 0) return [[only.name, to]];
  throw invalidRenameError(
    `specifies one name for ${chosen.length} streams. Use an object that maps each stream to its new name`,
  );
}

function invalidRenameError(what: string): BackupError {
  return new BackupError('invalidOption', `The option ${optionName('renameTo')} ${what}.`, { option: 'renameTo' });
}

/**
 * Returns warnings about the effects of renaming streams.
 *
 * @param before The configuration in the backup.
 * @param isBucketRewritten Whether the messages get the subjects of the bucket's new name.
 */
export function buildRenameWarnings(
  before: StreamConfig,
  config: StreamConfig,
  names: StreamRenames,
  isBucketRewritten = false,
): string[] {
  return [
    ...(names.has(before.name) && !isBucketRewritten ? describeUnusableBucket(before, config) : []),
    ...describeRenamedOrigins(config, names),
  ];
}

/** Returns a warning for each renamed origin, because a mirror or sourcing stream keeps reading the old name. */
function describeRenamedOrigins(config: StreamConfig, names: StreamRenames): string[] {
  return [...new Set(originStreamNamesOf(config))].flatMap((origin) => {
    const newName = names.get(origin) ?? origin;
    // A copy that is configured to mirror the original stream is meant to read the old name.
    if (newName === origin || newName === config.name) return [];
    const field = config.mirror === undefined ? 'sources' : 'mirror';
    return [
      `${origin} is restored as ${newName}, but ${config.name} still reads ${origin}. To read ${newName} instead, restore ` +
        `${config.name} separately with a different "${field}" in its configuration.`,
    ];
  });
}

function describeUnusableBucket(before: StreamConfig, config: StreamConfig): string[] {
  const bucket = findStoredBucket(before);
  if (bucket === undefined || streamNameOf(bucket) === config.name) return [];
  const what = bucket.kind === 'kv' ? 'keys' : 'objects';
  const advice =
    config.mirror !== undefined
      ? 'To get a usable bucket, remove "mirror" from its configuration.'
      : findBucketRename(before, config) === undefined
        ? `To get a usable bucket, choose a name such as ${streamNameOf({ ...bucket, name: `${bucket.name}_restored` })}.`
        : `To get a usable bucket, set the option ${optionName('renameBuckets')}.`;
  return [
    `The messages keep the subjects of bucket ${bucket.name}, so clients will find no ${what} in the renamed bucket. ${advice}`,
  ];
}
