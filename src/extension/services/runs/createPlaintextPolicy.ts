import { commands } from 'vscode';
import { BackupError, type PlaintextPolicy, type PlaintextPurpose } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { commandId } from '../../ids';
import { t } from '../../ui/l10n';
import { showModal } from '../../ui/questions/dialogs';
import { plaintextConsent } from '../storage/plaintextConsent';
import type { BackupDestinations } from './undoFolders';

/** Creates the policy for a run that the calling code starts. */
export function createPlaintextPolicy(destinations: BackupDestinations): PlaintextPolicy {
  const consent = plaintextConsent.getStore() ?? 'prompt';
  return {
    listLocations: (context) => [...destinations.backupLocations(context), ...destinations.operationLocations()],
    isAllowed: (reason, purpose) => (consent === 'prompt' ? promptForConsent(reason, purpose) : consent === 'given'),
    advise: (purpose) => {
      if (consent === 'scheduled')
        return t(
          'Run "Set Up Encryption…". To stop encrypting, back up the account to the same location once, and confirm that.',
        );
      return purpose === 'export'
        ? t('To allow that, set the option "allowUnencrypted".')
        : t('Run "Set Up Encryption…", or set the option "allowUnencrypted".');
    },
  };
}

/** @throws BackupError `cancelled` unless the user agrees. */
async function promptForConsent(reason: string, purpose: PlaintextPurpose): Promise<true> {
  const { question, effect, button } = {
    backup: {
      question: t('Create an unencrypted backup?'),
      effect: t('Encryption is not set up, so anyone who has the new backup can read its messages.'),
      button: t('Back Up Unencrypted'),
    },
    safetyBackup: {
      question: t('Continue with an unencrypted backup?'),
      effect: t(
        'This operation first saves the current messages in a new backup. Encryption is not set up, so anyone who has that backup can read them.',
      ),
      button: t('Continue Unencrypted'),
    },
    export: {
      question: t('Export unencrypted messages?'),
      effect: t('An exported file is never encrypted, so anyone who has it can read the messages.'),
      button: t('Export Unencrypted'),
    },
  }[purpose];
  const setUp = t('Set Up Encryption…');
  const buttons = purpose === 'export' ? [button] : [setUp, button];
  const answer = await showModal('warning', question, `${escapeInvisible(reason)}\n\n${effect}`, ...buttons);
  if (answer === button) return true;
  if (answer === setUp) void commands.executeCommand(commandId('setUpEncryption'));
  throw new BackupError('cancelled', t('The operation was canceled before it wrote unencrypted messages.'));
}
