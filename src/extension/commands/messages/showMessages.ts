import { isAbsolute, resolve } from 'node:path';
import { BackupError, type MessageQuery } from '../../../engine';
import type { BackupSets } from '../../services/backups/backupSets';
import type { MessageOrigin, MessagePages } from '../../services/documents/messagePages';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { checkedNames, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { readSubject, toSequence } from '../options/messageOptions';
import {
  optionalInteger,
  optionalText,
  rawOptions,
  refuseOthers,
  requiredText,
  type RawOptions,
} from '../options/readOptions';
import { chooseOrigin } from './chooseOrigin';
import { isTime } from './typedPlace';

/** Default number of messages per page. */
const usualPage = 20;
const mostOfPage = 1000;

/**
 * Creates the command that opens the latest messages of a live or backed-up stream in a document, from which the user
 * can page to the others.
 */
export function showMessages(pages: MessagePages, prompts: ContextPrompts, sets: BackupSets): Command<'showMessages'> {
  return {
    run: async (options) => {
      refuseOthers(options, ['context', 'source', 'stream', 'subject', 'from', 'since', 'limit']);
      const raw = rawOptions(options);
      const limit = optionalInteger(raw, 'limit', { min: 1, max: mostOfPage }) ?? usualPage;
      await pages.open(readOrigin(raw), { limit, ...readSubject(raw), ...readPlace(raw) }, readToken(options));
    },
    prompt: async (selection) => {
      const of = await chooseOrigin(selection, prompts, sets);
      if (of !== undefined) await pages.open(of, { limit: usualPage });
    },
  };
}

function readOrigin(raw: RawOptions): MessageOrigin {
  const stream = requiredText(raw, 'stream');
  const [context, source] = [optionalText(raw, 'context'), optionalText(raw, 'source')];
  if (context !== undefined && source === undefined) {
    checkedNames(raw, 'stream');
    return { context, stream };
  }
  if (context !== undefined || source === undefined)
    throw refused('context', t('Specify either the option "context" or the option "source".'));
  if (!isAbsolute(source)) throw refused('source', t('The option "source" must be an absolute path.'));
  return { source: resolve(source), stream };
}

function readPlace(raw: RawOptions): Pick<MessageQuery, 'from' | 'since'> {
  const [from, since] = [optionalText(raw, 'from'), optionalText(raw, 'since')];
  if (since === undefined) return from === undefined ? {} : { from: toSequence(from, 'from') };
  if (from !== undefined) throw refused('since', t('Specify the option "from" or the option "since", not both.'));
  if (!isTime(since)) throw refused('since', t('The option "since" must be a time such as 2026-12-23T10:00:00Z.'));
  return { since };
}

function refused(option: string, text: string): BackupError {
  return new BackupError('invalidOption', text, { option });
}
