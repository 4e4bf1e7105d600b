import { window, workspace, type Uri } from 'vscode';
import { BackupError } from '../../../engine';
import { informationUri, liveUri, type LiveConfiguration } from '../../services/documents/uris';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import { readStreamNamesOption } from '../options/backupOptions';
import { checkOptionNames, readOptionalString, readRequiredString } from '../options/readOptions';
import { getSingleContext, type Selection } from '../options/selection';
import type { ContextPrompts } from './contextPrompts';

/** Maximum number of editors that one command opens. */
const maxEditors = 10;

type LiveTarget = Pick<LiveConfiguration, 'context' | 'stream' | 'consumer'>;

interface PromptTitles {
  whichContext: string;
  whichStreams(context: string): string;
}

/**
 * Creates the command that shows the live configuration of a stream or consumer in a document that updates with the
 * server.
 */
export function createShowConfigurationCommand(
  access: ContextAccess,
  prompts: ContextPrompts,
): Command<'showConfiguration'> {
  const titles: PromptTitles = {
    whichContext: t('Show stream configuration from which context?'),
    whichStreams: (context) => t('Show stream configuration in {0}', context),
  };
  return createShowLiveCommand(access, prompts, titles, (target) => openDocument(liveUri(target)));
}

/** Creates the command that shows everything the server reports about a stream or consumer in human-readable form. */
export function createShowInformationCommand(
  access: ContextAccess,
  prompts: ContextPrompts,
): Command<'showInformation'> {
  const titles: PromptTitles = {
    whichContext: t('Show stream details from which context?'),
    whichStreams: (context) => t('Show stream details in {0}', context),
  };
  return createShowLiveCommand(access, prompts, titles, (target) => openDocument(informationUri(target)));
}

function createShowLiveCommand(
  access: ContextAccess,
  prompts: ContextPrompts,
  titles: PromptTitles,
  show: (target: LiveTarget) => Promise<void>,
): Command<'showConfiguration' | 'showInformation'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['context', 'stream', 'consumer']);
      const context = readRequiredString(raw, 'context');
      const stream = readRequiredString(raw, 'stream');
      readStreamNamesOption(raw, 'stream');
      const consumer = readOptionalString(raw, 'consumer');
      const target = { context, stream, ...(consumer === undefined ? {} : { consumer }) };
      await access.assertExists(target);
      await show(target);
    },
    prompt: async (selection) => {
      for (const target of await chooseTargets(selection, prompts, titles)) {
        await access.assertExists(target);
        await show(target);
      }
    },
  };
}

async function chooseTargets(
  selection: Selection,
  prompts: ContextPrompts,
  titles: PromptTitles,
): Promise<LiveTarget[]> {
  const context = await prompts.chooseContextToConnect(getSingleContext(selection), titles.whichContext);
  if (context === undefined) return [];
  const streams =
    selection.contexts[0]?.streams ?? (await prompts.streams(context, titles.whichStreams(context))) ?? [];
  if (streams.length > maxEditors) {
    const text = t(
      '{0} streams are selected, and each opens in its own editor. Select at most {1}.',
      streams.length,
      maxEditors,
    );
    throw new BackupError('invalidOption', text);
  }
  const { consumer } = selection;
  return streams.map((stream) => ({ context, stream, ...(consumer === undefined ? {} : { consumer }) }));
}

async function openDocument(uri: Uri): Promise<void> {
  await window.showTextDocument(await workspace.openTextDocument(uri), { preview: false });
}
