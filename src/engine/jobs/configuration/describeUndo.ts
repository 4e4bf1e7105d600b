import type { StreamConfig } from '../../model';
import { createSafetyMergeStep, stepsFieldOf, type NextStep } from '../../nextStep';
import type { AppliedChange, RecreatedStream, RestoreConfigurationResult } from '../../results/configurationResults';
import { bucketOf } from '../../util/bucketNames';
import { countOf, joinNames } from '../../util/text/format';
import { findMergeObstacle } from '../repairPlan/findMergeObstacle';
import { toFindings, type Finding } from '../run/assessment';
import { listIrreversibleFields, preventsUndo } from './plan/irreversibleFields';
import type { PlannedConfiguration } from './plan/plan';

/** States how to undo the updates, and whether that includes the messages that they have deleted. */
export function describeUndo(result: RestoreConfigurationResult): Finding[] {
  const { applied, failed, saved, recreated = [] } = result;
  if (saved === undefined) return [];
  const losing = applied.filter(({ deleted }) => deleted);
  const losses = [...Map.groupBy(losing, ({ stream }) => stream)].map(([stream, items]) =>
    describeLoss(stream, items, (recreated.find((each) => each.stream === stream) ?? items[0])?.savedIn),
  );
  const permanent = applied.flatMap(({ stream, irreversible }) =>
    irreversible ? `The change of ${joinNames(irreversible)} in stream ${stream} cannot be undone.` : [],
  );
  const updates = permanent.length > 0 ? 'the other updates' : 'the updates';
  const goal = losses.length > 0 ? 'return to the previous configuration' : `undo ${updates}`;
  const steps: NextStep[] = canUndo(result)
    ? [{ kind: 'undoPlan', source: saved, recreates: recreated.length > 0, goal }]
    : [];
  // An update that has timed out may have been stored.
  const isUseful = steps.length > 0 || failed.some(({ action }) => action === 'update');
  return [
    ...toFindings('note', permanent),
    ...toFindings('note', isUseful ? [`The previous configuration is in ${saved}`] : [], {
      steps,
      ...(steps.length > 0 && { brief: '' }),
    }),
    ...losses,
  ];
}

/** States how many messages the updates of one stream have deleted, and where they are saved. */
function describeLoss(stream: string, items: readonly AppliedChange[], savedIn: string | undefined): Finding {
  const count = formatDeletedCount(items);
  const deletion = items.every(({ deleted }) => deleted?.exact)
    ? `Deleted ${count} from ${stream}`
    : `The change deletes up to ${count} from ${stream}`;
  // A notification shows only the first sentence.
  if (savedIn === undefined)
    return { severity: 'warning', text: `${deletion} without a safety backup. Only an earlier backup can have them.` };
  const unsaved = Math.max(...items.map((each) => each.unsaved ?? 0));
  const saved =
    unsaved === 0
      ? 'They were'
      : `Except for ${countOf(unsaved, 'message')} that arrived after its safety backup, they were`;
  const text = `${deletion}. ${saved} saved in ${savedIn}`;
  return { severity: unsaved === 0 ? 'note' : 'warning', text, ...stepsFieldOf(items) };
}

/** Warns that the undo of an apply does not return the messages that the apply has deleted, with the steps that do. */
export function describeUnreturnedMessages({ applied }: RestoreConfigurationResult): Finding[] {
  const losing = applied.filter(({ deleted }) => deleted);
  return [...Map.groupBy(losing, ({ stream }) => stream)].map(([stream, items]) => {
    const count = `${items.every(({ deleted }) => deleted?.exact) ? '' : 'up to '}${formatDeletedCount(items)}`;
    const remedy = items.some(({ steps }) => steps)
      ? 'After the undo, restore the deleted messages from the safety backup.'
      : 'No safety backup was taken.';
    const text = `The undone change deleted ${count} from ${stream}, which an undo does not bring back. ${remedy}`;
    return { severity: 'warning', text, ...stepsFieldOf(items) };
  });
}

function formatDeletedCount(items: readonly AppliedChange[]): string {
  return countOf(
    items.reduce((sum, { deleted }) => sum + (deleted?.messages ?? 0), 0),
    'message',
  );
}

/** Returns whether applying the saved configurations would undo any update. */
export function canUndo({ plan, applied, failed, saved }: RestoreConfigurationResult): boolean {
  const isReversible = ({ action, stream, irreversible }: AppliedChange) => {
    if (irreversible === undefined) return action === 'update';
    const changes = plan.find((each) => each.kind === 'stream' && each.stream === stream)?.changes ?? [];
    return (
      !preventsUndo(irreversible) &&
      changes.some(({ field, verdict }) => verdict !== 'ignored' && !irreversible.includes(field))
    );
  };
  return saved !== undefined && (applied.some(isReversible) || failed.some(({ isPartlyApplied }) => isPartlyApplied));
}

/** Returns the fields of an applied change that {@link describeUndo} needs. */
export function buildUndoFields(
  { change, live, liveStream, wanted }: PlannedConfiguration,
  { deleted, savedIn }: AppliedChange,
  recreated: readonly RecreatedStream[],
): Pick<AppliedChange, 'irreversible' | 'steps'> {
  if (live === undefined) return {};
  const previous = liveStream ?? (live as StreamConfig);
  const current = liveStream ?? (wanted as StreamConfig);
  const irreversible = listIrreversibleFields(previous, current, recreated.length > 0);
  const backup = savedIn ?? recreated.find(({ stream }) => stream === change.stream)?.savedIn;
  return {
    ...(irreversible.length > 0 && { irreversible }),
    ...(deleted && backup && { steps: listRecoverySteps(previous, current, backup) }),
  };
}

/** Returns the steps that bring back the messages which an update has deleted. */
function listRecoverySteps(previous: StreamConfig, current: StreamConfig, source: string): NextStep[] {
  const { name, max_msgs_per_subject: history } = previous;
  const goal = `bring back the messages of ${name} after you have applied its previous configuration`;
  const merge = { ...createSafetyMergeStep(name, source), goal };
  const copy = createStaticCopyStep(previous, source);
  if (findMergeObstacle(previous) !== undefined || current.sealed === true) return [copy];
  if (bucketOf(name)?.kind !== 'kv' || history === 1) return [merge];
  // A bucket's merge returns missing keys, but no earlier revisions.
  if (current['max_msgs_per_subject'] !== history) return [copy];
  return [
    { ...merge, goal: `bring back the missing keys of ${name} after you have applied its previous configuration` },
    copy,
  ];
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
