import { setTimeout as delay } from 'node:timers/promises';
import { hasExited, listClosedStreams, listFinishingSteps, type RunStep } from '../../../engine';
import type { Services } from '../../createServices';
import type { RestoreNote } from '../../services/runs/runningRestores';
import { joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions, type NotificationAction } from '../../ui/notify';

type RestoreServices = Pick<Services, 'runningRestores' | 'connections' | 'operations' | 'notifier'>;

/** Maximum number of seconds to wait for the previous extension host, which cancels its restore before it exits. */
const maxExitSeconds = 15;

const maxNames = 3;

/** Shows one notification for each restore that a reload has interrupted. Connects only to their contexts. */
export async function reportInterruptedRestores(services: RestoreServices): Promise<void> {
  await Promise.all(services.runningRestores.interrupted.map((note) => report(services, note)));
}

async function report(
  { runningRestores, connections, operations, notifier }: RestoreServices,
  note: RestoreNote,
): Promise<void> {
  const { context } = note;
  for (let second = 0; second < maxExitSeconds && !hasExited(note.owner); second += 1)
    await delay(1000, undefined, { ref: false });
  const listing = await connections.useAutomatically(context, (api) => api.listStreams()).catch(() => undefined);
  if (!runningRestores.has(note)) return;
  if (listing !== undefined) operations.recordListing(context, listing);
  const steps = listing === undefined ? note.steps : listFinishingSteps(note, listing);
  const closed = [...(listing ? listClosedStreams(listing).keys() : [])].filter((name) => name in note.lastSequences);
  // Closed streams are reported at every start.
  if (closed.length === 0) await runningRestores.forget(note);
  if (steps.length === 0) return;
  const text =
    closed.length === 0
      ? t('The restore into {0} was interrupted, and some of its streams may be missing.', context)
      : t(
          'The restore into {0} was interrupted. Publishers of {1} are rejected until you finish it.',
          context,
          joinFirstStreams(closed.sort(), maxNames),
        );
  notifier.prompt(text, ...createContinueActions(t('Finish Restore…'), context, steps));
}

/** Returns the button that opens one review with the backups and options of an interrupted run. */
export function createContinueActions(title: string, context: string, steps: RunStep[]): NotificationAction[] {
  const restores = steps.filter(({ kind }) => kind === 'restore');
  return [
    ...(restores.length === 0 ? [] : [createCommandAction(title, 'restoreStream', { context, runSteps: restores })]),
    ...createStepActions([{ steps: steps.filter(({ kind }) => kind === 'repair') }], context),
  ];
}
