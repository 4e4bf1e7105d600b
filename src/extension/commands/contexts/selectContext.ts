import type { ContextEditor } from '../../services/contexts/contextEditor';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import type { ContextPrompts } from './contextPrompts';
import { rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { onlyContext } from '../options/selection';

export function selectContext(editor: ContextEditor, prompts: ContextPrompts): Command<'selectContext'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['name']);
      await editor.select(requiredText(rawOptions(options), 'name'));
    },
    prompt: async (selection) => {
      const name = await prompts.context(onlyContext(selection), t('Select which context?'));
      if (name !== undefined) await editor.select(name);
    },
  };
}
