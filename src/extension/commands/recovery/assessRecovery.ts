import { simulateServerLoss } from '../../../engine';
import { commandId, viewIds } from '../../ids';
import { createCommandTarget } from '../../ui/commandTarget';
import { t } from '../../ui/l10n';
import { withViewProgress } from '../../ui/progress';
import type { Recoveries } from '../../services/recovery/recoveries';
import { commands } from 'vscode';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { checkOptionNames, readOptionalString, readOptionalStrings, readRequiredString } from '../options/readOptions';
import { getSingleContext } from '../options/selection';

/**
 * Creates the command that reports whether a context's streams would survive the loss of a server, and how to recover
 * them. Without an options object, it shows the result in the Recovery view and in the Recovery map.
 */
export function createAssessRecoveryCommand(
  recoveries: Recoveries,
  contexts: ContextPrompts,
): Command<'assessRecovery'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['context', 'systemContext', 'without']);
      const context = readRequiredString(raw, 'context');
      const systemContext = readOptionalString(raw, 'systemContext');
      const simulatedLostServers = readOptionalStrings(raw, 'without') ?? [];
      recoveries.reloadRemoteBackups();
      return await simulateServerLoss(
        await recoveries.assess(context, systemContext, readToken(options)),
        simulatedLostServers,
      );
    },
    prompt: async (selection) => {
      const selectedContext = getSingleContext(selection);
      const context = await contexts.chooseContextToConnect(selectedContext, t('Assess recovery for which context?'));
      if (context === undefined) return;
      await commands.executeCommand(`${viewIds.recovery}.focus`);
      recoveries.reloadRemoteBackups();
      const assessment = recoveries.show(context);
      await Promise.all([
        withViewProgress(viewIds.recovery, () => assessment),
        commands.executeCommand(commandId('showRecoveryMap'), createCommandTarget({ context })),
      ]);
    },
  };
}
