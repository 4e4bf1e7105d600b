import { BackupError, type Removal } from '../../../engine';
import type { ContextGuard } from '../../services/contexts/contextGuard';
import type { MessagePages } from '../../services/documents/messagePages';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  parseSequenceOption,
  readBooleanOption,
  readOptionalStrings,
  readPermit,
  readRequiredString,
  readSubject,
  type RawOptions,
} from '../options/readOptions';
import { getSingleContext, type Selection } from '../options/selection';
import { chooseMessage } from './chooseMessage';
import { runRemoval, type DeletePrompts, type RemovalServices, type RequestedDeletion } from './deletePrompts';
import { titleOfRemoval } from './removalTexts';

type DeleteCommandName = 'deleteStream' | 'purgeStream' | 'deleteConsumer' | 'deleteMessage';

interface DeleteCommandPrompts {
  contexts: ContextPrompts;
  deletes: DeletePrompts;
}

/**
 * Creates the commands that delete streams, consumers and messages from a server. By default, they create a verified
 * backup first.
 */
export function createDeleteCommands(
  services: RemovalServices,
  guard: ContextGuard,
  pages: MessagePages,
  ui: DeleteCommandPrompts,
): { readonly [V in DeleteCommandName]: Command<V> } {
  const createRunHandler =
    (commandOptions: readonly string[], readDeletion: (raw: RawOptions) => Omit<RequestedDeletion, 'context'>) =>
    async (options: object) => {
      const raw = checkOptionNames(options, ['context', ...commandOptions, 'backup', 'confirm', 'confirmContext']);
      const request = readDeletion(raw);
      const permit = readPermit(guard, options);
      assertConfirmed(raw, request);
      const backUpFirst = readBooleanOption(raw, 'backup', true);
      return await runRemoval(services, permit, { ...request, backUpFirst }, readToken(options));
    };
  return {
    deleteStream: {
      run: createRunHandler(['streams'], (raw) => ({ streams: readRequiredStreams(raw), removal: { kind: 'stream' } })),
      prompt: (selection) => promptForStreams(selection, { kind: 'stream' }, ui),
    },
    purgeStream: {
      run: createRunHandler(['streams', 'subject'], (raw) => ({
        streams: readRequiredStreams(raw),
        removal: { kind: 'messages', ...readSubject(raw) },
      })),
      prompt: (selection) => promptForStreams(selection, { kind: 'messages' }, ui),
    },
    deleteConsumer: {
      run: createRunHandler(['stream', 'consumer'], (raw) => ({
        streams: [readRequiredStream(raw)],
        removal: { kind: 'consumer', consumer: readRequiredString(raw, 'consumer') },
      })),
      prompt: (selection) => promptForConsumer(selection, ui),
    },
    deleteMessage: {
      run: createRunHandler(['stream', 'seq'], (raw) => ({
        streams: [readRequiredStream(raw)],
        removal: { kind: 'message', seq: parseSequenceOption(readRequiredString(raw, 'seq'), 'seq') },
      })),
      prompt: (selection) => promptForMessage(selection, pages, ui),
    },
  };
}

async function promptForStreams(selection: Selection, removal: Removal, ui: DeleteCommandPrompts): Promise<void> {
  if (selection.withConsumers)
    throw new BackupError('invalidOption', t('A consumer is selected. Select only streams.'));
  const title = titleOfRemoval(removal);
  const context = await ui.contexts.chooseContextToConnect(getSingleContext(selection), title);
  if (context === undefined) return;
  const streams = selection.contexts[0]?.streams ?? (await ui.contexts.streams(context, title));
  if (streams !== undefined) await ui.deletes.remove({ context, streams, removal });
}

async function promptForConsumer(
  { contexts: [selected], consumer }: Selection,
  ui: DeleteCommandPrompts,
): Promise<void> {
  if (selected?.streams === undefined || consumer === undefined)
    throw new BackupError('invalidOption', t('Select one consumer in the Contexts view.'));
  const { context, streams } = selected;
  await ui.deletes.remove({ context, streams, removal: { kind: 'consumer', consumer } });
}

async function promptForMessage({ messages }: Selection, pages: MessagePages, ui: DeleteCommandPrompts): Promise<void> {
  const shown = pages.requirePage(messages);
  if (!('context' in shown.of))
    throw new BackupError(
      'notSupported',
      t('These messages cannot be deleted because they are in a backup, and backups are read-only.'),
    );
  const { context, stream } = shown.of;
  const message = await chooseMessage(shown, t('Delete Message from {0}', stream), t('Which message?'));
  if (message === undefined) return;
  const removal: Removal = { kind: 'message', seq: message.seq, time: message.time };
  if (await ui.deletes.remove({ context, streams: [stream], removal })) await pages.reload(shown);
}

/**
 * Checks that the `confirm` option names every stream or consumer that the deletion affects.
 *
 * @throws BackupError `confirmationRequired` if a name is missing.
 */
function assertConfirmed(raw: RawOptions, { streams, removal }: Omit<RequestedDeletion, 'context'>): void {
  const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
  const names = removal.kind === 'consumer' ? [removal.consumer] : streams;
  const unconfirmedName = names.find((name) => !confirmed.includes(name));
  if (unconfirmedName === undefined) return;
  const text = t('Deleting requires the option "confirm" with the name {0}.', unconfirmedName);
  throw new BackupError('confirmationRequired', text, { option: 'confirm' });
}

function readRequiredStreams(raw: RawOptions): string[] {
  const streams = readStreamNamesOption(raw, 'streams');
  if (streams === undefined)
    throw new BackupError('invalidOption', t('The option "{0}" is missing.', 'streams'), { option: 'streams' });
  return [...new Set(streams)];
}

function readRequiredStream(raw: RawOptions): string {
  readStreamNamesOption(raw, 'stream');
  return readRequiredString(raw, 'stream');
}
