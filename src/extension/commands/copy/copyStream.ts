import type { ContextGuard } from '../../services/contexts/contextGuard';
import type { Copies } from '../../services/runs/copies';
import { t } from '../../ui/l10n';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  flag,
  invalidOption,
  optionalText,
  optionalTexts,
  rawOptions,
  rejectUnknownOptions,
  requiredText,
  type RawOptions,
} from '../options/readOptions';
import { readPermit } from '../options/readPermit';
import { placementOptions, readRenameTo, readOverrides } from '../options/restoreOptions';
import type { CopyPrompts } from './copyPrompts';

const knownOptions = [
  'from',
  'to',
  'streams',
  'existing',
  'renameTo',
  'assumeLost',
  'inactive',
  ...placementOptions,
  'config',
  'confirm',
  'confirmContext',
];

/** Creates the command that copies streams and their consumers from one context to another without keeping a backup. */
export function copyStream(copies: Copies, guard: ContextGuard, prompts: CopyPrompts): Command<'copyStream'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, knownOptions);
      const raw = rawOptions(options);
      const streams = readStreamsOption(raw);
      if (streams === undefined) throw invalidOption('streams', t('is missing'));
      const renameTo = readRenameTo(raw['renameTo']);
      const request = {
        from: requiredText(raw, 'from'),
        streams,
        existing: readExistingOfCopy(raw),
        overrides: readOverrides(raw),
        cleanUp: optionalTexts(raw, 'confirm') ?? [],
        assumeLost: optionalTexts(raw, 'assumeLost') ?? [],
        inactive: flag(raw, 'inactive', false),
        ...(renameTo === undefined ? {} : { renameTo }),
      };
      return await copies.copy(readPermit(guard, options, 'to'), request, readToken(options));
    },
    prompt: (selection) => prompts.copy(selection),
  };
}

function readExistingOfCopy(raw: RawOptions): 'fail' | 'replace' {
  const value = optionalText(raw, 'existing') ?? 'fail';
  if (value === 'fail' || value === 'replace') return value;
  throw invalidOption('existing', t('must be "fail" or "replace"'));
}
