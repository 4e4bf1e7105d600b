import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { hasExited, listClosedStreams, listFinishingSteps, type RunStep } from '../../../engine';
import { traitsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { RestoreNote } from '../../services/runs/runningRestores';
import { joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createContinueActions } from '../restore/createContinueActions';

type RestoreServices = Pick<Services, 'runningRestores' | 'contexts' | 'connections' | 'operations' | 'notifier'>;

/** Maximum number of seconds to wait for the previous extension host, which cancels its restore before it exits. */
const maxExitSeconds = 15;

const maxNames = 3;

/**
 * Shows one notification for each restore that a reload has interrupted. Connects only to their contexts.
 *
 * @param onUnreported Called with the context of a restore whose closed streams no such notification names.
 */
export async function reportInterruptedRestores(
  services: RestoreServices,
  onUnreported: (context: string) => void,
): Promise<void> {
  const reportOne = async (note: RestoreNote) => {
    if (!(await report(services, note))) onUnreported(note.context);
  };
  await Promise.all(services.runningRestores.interrupted.map(reportOne));
}

/** Returns whether the notification names closed streams. */
async function report(
  { runningRestores, contexts, connections, operations, notifier }: RestoreServices,
  note: RestoreNote,
): Promise<boolean> {
  const { context, lastSequences } = note;
  for (let second = 0; second < maxExitSeconds && !hasExited(note.owner); second += 1)
    await delay(1000, undefined, { ref: false });
  const check = async () => {
    const found = (await contexts.canAutoConnect(context))
      ? await connections.useAutomatically(context, (api) => api.listStreams()).catch(() => undefined)
      : undefined;
    if (found !== undefined) operations.recordListing(context, found);
    await operations.reload();
    return found;
  };
  let listing = await check();
  // A remote extension host can outlive its window, and then continues the restore.
  while (!hasExited(note.owner) && operations.isInProgress(context)) {
    await delay(5000, undefined, { ref: false });
    listing = await check();
  }
  if (!runningRestores.has(note)) return false;
  // _Finish_ offers the existing streams of a run that has left records.
  const hasRecords = [...operations.interrupted, ...operations.running].some((each) => each.context === context);
  const steps = [
    ...(listing === undefined ? note.steps : listFinishingSteps(note, listing)),
    ...(hasRecords ? [] : note.existingSteps),
  ].filter(hasSource);
  const closed = [...(listing ? listClosedStreams(listing).keys() : [])].filter((name) =>
    Object.hasOwn(lastSequences, name),
  );
  // Closed streams are reported at every start.
  if (closed.length === 0 || steps.length === 0) await runningRestores.forget(note);
  if (steps.length === 0) return false;
  const opening = hasExited(note.owner)
    ? t('The restore into {0} was interrupted.', context)
    : t('The restore into {0} was interrupted, or is still running for an earlier window.', context);
  const effect =
    closed.length > 0
      ? t('Publishers of {0} are rejected until you finish it.', joinFirstStreams(closed.sort(), maxNames))
      : listing === undefined
        ? t('Some of its streams may be unfinished, and may reject publishers.')
        : t('Some of its streams may not have been restored.');
  notifier.prompt(`${opening} ${effect}`, ...createContinueActions(t('Finish Restore…'), context, steps));
  return closed.length > 0;
}

/** The backup of a copy between contexts is temporary. */
function hasSource(step: RunStep): boolean {
  const source = step.kind === 'restore' ? step.source : undefined;
  return source !== undefined && (!traitsOf(source).isOnDisk || existsSync(source));
}
