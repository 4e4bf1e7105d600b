import type { StreamConfig } from '../../../model';
import { createSafetyMergeStep, type NextStep } from '../../../nextStep';
import { bucketOf } from '../../../util/bucketNames';
import { findMergeObstacle } from '../../repairPlan/findMergeObstacle';

/**
 * Returns the steps that bring back the messages which an update has deleted.
 *
 * @param condition Text that ends the goal of a merge.
 */
export function listRecoverySteps(
  previous: StreamConfig,
  current: StreamConfig,
  source: string,
  condition = '',
): NextStep[] {
  const { name, max_msgs_per_subject: history } = previous;
  const goal = `bring back the messages of ${name}${condition}`;
  const merge = { ...createSafetyMergeStep(name, source), goal };
  const copy = createStaticCopyStep(previous, source);
  if (findMergeObstacle(previous) !== undefined || current.sealed === true) return [copy];
  if (bucketOf(name)?.kind !== 'kv' || history === 1) return [merge];
  // A bucket's merge returns missing keys, but no earlier revisions.
  if (current['max_msgs_per_subject'] !== history) return [copy];
  return [{ ...merge, goal: `bring back the missing keys of ${name}${condition}` }, copy];
}

/** Returns the step that restores a copy which neither follows an origin nor takes the subjects of its original. */
export function createStaticCopyStep(previous: StreamConfig, source: string): NextStep {
  const { name } = previous;
  const renameTo = `${name}_restored`;
  const inputs = ['mirror', 'mirror_direct', 'sources', 'subject_transform'].filter((field) => previous[field]);
  const config = {
    ...Object.fromEntries(inputs.map((field) => [field, null])),
    // A renamed bucket gets the subjects of its new name.
    ...(bucketOf(name) === undefined && { subjects: [renameTo] }),
  };
  return {
    kind: 'restore',
    source,
    streams: [name],
    renameTo,
    ...(Object.keys(config).length > 0 && { config: JSON.stringify(config) }),
    goal: `get the deleted messages of ${name} in a copy under a new name`,
  };
}
