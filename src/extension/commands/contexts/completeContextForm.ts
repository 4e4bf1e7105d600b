import { isCancelled, toBackupError, type BackupError, type ErrorCode } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import { showModal } from '../../ui/questions/dialogs';
import type { ContextConnectionPrompts } from './contextConnection';
import type { ContextForm, ContextFormPart } from './contextForm';

/** The part of the form that most likely causes an error. */
const partsByErrorCode: Partial<Record<ErrorCode, ContextFormPart>> = {
  connectionRefused: 'address',
  connectionLost: 'address',
  timeout: 'address',
  unauthorized: 'credentials',
  permissionDenied: 'credentials',
  tlsFailed: 'options',
  jetStreamNotEnabled: 'options',
};

const correctionTitles: Readonly<Record<ContextFormPart, string>> = {
  address: t('Change Address…'),
  credentials: t('Change Credentials…'),
  options: t('Change Options…'),
  all: t('Review All Settings…'),
};

/**
 * Shows the form and tests the connection, until the test passes or the user chooses to save without it.
 *
 * @returns A description of the server if the test passed. Undefined if the user cancels.
 */
export async function completeContextForm(
  form: ContextForm,
  connection: ContextConnectionPrompts,
): Promise<{ server?: string } | undefined> {
  let part: ContextFormPart = 'all';
  while (await form.show(part)) {
    endBackNavigation();
    try {
      return { server: await connection.testDraft(form.draft) };
    } catch (error) {
      const choice = await askAfterFailure(toBackupError(error));
      if (choice === undefined) return undefined;
      if (choice === 'save') return {};
      part = choice;
    }
  }
  return undefined;
}

async function askAfterFailure(error: BackupError): Promise<ContextFormPart | 'save' | undefined> {
  const question = isCancelled(error)
    ? t('The connection was not tested. Nothing has been saved.')
    : t('The connection test failed. Nothing has been saved.');
  const hints = error.code === 'jetStreamNotEnabled' ? [t('If this is a system account, choose Save Anyway.')] : [];
  const parts = [...new Set<ContextFormPart>([partsByErrorCode[error.code] ?? 'all', 'all'])];
  const saveAnyway = t('Save Anyway');
  const buttons = [...parts.map((part) => correctionTitles[part]), saveAnyway];
  const detail = [escapeInvisible(error.message), ...hints].join('\n\n');
  const answer = await showModal('warning', question, detail, ...buttons);
  return answer === saveAnyway ? 'save' : parts.find((part) => correctionTitles[part] === answer);
}
