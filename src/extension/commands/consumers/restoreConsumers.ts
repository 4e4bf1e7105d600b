import type { ContextGuard } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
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
import { readFilterOptions } from '../options/restoreOptions';
import type { ConsumerPrompts } from './consumerPrompts';
import type { ConsumerChoice, ConsumerRestores } from './consumerRestores';

/** Creates the command that puts consumers at a position without changing their stream. */
export function createRestoreConsumersCommand(
  guard: ContextGuard,
  restores: ConsumerRestores,
  prompts: ConsumerPrompts,
): Command<'restoreConsumers'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        'context',
        'stream',
        'renameTo',
        'consumers',
        'source',
        'until',
        'startSequence',
        'dryRun',
        'confirm',
        'confirmContext',
      ]);
      const choice = readChoice(raw);
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const permit = readBooleanOption(raw, 'dryRun', false) ? undefined : readPermit(guard, options);
      const plan = await restores.plan(choice, readToken(options));
      return permit === undefined ? plan.preview : await restores.run(permit, plan, confirmed, readToken(options));
    },
    prompt: (selection) => prompts.restore(selection),
  };
}

function readChoice(raw: RawOptions): ConsumerChoice {
  readStreamNamesOption(raw, 'stream');
  readStreamNamesOption(raw, 'renameTo');
  const context = readRequiredString(raw, 'context');
  const stream = readRequiredString(raw, 'stream');
  const consumers = readOptionalStrings(raw, 'consumers');
  if (consumers === undefined) throw invalidOptionError('consumers', t('is missing'));
  const source = readOptionalString(raw, 'source');
  return {
    context,
    stream,
    renameTo: readOptionalString(raw, 'renameTo'),
    consumers,
    source: source && resolveBackupPath(source),
    until: readFilterOptions(raw)?.until,
    startSequence: readBooleanOption(raw, 'startSequence', false),
  };
}
