import { BackupError, inspectSource, type MessageQuery } from '../../../engine';
import { escapeInvisible, isRfc3339Timestamp, resolvePath } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import type { MessageOrigin } from '../../services/documents/messagePages';
import { t } from '../../ui/l10n';
import { confirm, pickIfSeveral, pickOne } from '../../ui/questions/ask';
import { chooseBackup } from '../backup/chooseBackup';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveAbsolutePath } from '../options/pathOptions';
import {
  checkOptionNames,
  parseSequenceOption,
  readBooleanOption,
  readOptionalInteger,
  readOptionalString,
  readRequiredString,
  readSubject,
  type RawOptions,
} from '../options/readOptions';
import type { Selection } from '../options/selection';

/** Default number of messages per page. */
const defaultPageSize = 20;
const maxPageSize = 1000;

/**
 * Creates the command that opens the latest messages of a live or backed-up stream in a document, from which the user
 * can page to the others.
 */
export function createShowMessagesCommand(
  { messages: pages, backupSets: sets }: Pick<Services, 'messages' | 'backupSets'>,
  prompts: ContextPrompts,
): Command<'showMessages'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        'context',
        'source',
        'stream',
        'subject',
        'from',
        'since',
        'limit',
        'force',
      ]);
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

/**
 * Returns the stream whose tree item was clicked, or prompts the user for one. Returns undefined if the user cancels.
 */
async function chooseMessageOrigin(
  { sources: [backup], contexts: [selectedLiveContext] }: Selection,
  prompts: ContextPrompts,
  sets: BackupSets,
): Promise<MessageOrigin | undefined> {
  if (backup !== undefined) return await chooseBackupStream(backup.source, backup.streams?.[0]?.name);
  if (selectedLiveContext !== undefined)
    return await chooseLiveStream(prompts, selectedLiveContext.context, selectedLiveContext.streams?.[0]);
  const isLive = await pickOne(t('Show Messages'), t('Where is the stream?'), [
    { label: t('On a server'), value: true },
    { label: t('In a backup'), value: false },
  ]);
  if (isLive === undefined) return undefined;
  if (isLive) return await chooseLiveStream(prompts);
  const source = await chooseBackup(sets, t('Show messages from which backup?'), 'data');
  return source === undefined ? undefined : await chooseBackupStream(source);
}

async function chooseLiveStream(
  prompts: ContextPrompts,
  selectedContext?: string,
  stream?: string,
): Promise<MessageOrigin | undefined> {
  const context = await prompts.chooseContextToConnect(selectedContext, t('Show Messages'));
  if (context === undefined) return undefined;
  stream ??= await pickStream(
    (await prompts.listStreams(context)).map(({ config }) => config.name),
    t('Context {0} has no streams.', context),
  );
  return stream === undefined ? undefined : { context, stream };
}

async function chooseBackupStream(source: string, stream?: string): Promise<MessageOrigin | undefined> {
  stream ??= await pickStream(
    (await inspectSource(source)).streams.map(({ name }) => name),
    t('{0} contains no messages. Choose a backup that includes data.', source),
  );
  return stream === undefined ? undefined : { source, stream };
}

/**
 * Prompts for one of the given streams, or returns the only one without prompting.
 *
 * @param emptyMessage Error message to use if there are no streams to pick from.
 */
async function pickStream(names: readonly string[], emptyMessage: string): Promise<string | undefined> {
  if (names.length === 0) throw new BackupError('streamNotFound', emptyMessage);
  const choices = names.map((name) => ({ label: escapeInvisible(name), value: name }));
  return await pickIfSeveral(t('Show Messages'), t('Which stream?'), choices);
}
