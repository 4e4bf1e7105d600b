import { BackupError, type MessageQuery } from '../../../engine';
import { isRfc3339Timestamp, resolvePath } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { MessageOrigin, MessagePages } from '../../services/documents/messagePages';
import { t } from '../../ui/l10n';
import { confirm } from '../../ui/questions/ask';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveAbsolutePath } from '../options/pathOptions';
import { readSubject, parseSequenceOption } from '../options/messageOptions';
import {
  readBooleanOption,
  readOptionalInteger,
  readOptionalString,
  asRawOptions,
  rejectUnknownOptions,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';
import { chooseMessageOrigin } from './chooseOrigin';

/** Default number of messages per page. */
const defaultPageSize = 20;
const maxPageSize = 1000;

/**
 * Creates the command that opens the latest messages of a live or backed-up stream in a document, from which the user
 * can page to the others.
 */
export function createShowMessagesCommand(
  pages: MessagePages,
  prompts: ContextPrompts,
  sets: BackupSets,
): Command<'showMessages'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['context', 'source', 'stream', 'subject', 'from', 'since', 'limit', 'force']);
      const raw = asRawOptions(options);
      const limit = readOptionalInteger(raw, 'limit', { min: 1, max: maxPageSize }) ?? defaultPageSize;
      const force = readBooleanOption(raw, 'force', false);
      await pages.open(
        readOrigin(raw),
        { limit, force, ...readSubject(raw), ...readPosition(raw) },
        readToken(options),
      );
    },
    prompt: async (selection) => {
      const origin = await chooseMessageOrigin(selection, prompts, sets);
      if (origin === undefined) return;
      try {
        await pages.open(origin, { limit: defaultPageSize });
      } catch (error) {
        if (!(error instanceof BackupError) || error.option !== 'force') throw error;
        const question = t('Showing these messages may disconnect a leaf node. Show them anyway?');
        if (await confirm(question, error.message, t('Show Anyway')))
          await pages.open(origin, { limit: defaultPageSize, force: true });
      }
    },
  };
}

function readOrigin(raw: RawOptions): MessageOrigin {
  const stream = readRequiredString(raw, 'stream');
  const context = readOptionalString(raw, 'context');
  const source = readOptionalString(raw, 'source');
  if (context !== undefined && source === undefined) {
    readStreamNamesOption(raw, 'stream');
    return { context, stream };
  }
  if (context !== undefined || source === undefined)
    throw createOptionError('context', t('Specify either the option "context" or the option "source".'));
  return { source: resolvePath(resolveAbsolutePath(source)), stream };
}

function readPosition(raw: RawOptions): Pick<MessageQuery, 'from' | 'since'> {
  const from = readOptionalString(raw, 'from');
  const since = readOptionalString(raw, 'since');
  if (since === undefined) return from === undefined ? {} : { from: parseSequenceOption(from, 'from') };
  if (from !== undefined)
    throw createOptionError('since', t('Specify the option "from" or the option "since", not both.'));
  if (!isRfc3339Timestamp(since))
    throw createOptionError('since', t('The option "since" must be a time such as 2026-12-23T10:00:00Z.'));
  return { since };
}

function createOptionError(option: string, text: string): BackupError {
  return new BackupError('invalidOption', text, { option });
}
