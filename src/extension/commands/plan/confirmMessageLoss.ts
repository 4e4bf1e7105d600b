import {
  interestMoveWarning,
  isSent,
  listLosingStreams,
  listMovedStreams,
  listRecreatedStreams,
  listUnsavableStreams,
  type ConfigurationPlan,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { runPromptSteps, type Step } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { countOf, formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import { sumLossesByStream, type StreamLoss } from '../../ui/texts/sumLossesByStream';

/** Maximum number of streams listed in the dialog. The plan document shows all of them. */
const maxListedStreams = 10;

/**
 * Offers a backup of the streams that can lose messages in a plan, and has the user type their names or their number.
 * Recreated streams are confirmed in the same way. Returns undefined if the user cancels.
 *
 * @param source Display name of the plan's source.
 * @param warning A warning about the whole plan, which the dialog repeats.
 */
export async function confirmMessageLoss(
  plan: ConfigurationPlan,
  source: string,
  warning?: string,
): Promise<{ confirmed: string[]; backsUpFirst: boolean } | undefined> {
  const updates = plan.items.map(({ change }) => change).filter(({ action }) => action === 'update');
  const streamsAtRisk = sumLossesByStream(updates);
  const losing = listLosingStreams(plan);
  const confirmed = [...losing, ...listRecreatedStreams(plan)];
  if (confirmed.length === 0) return { confirmed, backsUpFirst: false };
  // A recreated stream always gets a safety backup.
  const unprotected = streamsAtRisk.filter(({ stream }) => losing.includes(stream));
  const backsUpFirst = losing.length > 0 && (await offerBackup(plan, source, unprotected, warning));
  if (backsUpFirst === undefined) return undefined;
  const steps = buildConfirmationSteps(confirmed, streamsAtRisk, listMovedStreams(plan));
  const lossTitle =
    unprotected.length > 0
      ? t('Changes that delete messages in {0}', plan.context)
      : t('Move interest streams in {0}', plan.context);
  const title = losing.length > 0 ? lossTitle : t('Recreate streams in {0}', plan.context);
  return (await runPromptSteps(title, () => steps)) ? { confirmed, backsUpFirst } : undefined;
}

async function offerBackup(
  plan: ConfigurationPlan,
  source: string,
  streamsAtRisk: readonly StreamLoss[],
  warning: string | undefined,
): Promise<boolean | undefined> {
  const deletes = streamsAtRisk.length > 0;
  const backUp = deletes ? t('Back Up First') : t('Back Up and Move Anyway…');
  const proceed = deletes ? t('Delete Messages…') : t('Move Anyway…');
  const listedStreams = streamsAtRisk.slice(0, maxListedStreams);
  const lines = listedStreams.map((loss) =>
    escapeInvisible(`${loss.stream}: ${describeLoss(loss)}. ${formatLossReasons(loss)}`),
  );
  const others = streamsAtRisk.slice(maxListedStreams);
  if (others.length > 0)
    lines.push(t('… and {0}: {1}', countOf(others.length, 'more stream'), describeLoss(sumLosses(others))));
  const moves = plan.items.filter((item) => isSent(item) && item.change.unsafeMove).map(({ change }) => change.stream);
  if (moves.length > 0)
    lines.push(escapeInvisible(`${formatFirstNames(moves, maxListedStreams)}: ${interestMoveWarning}`));
  const question = deletes
    ? t('Applying this plan will delete messages in {0}.', plan.context)
    : t('Applying this plan can lose messages in {0}.', plan.context);
  const unsavable = listUnsavableStreams(plan);
  const detail = [
    ...(warning === undefined ? [] : [escapeInvisible(warning), '']),
    t('From {0}:', source),
    lines.join('\n'),
    ...(deletes ? ['', t('Without a backup, the deleted messages cannot be brought back.')] : []),
    ...(unsavable.length === 0
      ? []
      : [t('This server cannot back up memory streams: {0}.', escapeInvisible(formatFirstNames(unsavable, 3)))]),
  ].join('\n');
  const answer = await showModal(
    'warning',
    question,
    detail,
    ...(unsavable.length < listLosingStreams(plan).length ? [backUp] : []),
    proceed,
  );
  return answer === undefined ? undefined : answer === backUp;
}

/** Builds the steps in which the user types the confirmation. */
function buildConfirmationSteps(streams: string[], streamsAtRisk: readonly StreamLoss[], moved: string[]): Step[] {
  const losses = new Map(streamsAtRisk.map((loss) => [loss.stream, describeLoss(loss)]));
  const formatPrompt = (stream: string) => {
    const name = escapeInvisible(stream);
    const loss = losses.get(stream);
    if (loss !== undefined) return t('{0} will lose {1}. Type the name of the stream to confirm.', name, loss);
    return moved.includes(stream)
      ? t('{0} can lose messages when it moves. Type the name of the stream to confirm.', name)
      : t('{0} will reject publishers while it is recreated. Type the name of the stream to confirm.', name);
  };
  const others = streams.length - losses.size - moved.length;
  const totals = [
    ...(losses.size > 0
      ? [t('{0} will lose {1}.', countOf(losses.size, 'stream'), describeLoss(sumLosses(streamsAtRisk)))]
      : []),
    ...(moved.length > 0 ? [t('Moving {0} can lose messages.', countOf(moved.length, 'stream'))] : []),
    ...(others > 0 ? [t('{0} will be recreated with all messages.', countOf(others, 'stream'))] : []),
  ];
  return createTypedConfirmationSteps(streams, formatPrompt, totals.join(' '));
}

function sumLosses(losses: readonly StreamLoss[]): Pick<StreamLoss, 'messages' | 'exact'> {
  const messages = losses.reduce((sum, loss) => sum + loss.messages, 0);
  return { messages, exact: losses.every(({ exact }) => exact) };
}

/**
 * Formats the first three reasons why a stream loses messages and counts the rest. A stream can have a reason for each
 * of a thousand consumers, which would not fit in a dialog. The plan document shows all reasons.
 */
function formatLossReasons({ reasons }: StreamLoss): string {
  const overflowNote = reasons.length > 3 ? [t('and {0}', countOf(reasons.length - 3, 'more change'))] : [];
  return [...reasons.slice(0, 3), ...overflowNote].join('; ');
}

function describeLoss({ messages, exact }: Pick<StreamLoss, 'messages' | 'exact'>): string {
  const count = countOf(messages, 'message');
  return exact ? count : t('up to {0}', count);
}
