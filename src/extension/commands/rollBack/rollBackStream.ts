import { parseNextSequenceOption } from '../../../engine';
import type { Services } from '../../createServices';
import { t } from '../../ui/l10n';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readOptionalInteger,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readRequiredString,
} from '../options/readOptions';
import { readFilterOptions } from '../options/restoreOptions';
import { runRollback, type RollbackPrompts } from './rollbackPrompts';

/** Creates the command that drops the messages of a live stream after a sequence or time. */
export function createRollBackStreamCommand(
  { transfers, guard }: Pick<Services, 'transfers' | 'guard'>,
  prompts: RollbackPrompts,
): Command<'rollBackStream'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        'context',
        'stream',
        'until',
        'maxDropped',
        'nextSequence',
        'confirm',
        'confirmContext',
      ]);
      readStreamNamesOption(raw, 'stream');
      const stream = readRequiredString(raw, 'stream');
      const until = readFilterOptions(raw)?.until;
      if (until === undefined) throw invalidOptionError('until', t('is missing'));
      const maxDropped = readOptionalInteger(raw, 'maxDropped', { min: 1, max: Number.MAX_SAFE_INTEGER });
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const nextSequence = parseNextSequenceOption(readOptionalString(raw, 'nextSequence'));
      const request = { stream, until, nextSequence, confirmed, ...(maxDropped !== undefined && { maxDropped }) };
      const { streams, seconds } = await runRollback(
        transfers,
        readPermit(guard, options),
        request,
        readToken(options),
      );
      return { streams, seconds };
    },
    prompt: (selection) => prompts.rollBack(selection),
  };
}
