import type { ConfigurationPlan } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { askSteps, type Step } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { lossByStream, type StreamLoss } from '../../ui/lossByStream';
import { typedNameSteps } from '../../ui/questions/typedName';
import type { BackupPrompts } from '../backup/backupPrompts';

/** Maximum number of streams listed in the dialog. The plan document shows all of them. */
const maxListedStreams = 10;

/**
 * Asks the user to confirm a change that deletes messages, by typing the names of the affected streams or their number.
 */
export class DeletionPrompts {
  constructor(private readonly backups: BackupPrompts) {}

  /**
   * Asks the user to confirm the message deletions in a plan.
   *
   * @param source Display name of the plan's source.
   * @returns The confirmed streams, an empty array if no messages are at risk, or undefined if the user cancels.
   */
  async confirm(plan: ConfigurationPlan, source: string): Promise<string[] | undefined> {
    const updates = plan.items.map(({ change }) => change).filter(({ action }) => action === 'update');
    const streamsAtRisk = lossByStream(updates);
    if (streamsAtRisk.length === 0) return [];
    if (!(await this.warn(plan.context, source, streamsAtRisk))) return undefined;
    const steps = confirmationSteps(streamsAtRisk);
    return (await askSteps(t('Changes that delete messages in {0}', plan.context), () => steps))
      ? streamsAtRisk.map(({ stream }) => stream)
      : undefined;
  }

  private async warn(context: string, source: string, streamsAtRisk: readonly StreamLoss[]): Promise<boolean> {
    const backUp = t('Back Up First');
    const proceed = t('Delete Messages…');
    const listed = streamsAtRisk.slice(0, maxListedStreams);
    const lines = listed.map((loss) => escapeInvisible(`${loss.stream}: ${describeLoss(loss)}. ${reasonsOf(loss)}`));
    const others = streamsAtRisk.slice(maxListedStreams);
    if (others.length > 0)
      lines.push(t('… and {0}: {1}', countOf(others.length, 'more stream'), describeLoss(sumOf(others))));
    const question = t('Applying this plan will delete messages in {0}.', context);
    const detail = [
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
function confirmationSteps(streamsAtRisk: readonly StreamLoss[]): Step[] {
  const losses = new Map(streamsAtRisk.map((loss) => [loss.stream, describeLoss(loss)]));
  const promptOf = (stream: string) =>
    t('{0} will lose {1}. Type the name of the stream to confirm.', escapeInvisible(stream), losses.get(stream) ?? '');
  const all = t('{0} will lose {1}.', countOf(streamsAtRisk.length, 'stream'), describeLoss(sumOf(streamsAtRisk)));
  return typedNameSteps([...losses.keys()], promptOf, all);
}

function sumOf(losses: readonly StreamLoss[]): Pick<StreamLoss, 'messages' | 'exact'> {
  const messages = losses.reduce((sum, loss) => sum + loss.messages, 0);
  return { messages, exact: losses.every(({ exact }) => exact) };
}

/**
 * Lists the first three reasons, because a dialog cannot fit those of a thousand consumers. The plan document shows all
 * of them.
 */
function reasonsOf({ reasons }: StreamLoss): string {
  const more = reasons.length > 3 ? [t('and {0}', countOf(reasons.length - 3, 'more change'))] : [];
  return [...reasons.slice(0, 3), ...more].join('; ');
}

function describeLoss({ messages, exact }: Pick<StreamLoss, 'messages' | 'exact'>): string {
  const count = countOf(messages, 'message');
  return exact ? count : t('about {0}', count);
}
