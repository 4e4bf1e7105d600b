import { withoutServers } from '../../../engine';
import { viewIds } from '../../ids';
import { t } from '../../ui/l10n';
import { withViewProgress } from '../../ui/progress';
import type { Recoveries } from '../../services/recovery/recoveries';
import { commands } from 'vscode';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { optionalText, optionalTexts, rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { onlyContext } from '../options/selection';

/**
 * Creates the command that reports whether a context's streams would survive the loss of a server, and how to recover
 * them.
 */
export function assessRecovery(recoveries: Recoveries, contexts: ContextPrompts): Command<'assessRecovery'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['context', 'systemContext', 'without']);
      const raw = rawOptions(options);
      const [context, system] = [requiredText(raw, 'context'), optionalText(raw, 'systemContext')];
      const without = optionalTexts(raw, 'without') ?? [];
      return await withoutServers(await recoveries.assess(context, system, readToken(options)), without);
    },
    prompt: async (selection) => {
      const known = onlyContext(selection);
      const context = await contexts.contextToUse(known, t('Assess recovery for which context?'));
      if (context === undefined) return;
      await commands.executeCommand(`${viewIds.recovery}.focus`);
      await withViewProgress(viewIds.recovery, () => recoveries.show(context));
    },
  };
}
