import { BackupError } from '../../../engine';
import type { ContextEditor } from '../../services/contexts/contextEditor';
import { confirm } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import type { ContextPrompts } from './contextPrompts';
import { asRawOptions, checkOptionNames, readOptionalString, readRequiredString } from '../options/readOptions';

export function createRemoveContextCommand(editor: ContextEditor, prompts: ContextPrompts): Command<'removeContext'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['name', 'confirm']);
      const name = readRequiredString(asRawOptions(options), 'name');
      if (readOptionalString(asRawOptions(options), 'confirm') !== name) {
        const message = t('Removing context "{0}" requires the option "confirm" with its name.', name);
        throw new BackupError('confirmationRequired', message, { option: 'confirm' });
      }
      await editor.remove(name);
    },
    prompt: async ({ contexts }) => {
      const [first, ...others] = contexts.map(({ context }) => context);
      const name = await prompts.context(first, t('Remove which context?'));
      if (name === undefined) return;
      const names = [name, ...others];
      const quotedNames = names.map((each) => `"${each}"`).join(', ');
      const question =
        others.length === 0 ? t('Remove context {0}?', quotedNames) : t('Remove contexts {0}?', quotedNames);
      const detail =
        others.length === 0
          ? t(
              'The context file will be deleted, which also removes the context from the NATS CLI. Nothing is changed on any server.',
            )
          : t(
              'The context files will be deleted, which also removes the contexts from the NATS CLI. Nothing is changed on any server.',
            );
      if (!(await confirm(question, detail, t('Remove')))) return;
      for (const each of names) await editor.remove(each);
    },
  };
}
