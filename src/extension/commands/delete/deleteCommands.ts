import { BackupError, type Removal } from '../../../engine';
import type { ContextGuard } from '../../services/contexts/contextGuard';
import type { MessagePages } from '../../services/documents/messagePages';
import type { Removals } from '../../services/runs/removals';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { readSubject, toSequence } from '../options/messageOptions';
import {
  flag,
  optionalTexts,
  rawOptions,
  rejectUnknownOptions,
  requiredText,
  type RawOptions,
} from '../options/readOptions';
import { readPermit } from '../options/readPermit';
import { onlyContext, type Selection } from '../options/selection';
import { chooseMessage } from './chooseMessage';
import type { DeletePrompts, RequestedDeletion } from './deletePrompts';
import { titleOfRemoval } from './removalTexts';

type DeleteCommandName = 'deleteStream' | 'purgeStream' | 'deleteConsumer' | 'deleteMessage';

interface Prompts {
  contexts: ContextPrompts;
  deletes: DeletePrompts;
}

/**
 * Creates the commands that delete streams, consumers and messages from a server. By default, they create a verified
 * backup first.
 */
export function deleteCommands(
  removals: Removals,
  guard: ContextGuard,
  pages: MessagePages,
  ui: Prompts,
): { readonly [V in DeleteCommandName]: Command<V> } {
  const run =
    (commandOptions: readonly string[], read: (raw: RawOptions) => Omit<RequestedDeletion, 'context'>) =>
    async (options: object) => {
      rejectUnknownOptions(options, ['context', ...commandOptions, 'backup', 'confirm', 'confirmContext']);
      const raw = rawOptions(options);
      const request = read(raw);
      const permit = readPermit(guard, options);
      assertConfirmed(raw, request);
      const backUpFirst = flag(raw, 'backup', true);
      return await removals.remove(permit, { ...request, backUpFirst }, readToken(options));
    };
  return {
    deleteStream: {
      run: run(['streams'], (raw) => ({ streams: streamsOf(raw), removal: { kind: 'stream' } })),
      prompt: (selection) => promptForStreams(selection, { kind: 'stream' }, ui),
    },
    purgeStream: {
      run: run(['streams', 'subject'], (raw) => ({
        streams: streamsOf(raw),
        removal: { kind: 'messages', ...readSubject(raw) },
      })),
      prompt: (selection) => promptForStreams(selection, { kind: 'messages' }, ui),
    },
    deleteConsumer: {
      run: run(['stream', 'consumer'], (raw) => ({
        streams: [streamOf(raw)],
        removal: { kind: 'consumer', consumer: requiredText(raw, 'consumer') },
      })),
      prompt: (selection) => promptForConsumer(selection, ui),
    },
    deleteMessage: {
      run: run(['stream', 'seq'], (raw) => ({
        streams: [streamOf(raw)],
        removal: { kind: 'message', seq: toSequence(requiredText(raw, 'seq'), 'seq') },
      })),
      prompt: (selection) => promptForMessage(selection, pages, ui),
    },
  };
}

async function promptForStreams(selection: Selection, removal: Removal, ui: Prompts): Promise<void> {
  if (selection.hasConsumers) throw new BackupError('invalidOption', t('A consumer is selected. Select only streams.'));
  const title = titleOfRemoval(removal);
  const context = await ui.contexts.contextToUse(onlyContext(selection), title);
  if (context === undefined) return;
  const streams = selection.contexts[0]?.streams ?? (await ui.contexts.streams(context, title));
  if (streams !== undefined) await ui.deletes.remove({ context, streams, removal });
}

async function promptForConsumer({ contexts: [selected], consumer }: Selection, ui: Prompts): Promise<void> {
  if (selected?.streams === undefined || consumer === undefined)
    throw new BackupError('invalidOption', t('Select one consumer in the Contexts view.'));
  const { context, streams } = selected;
  await ui.deletes.remove({ context, streams, removal: { kind: 'consumer', consumer } });
}

async function promptForMessage({ messages }: Selection, pages: MessagePages, ui: Prompts): Promise<void> {
  const shown = pages.shown(messages);
  if (!('context' in shown.of))
    throw new BackupError(
      'notSupported',
      t('These messages cannot be deleted because they are in a backup, and backups are read-only.'),
    );
  const { context, stream } = shown.of;
  const message = await chooseMessage(shown);
  if (message === undefined) return;
  const removal: Removal = { kind: 'message', seq: message.seq, time: message.time };
  if (await ui.deletes.remove({ context, streams: [stream], removal })) await pages.readAgain(shown);
}

/** @throws BackupError `confirmationRequired` unless `confirm` names everything that will be deleted. */
function assertConfirmed(raw: RawOptions, { streams, removal }: Omit<RequestedDeletion, 'context'>): void {
  const confirmed = optionalTexts(raw, 'confirm') ?? [];
  const names = removal.kind === 'consumer' ? [removal.consumer] : streams;
  const missing = names.find((name) => !confirmed.includes(name));
  if (missing === undefined) return;
  const text = t('Deleting requires the option "confirm" with the name {0}.', missing);
  throw new BackupError('confirmationRequired', text, { option: 'confirm' });
}

function streamsOf(raw: RawOptions): string[] {
  const streams = readStreamNamesOption(raw, 'streams');
  if (streams === undefined)
    throw new BackupError('invalidOption', t('The option "{0}" is missing.', 'streams'), { option: 'streams' });
  return [...new Set(streams)];
}

function streamOf(raw: RawOptions): string {
  readStreamNamesOption(raw, 'stream');
  return requiredText(raw, 'stream');
}
