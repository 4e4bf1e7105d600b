import type { ConfigurationPlan } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { runPromptSteps, type Step } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import { sumLossesByStream, type StreamLoss } from '../../ui/texts/sumLossesByStream';

/** Maximum number of streams listed in the dialog. The plan document shows all of them. */
const maxListedStreams = 10;

/**
 * Offers a backup of the streams from which a plan deletes messages, and has the user type their names or their number.
 * Returns undefined if the user cancels.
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
  if (streamsAtRisk.length === 0) return { confirmed: [], backsUpFirst: false };
  const backsUpFirst = await offerBackup(plan.context, source, streamsAtRisk, warning);
  if (backsUpFirst === undefined) return undefined;
  const steps = buildConfirmationSteps(streamsAtRisk);
  return (await runPromptSteps(t('Changes that delete messages in {0}', plan.context), () => steps))
    ? { confirmed: streamsAtRisk.map(({ stream }) => stream), backsUpFirst }
    : undefined;
}

async function offerBackup(
  context: string,
  source: string,
  streamsAtRisk: readonly StreamLoss[],
  warning: string | undefined,
): Promise<boolean | undefined> {
  const backUp = t('Back Up First');
  const proceed = t('Delete Messages…');
  const listedStreams = streamsAtRisk.slice(0, maxListedStreams);
  const lines = listedStreams.map((loss) =>
    escapeInvisible(`${loss.stream}: ${describeLoss(loss)}. ${formatLossReasons(loss)}`),
  );
  const others = streamsAtRisk.slice(maxListedStreams);
  if (others.length > 0)
    lines.push(t('… and {0}: {1}', countOf(others.length, 'more stream'), describeLoss(sumLosses(others))));
  const question = t('Applying this plan will delete messages in {0}.', context);
  const detail = [
    ...(warning === undefined ? [] : [escapeInvisible(warning), '']),
    t('From {0}:', source),
    lines.join('\n'),
    '',
    t('Without a backup, the deleted messages cannot be brought back.'),
  ].join('\n');
  const answer = await showModal('warning', question, detail, backUp, proceed);
  return answer === undefined ? undefined : answer === backUp;
}

/** Builds the steps in which the user types the confirmation. */
function buildConfirmationSteps(streamsAtRisk: readonly StreamLoss[]): Step[] {
  const losses = new Map(streamsAtRisk.map((loss) => [loss.stream, describeLoss(loss)]));
  const formatPrompt = (stream: string) =>
    t('{0} will lose {1}. Type the name of the stream to confirm.', escapeInvisible(stream), losses.get(stream) ?? '');
  const totalLossText = t(
    '{0} will lose {1}.',
    countOf(streamsAtRisk.length, 'stream'),
    describeLoss(sumLosses(streamsAtRisk)),
  );
  return createTypedConfirmationSteps([...losses.keys()], formatPrompt, totalLossText);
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
