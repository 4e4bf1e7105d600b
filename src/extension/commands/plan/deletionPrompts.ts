import { visible, type ConfigurationPlan } from '../../../engine';
import { askSteps, type Step } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { lossByStream, type StreamLoss } from '../../ui/lossByStream';
import { typedNames } from '../../ui/questions/typedName';
import type { BackupPrompts } from '../backup/backupPrompts';

/** Streams that a dialog has room for; the plan beside it shows each. */
const mostListed = 10;

/** What a person is asked before a change that deletes messages: the names of its streams, or their number, typed. */
export class DeletionPrompts {
  constructor(private readonly backups: BackupPrompts) {}

  /**
   * @param source what people call the plan's source
   * @returns the streams that were confirmed; none where nothing is at stake; undefined where the person gave up
   */
  async confirm(plan: ConfigurationPlan, source: string): Promise<string[] | undefined> {
    const updates = plan.items.map(({ change }) => change).filter(({ action }) => action === 'update');
    const atStake = lossByStream(updates);
    if (atStake.length === 0) return [];
    if (!(await this.warn(plan.context, source, atStake))) return undefined;
    const steps = confirmationsOf(atStake);
    return (await askSteps(t('Changes that delete messages in {0}', plan.context), () => steps))
      ? atStake.map(({ stream }) => stream)
      : undefined;
  }

  private async warn(context: string, source: string, atStake: readonly StreamLoss[]): Promise<boolean> {
    const backUp = t('Back Up First');
    const goOn = t('Delete Messages…');
    const listed = atStake.slice(0, mostListed);
    const lines = listed.map((loss) => visible(`${loss.stream}: ${describe(loss)}. ${reasonsOf(loss)}`));
    const others = atStake.slice(mostListed);
    if (others.length > 0)
      lines.push(t('… and {0}: {1}', countOf(others.length, 'more stream'), describe(sumOf(others))));
    const question = t('Applying this deletes messages in {0}.', context);
    const detail = [
      t('From {0}:', source),
      lines.join('\n'),
      '',
      t('Undo brings the configuration back, not the messages.'),
    ].join('\n');
    const answer = await showModal('warning', question, detail, backUp, goOn);
    if (answer === goOn) return true;
    if (answer !== backUp) return false;
    const streams = atStake.map(({ stream }) => stream);
    const result = await this.backups.backUp({ context, streams, data: true });
    return (
      result?.streams.every(
        ({ outcome, verified, compared, notRestorable, error }) =>
          outcome === 'backedUp' && verified && compared !== 'notCompared' && (notRestorable ?? error) === undefined,
      ) === true
    );
  }
}

/** What is to be typed. */
function confirmationsOf(atStake: readonly StreamLoss[]): Step[] {
  const losses = new Map(atStake.map((loss) => [loss.stream, describe(loss)]));
  const promptOf = (stream: string) =>
    t('{0} loses {1}. Type the name of the stream to confirm.', visible(stream), losses.get(stream) ?? '');
  const all = t('{0} lose {1}.', countOf(atStake.length, 'stream'), describe(sumOf(atStake)));
  return typedNames([...losses.keys()], promptOf, all);
}

function sumOf(losses: readonly StreamLoss[]): Pick<StreamLoss, 'messages' | 'exact'> {
  const messages = losses.reduce((sum, loss) => sum + loss.messages, 0);
  return { messages, exact: losses.every(({ exact }) => exact) };
}

/** A dialog has no room for those of a thousand consumers; the plan beside it shows each. */
function reasonsOf({ reasons }: StreamLoss): string {
  const more = reasons.length > 3 ? [t('and {0}', countOf(reasons.length - 3, 'more change'))] : [];
  return [...reasons.slice(0, 3), ...more].join('; ');
}

function describe({ messages, exact }: Pick<StreamLoss, 'messages' | 'exact'>): string {
  const count = countOf(messages, 'message');
  return exact ? count : t('about {0}', count);
}
