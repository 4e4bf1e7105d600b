import type { Services } from '../../createServices';
import { t } from '../../ui/l10n';
import { createCommandAction, type NotificationAction } from '../../ui/notify';
import { showModal } from '../../ui/questions/dialogs';
import type { ResolutionDialog } from '../../ui/texts/buildResolutionDialog';

/**
 * Shows the dialog of a resolution. _Show Details_ counts as no, because the dialog would cover the report.
 *
 * @param retry The button that starts the command again after that.
 */
export async function confirmResolution(
  { reports, notifier }: Pick<Services, 'reports' | 'notifier'>,
  context: string,
  { question, detail, button, report }: ResolutionDialog,
  retry = createResolveAction(context),
): Promise<boolean> {
  const details = t('Show Details');
  const answer = await showModal('warning', question, detail, button, ...(report === undefined ? [] : [details]));
  if (answer === details && report !== undefined) {
    await reports.show(t('Unfinished Operations in {0}', context), report);
    notifier.prompt(t('Nothing has been resolved in {0} yet.', context), retry);
  }
  return answer === button;
}

export function createResolveAction(context: string): NotificationAction {
  return createCommandAction(t('Resolve Unfinished Operation…'), 'resolveOperation', { context });
}
