import type { Runbooks } from '../../services/recovery/runbooks';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { Command } from '../options/command';
import { rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { onlyContext } from '../options/selection';

/** Creates the command that opens the ordered recovery steps for an account that has lost a server. */
export function openRunbook(runbooks: Runbooks, contexts: ContextPrompts): Command<'openRunbook'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['context']);
      await runbooks.open(requiredText(rawOptions(options), 'context'));
    },
    prompt: async (selection) => {
      const context = await contexts.contextToUse(onlyContext(selection), t('Open the runbook for which context?'));
      if (context !== undefined) await runbooks.open(context);
    },
  };
}
