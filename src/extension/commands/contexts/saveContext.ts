import { commands, Uri } from 'vscode';
import { BackupError, isCancelled, listCredentialCommands, toBackupError, type ErrorCode } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { ContextEditor } from '../../services/contexts/contextEditor';
import type { Contexts } from '../../services/contexts/contexts';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import { showModal } from '../../ui/questions/dialogs';
import type { Command } from '../options/command';
import { readContextOptions } from '../options/contextOptions';
import { getSingleContext } from '../options/selection';
import type { ContextConnectionPrompts } from './contextConnection';
import { ContextDraft } from './contextDraft';
import { ContextForm, type ContextFormPart } from './contextForm';
import type { ContextPrompts } from './contextPrompts';

/** Dependencies of the commands that add and edit a context. */
interface ContextCommandServices {
  contexts: Contexts;
  editor: ContextEditor;
  prompts: ContextPrompts;
  connection: ContextConnectionPrompts;
  notifier: Notifier;
}

export function createAddContextCommand(services: ContextCommandServices): Command<'addContext'> {
  const { contexts, editor } = services;
  return {
    run: async (options) => {
      const { name, given: givenFields } = readContextOptions(options);
      await editor.save(name, givenFields, { mustBeNew: true });
    },
    prompt: async () => {
      const { entries, selected } = await contexts.list();
      // The form prompts for the name last. Until then, validation messages use this one.
      const draft = new ContextDraft(t('new'));
      const existingNames = new Set(entries.map((entry) => entry.name));
      const form = new ContextForm(t('Add Context'), draft, { existingNames });
      const isSaved = await completeAndSave(form, services, { mustBeNew: true });
      // Select the new context if none is selected yet, as is the case for the first one.
      if (isSaved && selected === undefined) await editor.select(draft.name);
      if (isSaved) contexts.reveal(draft.name);
    },
  };
}

export function createEditContextCommand(services: ContextCommandServices): Command<'editContext'> {
  const { contexts, editor, prompts } = services;
  return {
    run: async (options) => {
      const { name, given: givenFields } = readContextOptions(options);
      await editor.save(name, { ...(await editor.read(name)), ...givenFields });
    },
    prompt: async (selection) => {
      const name = await prompts.context(getSingleContext(selection), t('Edit which context?'));
      if (name === undefined) return;
      const entry = (await contexts.list()).entries.find((each) => each.name === name);
      if (entry === undefined) throw new BackupError('contextNotFound', t('Context "{0}" no longer exists.', name));
      if (entry.file === undefined) return void (await commands.executeCommand('vscode.open', Uri.file(entry.path)));
      const draft = new ContextDraft(name, entry.file, await editor.storedSecrets(name, entry.file));
      const protection = contexts.guard.protectionOf(name);
      const form = new ContextForm(t('Edit Context {0}', name), draft, { protection });
      await completeAndSave(form, services, { mustBeNew: false });
    },
  };
}

/** Shows the form, tests the connection and saves the context. Returns false if the user cancels. */
async function completeAndSave(
  form: ContextForm,
  { contexts, editor, connection, notifier }: ContextCommandServices,
  { mustBeNew }: { mustBeNew: boolean },
): Promise<boolean> {
  const outcome = await completeContextForm(form, connection);
  if (outcome === undefined) return false;
  const { name, addedProtection, allowedPrograms } = form.draft;
  const { file, kept } = form.draft.buildFileAndSecrets();
  // Protect the context first, so that it never exists without its protection.
  if (addedProtection !== 'none') await contexts.guard.protect(name, addedProtection);
  const programs = listCredentialCommands({ ...file, ...kept }).filter((program) => allowedPrograms.has(program));
  if (programs.length > 0) await contexts.consent.allow(contexts.store.path(name), programs);
  await editor.save(name, file, { mustBeNew, kept });
  if (outcome.server === undefined) {
    const testAction = { title: t('Test Connection'), run: () => connection.test(name) };
    notifier.info(t('Context "{0}" was saved without a successful connection test.', name), testAction);
  } else {
    const backUpAction = createCommandAction(t('Back Up Account'), 'backupAccount', { context: name });
    notifier.info(
      t('Context "{0}" was saved and works: {1}.', name, outcome.server),
      ...(mustBeNew ? [backUpAction] : []),
    );
  }
  return true;
}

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
async function completeContextForm(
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
