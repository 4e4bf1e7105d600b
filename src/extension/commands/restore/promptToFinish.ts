import { workspace } from 'vscode';
import {
  assessRestore,
  BackupError,
  createFinishedWork,
  finishInterrupted,
  type FinishedWork,
  type InterruptedWork,
  type Proposal,
  type RepairRequest,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { summarizeJudgement } from '../../ui/describeFindings';
import { joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions, type NotificationAction } from '../../ui/notify';
import { runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import { WritePrompts } from '../contexts/writePrompts';
import { buildReopeningDialog, buildResolutionDialog } from '../../ui/texts/buildResolutionDialog';
import { confirmResolution } from './confirmResolution';
import { createContinueActions } from './createContinueActions';

export type FinishServices = Pick<Services, 'transfers' | 'guard' | 'requests' | 'notifier' | 'reports'>;

/**
 * Finishes the interrupted merges and repairs of a context, and reopens the streams that another machine has left closed.
 * Prompts before each change, and reports the changes. The caller reports the obstacles.
 *
 * @param retry The button that starts the caller again. Default: _Resolve Unfinished Operation…_.
 * @throws BackupError `cancelled` if the user declines.
 */
export async function promptToFinish(
  services: FinishServices,
  context: string,
  { streams, exclude }: Pick<RepairRequest, 'streams' | 'exclude'>,
  retry?: NotificationAction,
): Promise<FinishedWork> {
  const { transfers, requests, notifier } = services;
  const work = createFinishedWork();
  let wasApproved = false;
  const approve = async (proposal: Proposal, interrupted: InterruptedWork) => {
    if (!(await confirmProposal(services, context, proposal, interrupted, retry)))
      throw new BackupError('cancelled', t('The operation was left unfinished.'));
    wasApproved = true;
  };
  try {
    await transfers.run(context, { title: t('Checking {0} for unfinished operations', context) }, (target, ctx) =>
      finishInterrupted({ ...target, streams, exclude, approve }, work, ctx),
    );
  } catch (error) {
    // The caller gets no result, but these streams have already been changed.
    if (work.reserved.size > 0) notifier.warn([...work.reserved.values()].map(({ text }) => text).join(' '));
    throw error;
  } finally {
    if (wasApproved) requests.request({ context, hasChangedMessages: true });
    if (work.discarded.length > 0) {
      const text = t(
        'Restore {0} again before you start the publishers, because the interrupted upload was discarded.',
        joinFirstStreams(work.discarded, 3),
      );
      notifier.warn(text, createRestoreAgainAction(context));
    }
    for (const { text, steps } of work.unreached)
      notifier.warn(text, ...createContinueActions(t('Restore Remaining Streams…'), context, steps));
    if (work.streams.length > 0) {
      const assessment = assessRestore(context, work);
      notifier.report(
        summarizeJudgement(assessment, ...work.finished),
        ...createStepActions(assessment.findings, context),
      );
    } else if (work.finished.length > 0) notifier.info(work.finished.join(' '));
  }
  return work;
}

/** Returns a button that restores a whole backup, because an interrupted restore may not have reached all its streams. */
export function createRestoreAgainAction(context: string): NotificationAction {
  return createCommandAction(t('Restore Again…'), 'restoreStream', { context });
}

async function confirmProposal(
  services: FinishServices,
  context: string,
  { toConfirm }: Proposal,
  interrupted: InterruptedWork,
  retry: NotificationAction | undefined,
): Promise<boolean> {
  const writes = new WritePrompts(services.guard);
  writes.assertWritable(context);
  const title = t('Resolve Unfinished Operation');
  const dialog =
    'steps' in interrupted
      ? buildReopeningDialog(context, interrupted.steps)
      : buildResolutionDialog(context, { plans: [interrupted.plan], problems: [] }, 'finish', (path) =>
          workspace.asRelativePath(path),
        );
  if (!(await confirmResolution(services, context, dialog, retry))) return false;
  if ((await writes.requestPermit(context, title)) === undefined) return false;
  const steps = toConfirm.map((stream) =>
    createTypedConfirmationStep(
      stream,
      t('Stream {0} will be recreated with all its messages. Type its name to confirm.', escapeInvisible(stream)),
    ),
  );
  return steps.length === 0 || (await runPromptSteps(title, () => steps));
}
