import { copyStreams, type CopyStreamsRequest, parseNextSequenceOption } from '../../../engine';
import type { Services } from '../../createServices';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';
import { placementOptions, readRenameTo, readOverrides } from '../options/restoreOptions';
import type { CopyPrompts } from './copyPrompts';

const knownOptions = [
  'from',
  'to',
  'streams',
  'existing',
  'nextSequence',
  'renameTo',
  'renameBuckets',
  'assumeLost',
  'acceptDamaged',
  'inactive',
  ...placementOptions,
  'config',
  'confirm',
  'confirmContext',
];

/** Creates the command that copies streams and their consumers from one context to another without keeping a backup. */
export function createCopyStreamCommand(
  { transfers, contexts, guard }: Pick<Services, 'transfers' | 'contexts' | 'guard'>,
  prompts: CopyPrompts,
): Command<'copyStream'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
      const streams = readStreamsOption(raw);
      if (streams === undefined) throw invalidOptionError('streams', t('is missing'));
      const renameTo = readRenameTo(raw['renameTo']);
      const from = readRequiredString(raw, 'from');
      const request = {
        streams,
        existing: readExistingOption(raw),
        nextSequence: parseNextSequenceOption(readOptionalString(raw, 'nextSequence')),
        overrides: readOverrides(raw),
        confirmedDeletions: readOptionalStrings(raw, 'confirm') ?? [],
        assumeLost: readOptionalStrings(raw, 'assumeLost') ?? [],
        acceptDamaged: readOptionalStrings(raw, 'acceptDamaged') ?? [],
        renameBuckets: readBooleanOption(raw, 'renameBuckets', false),
        inactive: readBooleanOption(raw, 'inactive', false),
        ...(renameTo === undefined ? {} : { renameTo }),
      };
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
