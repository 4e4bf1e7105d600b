import type { StreamConfig } from '../../model';
import { stepsFieldOf, type NextStep } from '../../nextStep';
import type { AppliedChange, RecreatedStream, RestoreConfigurationResult } from '../../results/configurationResults';
import { countOf, joinNames } from '../../util/text/format';
import { toFindings, type Finding } from '../run/assessment';
import { listIrreversibleFields, preventsUndo } from './plan/irreversibleFields';
import type { PlannedConfiguration } from './plan/plan';
import { listRecoverySteps } from './plan/recoverySteps';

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

/** Returns the steps that bring back deleted messages, except for the merges that need an undo first. That undo offers them. */
export function listStepsBeforeUndo(result: RestoreConfigurationResult): { steps: NextStep[] }[] {
  const needsUndo = (step: NextStep) => step.kind === 'restore' && step.existing === 'merge' && canUndo(result);
  return result.applied.map(({ steps = [] }) => ({ steps: steps.filter((step) => !needsUndo(step)) }));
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
  const condition = ' after you have applied its previous configuration';
  const backup = savedIn ?? recreated.find(({ stream }) => stream === change.stream)?.savedIn;
  return {
    ...(irreversible.length > 0 && { irreversible }),
    ...(deleted && backup && { steps: listRecoverySteps(previous, current, backup, condition) }),
  };
}
