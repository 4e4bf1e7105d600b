import type { Services } from '../../createServices';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { readPermit } from '../options/readOptions';
import { readRestoreOptions } from '../options/restoreOptions';
import type { RestorePrompts } from './restorePrompts';

/** Creates the command that verifies and then restores all streams in a backup, or the selected ones. */
export function createRestoreStreamCommand(
  { transfers, guard }: Pick<Services, 'transfers' | 'guard'>,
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
