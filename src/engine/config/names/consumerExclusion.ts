import { BackupError } from '../../errors';
import { describeInvalidName, findPatternProblem } from '../../util/existingName';
import { matchesPattern } from '../../util/streamSelection';
import { optionName } from '../../util/userTerms';
import type { EntityName } from './entityKey';

/** The consumers that an application manages. They are not exported, compared or applied, but remain in live listings. */
export interface ConsumerExclusion {
  /** Consumer names, in which `*` matches any text. They apply to every stream. Default: none. */
  excludeConsumers?: readonly string[] | undefined;
}

/** Returns whether an item is an excluded consumer. A stream is never excluded. */
export function isExcludedConsumer(
  { consumer }: Partial<EntityName>,
  { excludeConsumers = [] }: ConsumerExclusion,
): boolean {
  return consumer !== undefined && excludeConsumers.some((pattern) => matchesPattern(consumer, pattern));
}

/** Returns whether a file's only problem is the unknown stream of an excluded consumer, which no command needs. */
export function isExcludedProblem(
  { unassigned, defines = {} }: { unassigned?: object; defines?: Partial<EntityName> },
  exclusion: ConsumerExclusion,
): boolean {
  return unassigned !== undefined && isExcludedConsumer(defines, exclusion);
}

/** @throws BackupError `invalidOption` if a pattern can match no consumer name. */
export function checkConsumerExclusion({ excludeConsumers = [] }: ConsumerExclusion): void {
  const option = 'excludeConsumers';
  for (const pattern of excludeConsumers) {
    const problem = describeInvalidName('consumer', pattern, findPatternProblem);
    if (problem !== undefined)
      throw new BackupError('invalidOption', `The option ${optionName(option)} ${problem}.`, { option });
  }
}
