import type { Runbooks } from '../../services/recovery/runbooks';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { Command } from '../options/command';
import { asRawOptions, checkOptionNames, readRequiredString } from '../options/readOptions';
import { getSingleContext } from '../options/selection';

/** Creates the command that opens the ordered recovery steps for an account that has lost a server. */
export function createOpenRunbookCommand(runbooks: Runbooks, contexts: ContextPrompts): Command<'openRunbook'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['context']);
      await runbooks.open(readRequiredString(asRawOptions(options), 'context'));
    },
    prompt: async (selection) => {
      const context = await contexts.chooseContextToConnect(
        getSingleContext(selection),
        t('Open the runbook for which context?'),
      );
      if (context !== undefined) await runbooks.open(context);
    },
  };
}
