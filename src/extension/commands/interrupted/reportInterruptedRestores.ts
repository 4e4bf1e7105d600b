import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import {
  hasExited,
  isBackupError,
  listClosedStreams,
  listRemainingSteps,
  restoredNamesOf,
  type RunStep,
  type StreamListing,
} from '../../../engine';
import { traitsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { listNotedStreams, type RestoreNote, type RunningRestores } from '../../services/runs/runningRestores';
import { joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type NotificationAction } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';

type RestoreServices = Pick<
  Services,
  'runningRestores' | 'contexts' | 'connections' | 'access' | 'operations' | 'notifier'
>;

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
async function report(services: RestoreServices, note: RestoreNote): Promise<boolean> {
  const { runningRestores, contexts, connections, operations, notifier } = services;
  const { context } = note;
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
  const hasContext = await contexts.list().then(
    ({ entries }) => entries.some(({ name }) => name === context),
    () => true,
  );
  const current = runningRestores.findRemainder(note);
  if (current === undefined || !runningRestores.has(note)) return false;
  // _Finish_ offers the existing streams of a run that has left records.
  const hasRecords = [...operations.interrupted, ...operations.running].some((each) => each.context === context);
  const omitted = [
    ...current.steps.filter((step) => !hasSource(step)),
    ...current.existingSteps.filter((step) => hasRecords || !hasSource(step)),
  ];
  await runningRestores.removeStreams(context, omitted.flatMap(restoredNamesOf));
  const closed = await updateNote(runningRestores, note, listing);
  if (!hasContext) await runningRestores.forget(note);
  if (runningRestores.findRemainder(note) === undefined) return false;
  const opening = hasExited(note.owner)
    ? t('The restore into {0} was interrupted.', context)
    : t('The restore into {0} was interrupted, or is still running for an earlier window.', context);
  const effect =
    closed.length > 0
      ? t('Publishers of {0} are rejected until you finish it.', joinFirstStreams(closed.sort(), maxNames))
      : listing === undefined
        ? t('Some of its streams may be unfinished, and may reject publishers.')
        : t('Some of its streams may not have been restored.');
  const finish: NotificationAction = {
    title: t('Finish Restore…'),
    run: () => openReview(services, note).catch((error: unknown) => notifier.error(finish.title, error, finish)),
  };
  const dismiss = { title: t('Dismiss'), run: () => runningRestores.forget(note) };
  const isDismissible = closed.length === 0 && runningRestores.has(note);
  notifier.prompt(`${opening} ${effect}`, finish, ...(isDismissible ? [dismiss] : []));
  return closed.length > 0;
}

/**
 * Removes the streams that need no step from a note.
 *
 * @param listing Undefined if the context could not be checked.
 * @returns The closed streams.
 */
async function updateNote(
  runningRestores: RunningRestores,
  original: RestoreNote,
  listing: StreamListing | undefined,
): Promise<string[]> {
  const finished = await runningRestores.readFinished(original);
  const note = runningRestores.findRemainder(original);
  if (note === undefined) return [];
  const { steps } = listRemainingSteps(note, listing, false);
  const remaining = new Set(steps.flatMap(restoredNamesOf).filter((name) => !finished.has(name)));
  const done = listNotedStreams(note).filter((name) => !remaining.has(name));
  await runningRestores.removeStreams(note.context, done);
  if (listing === undefined) return [];
  return [...listClosedStreams(listing).keys()].filter(
    (name) => remaining.has(name) && Object.hasOwn(note.lastSequences, name),
  );
}

/** Checks the streams again, because a notification can stay open for hours. Then opens the review of the remaining ones. */
async function openReview(services: RestoreServices, original: RestoreNote): Promise<void> {
  const { runningRestores, contexts, access, notifier } = services;
  const { context, owner } = original;
  const listing = await withWaitingIndicator(
    t('Reading the streams of {0}', context),
    access.readStreamListing(context),
  ).catch(ignoreDenial);
  await updateNote(runningRestores, original, listing);
  const note = runningRestores.findRemainder(original);
  if (note === undefined)
    return notifier.info(t('The interrupted restore into {0} has no remaining streams.', context));
  const canPreselect = hasExited(owner) && (await contexts.canAutoConnect(context));
  const { steps, unverified } = listRemainingSteps(note, listing, canPreselect);
  const warning = t(
    'Skip is preselected for {0}, which may have been restored already or have received new messages.',
    joinFirstStreams(unverified, maxNames),
  );
  await createCommandAction(t('Finish Restore…'), 'restoreStream', {
    context,
    runSteps: steps,
    runWarnings: unverified.length > 0 ? [warning] : [],
  }).run();
}

/** A user who may not list streams can still restore them. */
function ignoreDenial(error: unknown): undefined {
  if (isBackupError(error) && error.code === 'permissionDenied') return undefined;
  throw error;
}

/** The backup of a copy between contexts is temporary. */
function hasSource(step: RunStep): boolean {
  const source = step.kind === 'restore' ? step.source : undefined;
  return source !== undefined && (!traitsOf(source).isOnDisk || existsSync(source));
}
