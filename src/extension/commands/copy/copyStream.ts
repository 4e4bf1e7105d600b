import { copyStreams, type CopyStreamsRequest } from '../../../engine';
import type { Services } from '../../createServices';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readOptionalString,
  readPermit,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';
import { readTargetOptions, restoreAndCopyOptions } from '../options/restoreOptions';
import type { CopyPrompts } from './copyPrompts';

/** Creates the command that copies streams and their consumers from one context to another without keeping a backup. */
export function createCopyStreamCommand(
  { transfers, contexts, guard }: Pick<Services, 'transfers' | 'contexts' | 'guard'>,
  prompts: CopyPrompts,
): Command<'copyStream'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['from', 'to', ...restoreAndCopyOptions]);
      const streams = readStreamsOption(raw);
      if (streams === undefined) throw invalidOptionError('streams', t('is missing'));
      const from = readRequiredString(raw, 'from');
      const request = { existing: readExistingOption(raw), ...readTargetOptions(raw), streams };
      const permit = readPermit(guard, options, 'to');
      const token = readToken(options);
      const fromSettings = await contexts.settingsOf(from);
      const title = t('Copying {0} from {1} to {2}', formatStreamNameOrCount(streams), from, permit.context);
      return await transfers.runRestore(permit, { title, token }, (target, ctx) =>
        copyStreams({ ...request, ...target, from: fromSettings }, ctx),
      );
    },
    prompt: (selection) => prompts.copy(selection),
  };
}

function readExistingOption(raw: RawOptions): CopyStreamsRequest['existing'] {
  const value = readOptionalString(raw, 'existing') ?? 'fail';
  if (value === 'fail' || value === 'replace' || value === 'replace-empty') return value;
  throw invalidOptionError('existing', t('must be "fail", "replace" or "replace-empty"'));
}
