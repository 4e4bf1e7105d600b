import { commands, Uri } from 'vscode';
import { BackupError, listCredentialCommands } from '../../../engine';
import type { ContextEditor } from '../../services/contexts/contextEditor';
import type { Contexts } from '../../services/contexts/contexts';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import type { Command } from '../options/command';
import { completeContextForm } from './completeContextForm';
import type { ContextConnectionPrompts } from './contextConnection';
import { ContextDraft } from './contextDraft';
import { ContextForm } from './contextForm';
import { readContextOptions } from '../options/contextOptions';
import type { ContextPrompts } from './contextPrompts';
import { getSingleContext } from '../options/selection';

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
