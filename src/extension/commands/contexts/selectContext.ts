import type { ContextEditor } from '../../services/contexts/contextEditor';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import type { ContextPrompts } from './contextPrompts';
import { asRawOptions, checkOptionNames, readRequiredString } from '../options/readOptions';
import { getSingleContext } from '../options/selection';

export function createSelectContextCommand(editor: ContextEditor, prompts: ContextPrompts): Command<'selectContext'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['name']);
      await editor.select(readRequiredString(asRawOptions(options), 'name'));
    },
    prompt: async (selection) => {
      const name = await prompts.context(getSingleContext(selection), t('Select which context?'));
      if (name !== undefined) await editor.select(name);
    },
  };
}
