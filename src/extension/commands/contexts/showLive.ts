import { window, workspace, type Uri } from 'vscode';
import { BackupError } from '../../../engine';
import { informationUri, liveUri, type LiveConfiguration } from '../../services/documents/uris';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import { readStreamNamesOption } from '../options/backupOptions';
import { optionalText, rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { onlyContext, type Selection } from '../options/selection';
import type { ContextPrompts } from './contextPrompts';

/** Maximum number of editors that one command opens. */
const maxEditors = 10;

type LiveTarget = Pick<LiveConfiguration, 'context' | 'stream' | 'consumer'>;

interface Titles {
  whichContext: string;
  whichStreams(context: string): string;
}

/**
 * Creates the command that shows the live configuration of a stream or consumer in a document that updates with the
 * server.
 */
export function showConfiguration(access: ContextAccess, prompts: ContextPrompts): Command<'showConfiguration'> {
  const titles: Titles = {
    whichContext: t('Show stream configuration from which context?'),
    whichStreams: (context) => t('Show stream configuration in {0}', context),
  };
  return showLive(access, prompts, titles, (live) => open(liveUri(live)));
}

/** Creates the command that shows everything the server reports about a stream or consumer in human-readable form. */
export function showInformation(access: ContextAccess, prompts: ContextPrompts): Command<'showInformation'> {
  const titles: Titles = {
    whichContext: t('Show stream details from which context?'),
    whichStreams: (context) => t('Show stream details in {0}', context),
  };
  return showLive(access, prompts, titles, (live) => open(informationUri(live)));
}

function showLive(
  access: ContextAccess,
  prompts: ContextPrompts,
  titles: Titles,
  show: (live: LiveTarget) => Promise<void>,
): Command<'showConfiguration' | 'showInformation'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['context', 'stream', 'consumer']);
      const raw = rawOptions(options);
      const [context, stream] = [requiredText(raw, 'context'), requiredText(raw, 'stream')];
      readStreamNamesOption(raw, 'stream');
      const consumer = optionalText(raw, 'consumer');
      const live = { context, stream, ...(consumer === undefined ? {} : { consumer }) };
      await access.assertExists(live);
      await show(live);
    },
    prompt: async (selection) => {
      for (const live of await chooseTargets(selection, prompts, titles)) {
        await access.assertExists(live);
        await show(live);
      }
    },
  };
}

async function chooseTargets(selection: Selection, prompts: ContextPrompts, titles: Titles): Promise<LiveTarget[]> {
  const context = await prompts.contextToUse(onlyContext(selection), titles.whichContext);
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

async function open(uri: Uri): Promise<void> {
  await window.showTextDocument(await workspace.openTextDocument(uri), { preview: false });
}
