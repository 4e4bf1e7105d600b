import type { ConfigurationPlan } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { runPromptSteps, type Step } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import { sumLossesByStream, type StreamLoss } from '../../ui/texts/sumLossesByStream';
import type { BackupPrompts } from '../backup/backupPrompts';

/** Maximum number of streams listed in the dialog. The plan document shows all of them. */
const maxListedStreams = 10;

/**
 * Asks the user to confirm a change that deletes messages, by typing the names of the affected streams or their number.
 */
export class MessageLossPrompts {
  constructor(private readonly backups: BackupPrompts) {}

  /**
   * Asks the user to confirm the message deletions in a plan.
   *
   * @param source Display name of the plan's source.
   * @param warning A warning about the whole plan, which the dialog repeats.
   * @returns The confirmed streams, an empty array if no messages are at risk, or undefined if the user cancels.
   */
  async confirm(plan: ConfigurationPlan, source: string, warning?: string): Promise<string[] | undefined> {
    const updates = plan.items.map(({ change }) => change).filter(({ action }) => action === 'update');
    const streamsAtRisk = sumLossesByStream(updates);
    if (streamsAtRisk.length === 0) return [];
    if (!(await this.confirmLossOrBackUp(plan.context, source, streamsAtRisk, warning))) return undefined;
    const steps = buildConfirmationSteps(streamsAtRisk);
    return (await runPromptSteps(t('Changes that delete messages in {0}', plan.context), () => steps))
      ? streamsAtRisk.map(({ stream }) => stream)
      : undefined;
  }

  private async confirmLossOrBackUp(
    context: string,
    source: string,
    streamsAtRisk: readonly StreamLoss[],
    warning: string | undefined,
  ): Promise<boolean> {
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
      t('Undo restores the configuration, but not the deleted messages.'),
    ].join('\n');
    const answer = await showModal('warning', question, detail, backUp, proceed);
    if (answer === proceed) return true;
    if (answer !== backUp) return false;
    const streams = streamsAtRisk.map(({ stream }) => stream);
    const result = await this.backups.backUp({ context, streams, data: true });
    return (
      result?.streams.every(
        ({ outcome, verified, compared, notRestorable, error }) =>
          outcome === 'backedUp' && verified && compared !== 'notCompared' && (notRestorable ?? error) === undefined,
      ) === true
    );
  }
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
  return exact ? count : t('about {0}', count);
}
