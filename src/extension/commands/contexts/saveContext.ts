import { commands, Uri } from 'vscode';
import { BackupError } from '../../../engine';
import type { ContextEditor } from '../../services/contexts/contextEditor';
import type { Contexts } from '../../services/contexts/contexts';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import type { Command } from '../options/command';
import type { ContextConnectionPrompts } from './contextConnection';
import { ContextDraft } from './contextDraft';
import { promptForContextSettings } from './contextForm';
import { readContextOptions } from '../options/contextOptions';
import type { ContextPrompts } from './contextPrompts';
import { getSingleContext } from '../options/selection';

/** Dependencies of the commands that add and edit a context. */
export interface ContextCommandServices {
  contexts: Contexts;
  editor: ContextEditor;
  prompts: ContextPrompts;
  connection: ContextConnectionPrompts;
  notifier: Notifier;
}

export function createAddContextCommand({
  contexts,
  editor,
  connection,
  notifier,
}: ContextCommandServices): Command<'addContext'> {
  return {
    run: async (options) => {
      const { name, given: givenFields } = readContextOptions(options);
      await editor.save(name, givenFields, { mustBeNew: true });
    },
    prompt: async () => {
      const { entries, selected } = await contexts.list();
      const draft = new ContextDraft('');
      const existingNames = new Set(entries.map((entry) => entry.name));
      if (
        !(await promptForContextSettings(
          t('Add Context'),
          draft,
          createConnectionTest(draft, connection),
          existingNames,
        ))
      )
        return;
      const { file, kept: storedSecrets } = draft.buildFileAndSecrets();
      await editor.save(draft.name, file, { mustBeNew: true, kept: storedSecrets });
      // Select the new context if none is selected yet, as is the case for the first one.
      if (selected === undefined) await editor.select(draft.name);
      offerConnectionTest(notifier, connection, draft.name);
    },
  };
}

export function createEditContextCommand({
  contexts,
  editor,
  prompts,
  connection,
  notifier,
}: ContextCommandServices): Command<'editContext'> {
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
      if (
        !(await promptForContextSettings(t('Edit Context {0}', name), draft, createConnectionTest(draft, connection)))
      )
        return;
      const { file, kept: storedSecrets } = draft.buildFileAndSecrets();
      await editor.save(name, file, { kept: storedSecrets });
      offerConnectionTest(notifier, connection, name);
    },
  };
}

function createConnectionTest(draft: ContextDraft, connection: ContextConnectionPrompts): () => Promise<void> {
  return async () => {
    const { file, kept: storedSecrets } = draft.buildFileAndSecrets();
    await connection.testUnsaved(draft.name, { ...file, ...storedSecrets });
  };
}

function offerConnectionTest(notifier: Notifier, connection: ContextConnectionPrompts, name: string): void {
  notifier.info(t('Context "{0}" was saved.', name), { title: t('Test Connection'), run: () => connection.test(name) });
}
