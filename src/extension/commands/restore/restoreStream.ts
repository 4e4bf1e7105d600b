import type { ContextGuard } from '../../services/contexts/contextGuard';
import type { Transfers } from '../../services/runs/transfers';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { readPermit } from '../options/readOptions';
import { readRestoreOptions } from '../options/restoreOptions';
import type { RestorePrompts } from './restorePrompts';

/** Creates the command that verifies and then restores all streams in a backup, or the selected ones. */
export function createRestoreStreamCommand(
  transfers: Transfers,
  guard: ContextGuard,
  prompts: RestorePrompts,
): Command<'restoreStream'> {
  return {
    run: async (options) => {
      const request = readRestoreOptions(options);
      const permit = readPermit(guard, options);
      const token = readToken(options);
      const plan = await transfers.planRestore(request, token);
      return await transfers.restore(permit, request, plan, token);
    },
    prompt: async (selection) => {
      transfers.prestartWorker('restore');
      await prompts.restore(selection);
    },
  };
}
